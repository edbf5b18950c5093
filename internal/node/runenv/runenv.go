// Package runenv holds what a run passes on outside the public interfaces: per-cluster state for
// targets, the origin of a connection for worlds, and the environment of child processes.
package runenv

import (
	"errors"
	"io"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
)

// RequestsLog is the file in [Env.Logs] that has the requests of the target's clients, and their replies.
const RequestsLog = "client-requests.log"

// An Env describes one cluster of a run to a target that was read from a file. A harness.Target
// outlives its clusters, but client programs and their logs belong to one. Its methods may be called concurrently.
type Env struct {
	Settings  map[string]string // the trial's settings
	Logs      string            // the directory of the run's logs
	Secrets   *secrets.Set      // to which the target adds those of its clients
	Jobs      bool              // whether the claim makes an add the submission of a job, whose effect may come later
	KeyPrefix string            // of all keys in a cluster that is not the trial's own; otherwise empty
	Waiting   func(error)       // receives the errors of Retrying; may be nil

	mu     sync.Mutex
	kept   map[any]io.Closer
	closed bool
}

// Of returns the Env of a cluster that the harness has passed to a target, or nil for any other.
func Of(c cluster.Cluster) *Env {
	if owner, ok := cluster.As[interface{ RunEnv() *Env }](c); ok {
		return owner.RunEnv()
	}
	return nil
}

// Key returns the name that a key of Rashomon's own has in a cluster. Workloads' keys get the same prefix from the harness.
func Key(c cluster.Cluster, key string) string {
	if env := Of(c); env != nil {
		return env.KeyPrefix + key
	}
	return key
}

// Retrying reports the error of an attempt that a target repeats by itself while the cluster starts.
func Retrying(c cluster.Cluster, err error) {
	if env := Of(c); env != nil && env.Waiting != nil {
		env.Waiting(err)
	}
}

// Keep returns the value stored under key, which it creates on the first call. The value is closed
// with the Env.
func Keep[T io.Closer](e *Env, key any, create func() T) T {
	e.mu.Lock()
	defer e.mu.Unlock()
	if value, ok := e.kept[key].(T); ok {
		return value
	}
	if e.kept == nil {
		e.kept = map[any]io.Closer{}
	}
	value := create()
	e.kept[key] = value
	if e.closed {
		_ = value.Close() // It has not been used.
	}
	return value
}

// Close closes the kept values. The harness calls it before it removes the cluster.
func (e *Env) Close() (err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	for _, value := range e.kept {
		err = errors.Join(err, value.Close())
	}
	return err
}

// A BrokenClient is the error of a client program that has crashed, could not be started, or has
// violated the protocol. Repeating the request is unlikely to help.
type BrokenClient struct{ Err error }

func (b BrokenClient) Error() string { return b.Err.Error() }

func (b BrokenClient) Unwrap() error { return b.Err }

// A Runaway is the error of a template that has exceeded its budget. The target's file is at fault, so it ends the trial.
type Runaway struct{ Err error }

func (r Runaway) Error() string { return r.Err.Error() }

func (r Runaway) Unwrap() error { return r.Err }
