// Package drivers describes the programs with which a team already tests its system: a load, and a check of its results.
// Target files and rashomontest provide them, and the harness runs them.
package drivers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// These limit the drivers of a trial.
const (
	DefaultTimeout = time.Minute
	CheckTimeout   = 2 * time.Minute // the default of a check
	MaxParallel    = 64
	MaxHistory     = 256 << 20 // bytes
)

// A Source returns the plan for a cluster that is ready.
type Source func(ctx context.Context, c cluster.Cluster, random *rand.Rand) (Plan, error)

// A Plan says when drivers run. Any part may be missing.
type Plan struct {
	// First runs to its end before anything else.
	First *Driver
	// Load is tried before the trial, repeated during it, and after the faults until it succeeds.
	Load *Driver
	// Once runs once, from the start of the trial. Unless there are clients, the faults end with it.
	Once *Driver
	// Parallel drivers are repeated beside each other, and Serial ones alone. Anytime drivers run beside all of those.
	Parallel, Serial, Anytime []Driver
	// Width is how many runs of Load or Parallel there may be at a time. The default is 1.
	Width int
	// Health has the health checks of some nodes, for which the check waits.
	Health map[cluster.Node]func(context.Context) error
	// Check runs last, if all other runs have ended by themselves. If Interrupts is set, they are killed instead.
	Check      *Driver
	Interrupts bool
	// Expected names drivers that should succeed in some trial.
	Expected []string
	// Background means that the load has started with the cluster, and reports no outcomes.
	Background bool
}

// A Driver is a command or a function.
type Driver struct {
	Name string
	// Run must end with its context. Its error is the driver's failure, unless it is [NotStarted], [Interrupted] or [Undecided].
	Run func(context.Context, Call) error
	// Timeout limits a run.
	Timeout time.Duration
	// Checks means that a failure is a violation, and MustEnd that a timeout after the faults is one too.
	Checks, MustEnd bool
	// Contained means that it does not use the links of the clients.
	Contained bool
	// History, if not nil, returns the history that a successful run has written. Model may name its model.
	History func(context.Context, Call) ([]byte, error)
	Model   string
}

// A Call is what one run of a driver is given.
type Call struct {
	// Cluster has the clients' addresses. Nodes are those that serve, and Node is the one to use.
	Cluster cluster.Cluster
	Nodes   []cluster.Node
	Node    cluster.Node
	Seed    uint64
	// Number counts the trial's runs from 1.
	Number int
	// Dir is the real directory that all runs share, and Logs the one for their assertions.
	Dir, Logs string
	Output    io.Writer
}

// Env returns the variables that every command gets.
func (c Call) Env() []string {
	return []string{fmt.Sprint("RASHOMON_SEED=", c.Seed), fmt.Sprint("RASHOMON_RUN=", c.Number)}
}

// ErrLargeHistory is the error for a history of more than MaxHistory bytes.
var ErrLargeHistory = fmt.Errorf("it is larger than %d MiB", MaxHistory>>20)

// ReadFile returns a history that a driver has written to Dir.
func (c Call) ReadFile(name string) ([]byte, error) {
	name = filepath.Join(c.Dir, name)
	info, err := os.Stat(name)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", name)
	case info.Size() > MaxHistory:
		return nil, ErrLargeHistory
	}
	return os.ReadFile(name)
}

// NotStarted is the error of a driver that could not be run.
type NotStarted struct{ Err error }

func (e NotStarted) Error() string { return "could not start: " + e.Err.Error() }

func (e NotStarted) Unwrap() error { return e.Err }

// Interrupted is the error of a driver that a fault has ended.
type Interrupted struct{ Err error }

func (e Interrupted) Error() string { return "a fault ended it: " + e.Err.Error() }

func (e Interrupted) Unwrap() error { return e.Err }

// Undecided is the error of a check that has nothing to go by.
type Undecided string

func (e Undecided) Error() string { return string(e) }

// ExitCode returns the status with which a command has exited, or -1.
func ExitCode(err error) int {
	var exit interface{ ExitCode() int }
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	return -1
}

// OfCommand returns the error of a run whose command has ended with err. A shell has its own statuses for a program that
// it cannot execute or find.
func OfCommand(err error) error {
	const notExecutable, notFound = 126, 127
	var exit interface{ ExitCode() int }
	if err != nil && (!errors.As(err, &exit) || exit.ExitCode() == notExecutable || exit.ExitCode() == notFound) {
		return NotStarted{err}
	}
	return err
}

// A Pair is a user's load and check. Either may be nil.
type Pair struct {
	Load, Check *Driver
	Parallel    int
}

// Validate returns an error if a trial could not use the pair. Clients says whether the system has any.
func (p Pair) Validate(clients bool) error {
	records := p.Load != nil && p.Load.History != nil
	switch {
	case p.Load == nil && !clients:
		return errors.New("a system without a client needs a load")
	case p.Check == nil && !clients && !records && !p.Load.Checks:
		return errors.New("nothing would be checked; add a check, or declare that the load checks itself or writes a history")
	case p.Parallel < 0 || p.Parallel > MaxParallel:
		return fmt.Errorf("the number of parallel loads is %d (want 1 to %d)", p.Parallel, MaxParallel)
	case p.Parallel > 1 && (p.Load == nil || records):
		return errors.New("only a load without a history can run in parallel")
	case p.Load != nil && p.Load.Model != "" && !records:
		return errors.New("a model applies only to a history")
	}
	return nil
}

// Plan is the pair's [Source]. A load that writes a history runs only once, because it expects an empty system.
func (p Pair) Plan(context.Context, cluster.Cluster, *rand.Rand) (Plan, error) {
	if p.Load != nil && p.Load.History != nil {
		return Plan{Once: p.Load, Check: p.Check}, nil
	}
	return Plan{Load: p.Load, Width: p.Parallel, Check: p.Check}, nil
}

// NoClient is the client of a system that has only drivers.
type NoClient struct{}

// Close implements harness.Client.
func (NoClient) Close() error { return nil }

// Alone marks the workload of a trial that has only drivers.
type Alone interface{ onlyDrivers() }

// Only implements [Alone] for the type that embeds it.
type Only struct{}

func (Only) onlyDrivers() {}
