package harness

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
)

// A Workload is what clients do, and what must then hold.
type Workload interface {
	// Name is the one that --workload takes, and the key to Check when a run
	// directory is judged again.
	Name() string
	// Generators returns the operations of each of a trial's workers. It is a Plan.
	Generators([]Worker) []Generator
	// Final returns one worker's last operations, after recovery. If its node is
	// down, or answers nothing for some seconds, the worker goes on with them through
	// another one.
	Final(Worker) Generator
	// Bind returns how operations are carried out on client, or an error that
	// names the interface it lacks.
	Bind(Client) (Invoke, error)
	// Check judges a run. It is a pure function of its arguments.
	Check(context.Context, *history.Run, checker.Options) checker.Result
}

// A Streamer is a Workload whose violations can be found during the trial, as
// Trial.FailFast needs it.
type Streamer interface {
	Workload
	// Stream returns a fresh stream for the operations of one trial.
	Stream() *checker.Stream
}

// A Sampler is a Workload that can be tried before any trial, as the command "check-target" does.
type Sampler interface {
	Workload
	// Samples returns operations that do each thing of the workload once, in an order in which all
	// succeed. They come in turns, from 1 on, each of which has values of its own. Once those of a
	// turn have run, it is called again, and may append operations that depend on their results.
	Samples(turn int) []history.Operation
}

// OwnKinds is implemented by a Workload whose operations are of kinds of its own, so
// that figures, and what a trial adds to a history, tell reads from updates. It
// returns the same each time.
type OwnKinds interface{ Kinds() history.Kinds }

// OwnAnomalies is implemented by a Workload that finds anomalies besides anomaly.All, so
// that a target's claim can admit them.
type OwnAnomalies interface{ Anomalies() []anomaly.Name }

// Invoke carries out one operation and returns its output. A nil error means
// ok, a Definite one fail, any other info. With ErrPrecondition, the output is what
// was there instead, or nothing where the system does not tell.
type Invoke func(context.Context, history.Operation) (history.Value, error)

// A Worker is the seat of one process after another. Workers have streams of
// operations of their own, each decided by the seed alone.
type Worker struct {
	Index, Of int          // 0 ≤ Index < Of
	Node      cluster.Node // where its clients are pinned
	Rand      *rand.Rand

	// Deletes is that of the Trial, or -1 if the client cannot delete as requested. CanDelete reports whether the
	// client declares the optional delete or remove of a built-in workload.
	Deletes   int
	CanDelete bool
	// CanSwap and CanCreate report whether the client has the register workload's history.CompareAndSet and
	// history.CreateIfAbsent.
	CanSwap, CanCreate bool
	// Claim is the target's claim for this workload, and must not be changed. It is nil outside a trial.
	Claim *history.Claim

	// Stride and LoadEnd are set only for a trial's calls of Workload.Final. Stride is the distance to the
	// previous worker at the same node, counted cyclically. The workers with (i+Index)%Of < Stride are
	// therefore one at each node, for any i. LoadEnd is when the load stopped, on the clock of Turn.Now.
	Stride  int
	LoadEnd time.Duration

	phased *phaseGates // nil without a trial
}

// A Generator is the rest of one worker's operations. It is used by one
// goroutine at a time. The small ones of this package compose; a Plan has workers
// wait for each other.
type Generator interface {
	// Next returns the next operation, of which it sets Kind, Key and Input.
	// False means that there are no more.
	Next(*Turn) (history.Operation, bool)
}

// A Turn is what a generator may know and say when it is asked for the next
// operation.
type Turn struct {
	// Now is since the quiet phase began.
	Now time.Duration
	// Count is the number of earlier turns of all workers. Those of Workload.Final do not add to it.
	Count int
	// Previous is the worker's last completed operation, or nil.
	Previous *history.Operation
	// At is when to invoke the operation, on the clock of Now; the past means
	// At once.
	At time.Duration
	// Elsewhere has the operation invoked at once, by a worker at another node that is waiting for its own
	// next one. A node that lags behind what Previous showed then has little time to catch up. The operation
	// becomes this worker's Previous. If no such worker is waiting, Elsewhere has no effect.
	Elsewhere bool

	round      *clientload.Round // nil in a Turn that no trial has made
	deferrable bool              // see clientload.Step
}
