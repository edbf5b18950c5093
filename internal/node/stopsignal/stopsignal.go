// Package stopsignal sends a node its stop signal, and notices if that does not reach the server.
//
// As under Docker, only the main process gets the signal, and the node ends with that process. The exception is "go run", which
// would never pass the signal on, and which nobody deploys.
package stopsignal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// ErrEnded is the error if a node has just exited.
var ErrEnded = errors.New("no process is running on the node")

// A Node has processes.
type Node interface {
	// Processes returns those that run, with the main one first.
	Processes() []Process
	Runs(id int) bool
	// Signal sends the stop signal. It is no error if the process has ended.
	Signal(id int) error
}

// A Reporter is a cluster that notices when a stop signal is not passed on.
type Reporter interface {
	// Unforwarded returns the result of [Stop.Unforwarded] for the latest stop of a node.
	Unforwarded(node string) string
}

// A Stop is one graceful stop of a node. Its methods must not be called concurrently.
type Stop struct {
	node  Node
	began time.Time
	grace time.Duration

	main, signaled Process
	// dependents are the other processes with a handler for the signal. To any further one, a kill is the same.
	dependents  tree
	unforwarded string
}

// Send begins a stop. The world kills the node when its main process has ended, or after the grace period.
func Send(node Node, grace time.Duration) (*Stop, error) {
	all := tree(node.Processes())
	if len(all) == 0 {
		return nil, ErrEnded
	}
	s := &Stop{node: node, began: time.Now(), grace: grace, main: all[0], signaled: all[0]}
	if children := all.childrenOf(s.main); s.main.isGoRun() && len(children) > 0 {
		s.signaled = children[0]
	}
	s.dependents = xslices.Filter(all[1:], func(p Process) bool { return p.Handles && p.ID != s.signaled.ID })
	if !s.signaled.passesOn() {
		s.noteRunning("%s does not pass the stop signal on to %s")
	}
	return s, node.Signal(s.signaled.ID)
}

// Broadcast is no stop. It signals all processes except the wrappers, whose end would end a container too early.
func Broadcast(node Node) (err error) {
	all := tree(node.Processes())
	for _, p := range all {
		if !all.isWrapper(p) {
			err = errors.Join(err, node.Signal(p.ID))
		}
	}
	return err
}

// noteRunning notes the first dependent that still runs. The format takes the names of the signaled process and of that one.
func (s *Stop) noteRunning(format string) {
	if running := xslices.Filter(s.dependents, func(p Process) bool { return s.node.Runs(p.ID) }); len(running) > 0 {
		s.unforwarded = cmp.Or(s.unforwarded, fmt.Sprintf(format, s.signaled.Name, running[0].Name))
	}
}

// Unforwarded returns a clause that says which process did not get the signal from its parent, or "".
func (s *Stop) Unforwarded() string { return s.unforwarded }

// Check reports whether there is nothing more to notice. It must be called often, and once more before the world kills what
// the main process has left behind.
func (s *Stop) Check() (over bool) {
	switch {
	case !s.node.Runs(s.main.ID):
		s.noteRunning("%s exits on the stop signal and leaves %s running")
	case time.Since(s.began) >= s.grace-s.grace/10: // At its very end, the kill could come first.
		s.noteRunning("%s has not ended %s within the grace period")
	default:
		return false
	}
	return true
}

// Pause returns the time until the next Check is due. A container ends only moments after its main process.
func (s *Stop) Pause() time.Duration {
	return min(max(time.Since(s.began)/100, time.Millisecond), 20*time.Millisecond)
}

// Follow calls Check in the background. The result waits until that is over, and returns Unforwarded.
func (s *Stop) Follow(ctx context.Context) (await func() string) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for !s.Check() {
			if !concurrently.Sleep(ctx, s.Pause()) {
				return
			}
		}
	}()
	return func() string {
		<-done
		return s.unforwarded
	}
}
