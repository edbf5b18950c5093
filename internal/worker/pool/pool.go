// Package pool carries out trials in processes of their own, one trial a process.
//
// A fresh process has nothing of the trial before: that is what makes virtual time repeat a
// trial to the byte. One that dies, because a node in it panics, takes no other trial along.
//
// Processes are one binary, called with the argument Word. They are started ahead, so that
// each has initialised when its trial comes. The owner of a pool calls Send, and the binary
// calls Receive.
package pool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/base/sparse"
)

// Word is the argument that makes the binary call [Receive].
const Word = "trial"

// A Binary is a program that serves if its only argument is Word, or these Arguments.
type Binary struct {
	Path      string
	Arguments []string
	Dir       string   // where it runs; empty means where this process does
	Env       []string // besides this process's own, as in "GOMAXPROCS=1"
	Repeats   bool     // the same trial goes the same way each time
}

// An Outcome is what became of a trial.
type Outcome struct {
	// Dir is the run directory, without a report. Discard it, and Keep it first if it is
	// worth that.
	Dir string
	// Result has no Verdict if Err says why there is none. Err may be a *Death.
	Result checker.Result
	Err    error

	temporary string
}

// Keep copies the run directory to where there is none yet, or an empty one.
func (o *Outcome) Keep(dir string) error {
	if err := sparse.CopyDir(dir, o.Dir); err != nil {
		return fmt.Errorf("save the run directory: %w", err)
	}
	o.Dir = dir
	return nil
}

// Discard removes the run directory that the trial was carried out in.
func (o *Outcome) Discard() { os.RemoveAll(o.temporary) }

// A Pool has processes that wait for a trial. Its methods may be called concurrently.
type Pool struct {
	ctx    context.Context
	cancel context.CancelFunc
	binary Binary
	limit  time.Duration
	room   claimed.Dir // of run directories
	ready  chan *process
	failed error // why no more are started, once ready is closed
	tries  sync.WaitGroup

	withoutTrial func() string // as of a process, but it runs only once
}

// New returns a pool in which so many processes wait, besides those that are trying. A trial
// that takes longer than the limit, in real time, is given up: its error is a *Death, and what
// its goroutines did is in CrashFile. When ctx ends, what is running ends early, and its
// error is ctx's.
func New(ctx context.Context, binary Binary, ahead int, limit time.Duration) (*Pool, error) {
	room, err := makeRoom()
	if err != nil {
		return nil, fmt.Errorf("create a temporary directory for runs: %w", err)
	}
	p := &Pool{binary: binary, limit: limit, room: room, ready: make(chan *process, max(ahead-1, 0))}
	p.ctx, p.cancel = context.WithCancel(ctx)
	p.withoutTrial = sync.OnceValue(func() string { return outputWithoutTrial(ctx, binary) })
	go p.startAhead()
	return p, nil
}

func (p *Pool) startAhead() {
	defer close(p.ready)
	for {
		next, err := start(p.ctx, p.binary, p.room.Path)
		if err != nil {
			p.failed = fmt.Errorf("start a process for a trial: %w", err)
			return
		}
		select {
		case p.ready <- next:
		case <-p.ctx.Done():
			next.dismiss()
			p.failed = p.ctx.Err()
			return
		}
	}
}

// Send runs a trial in one of the processes. The trial is encoded as JSON; the workers of the
// rashomon command expect a spec.Trial.
func (p *Pool) Send(trial any) Outcome {
	encoded, err := json.Marshal(trial)
	if err != nil {
		return Outcome{Err: fmt.Errorf("encode the trial: %w", err)}
	}
	return p.run(Order{Trial: encoded})
}

func (p *Pool) run(order Order) Outcome {
	p.tries.Add(1)
	defer p.tries.Done()
	if err := p.ctx.Err(); err != nil { // a process that waits might still be faster than its end
		return Outcome{Err: err}
	}
	dir, err := p.TempDir()
	if err != nil {
		return Outcome{Err: err}
	}
	out := Outcome{Dir: dir, temporary: dir}
	next, ok := <-p.ready
	if !ok {
		out.Err = p.failed
		return out
	}
	order.Dir = dir
	next.withoutTrial = p.withoutTrial
	out.Result, out.Err = next.try(order, p.limit)
	if ended := p.ctx.Err(); out.Err != nil && ended != nil {
		out.Err = ended
	}
	return out
}

// TempDir makes a directory that is removed with the pool, also if this process is killed.
func (p *Pool) TempDir() (string, error) { return os.MkdirTemp(p.room.Path, "run-") }

// Close ends what is running, and removes what was neither kept nor discarded.
func (p *Pool) Close() error {
	p.cancel()
	p.tries.Wait()
	for waiting := range p.ready {
		waiting.dismiss()
	}
	return p.room.Remove()
}

// An Order follows the room on the standard input of a worker process. An Order without a Dir
// dismisses the worker. If the input ends without one, the process that owns the pool has died, and
// its workers remove the room.
type Order struct {
	Trial json.RawMessage `json:"trial,omitempty"` // as passed to [Pool.Send]
	Dir   string          `json:"dir"`             // the run directory
}

// A dismissal reads as an Order without a Dir. It becomes the cause with which a running trial is canceled.
type dismissal struct {
	Cause string `json:"cause,omitempty"`
}

func (d dismissal) Error() string { return cmp.Or(d.Cause, context.Canceled.Error()) }

func (dismissal) Unwrap() error { return context.Canceled }

// An answer is what it says, on its standard output.
type answer struct {
	Result checker.Result `json:"result"`
	Error  string         `json:"error,omitempty"`
}

// answerStart begins the line of an answer, among whatever else the process has printed.
const answerStart = "\n" + `{"result":`

func (a answer) write(out *os.File) error {
	encoded, err := json.Marshal(a)
	if err == nil {
		_, err = fmt.Fprintf(out, "\n%s\n", encoded)
	}
	return err
}

// findAnswer returns the last answer in the output of a process.
func findAnswer(output []byte) (a answer, found bool) {
	start := bytes.LastIndex(output, []byte(answerStart))
	if start < 0 {
		return a, false
	}
	err := json.NewDecoder(bytes.NewReader(output[start:])).Decode(&a)
	return a, err == nil
}

// Receive reads one order from a pool, calls run with it and writes the result. The process should
// then exit. Anything else that the process writes to out is ignored.
func Receive(ctx context.Context, in, out *os.File, run func(context.Context, Order) (checker.Result, error)) error {
	orders := json.NewDecoder(in)
	var room string
	var told Order
	if orders.Decode(&room) != nil || orders.Decode(&told) != nil {
		return os.RemoveAll(room)
	}
	if told.Dir == "" {
		return nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() { // until the process ends
		var why dismissal
		if orders.Decode(&why) != nil {
			cancel(errOrphaned)
			time.Sleep(orphanTimeout)
			os.RemoveAll(room)
			os.Exit(1)
		}
		cancel(why)
	}()
	said := answer{}
	var err error
	if said.Result, err = run(ctx, told); err != nil {
		said.Error = err.Error()
	}
	signal.Ignore(unix.SIGPIPE) // which would end the process if out is standard output
	if context.Cause(ctx) == errOrphaned || said.write(out) != nil {
		return os.RemoveAll(room)
	}
	return nil
}

// orphanTimeout is how long a trial may take to end once the pool's process has died. A simulation
// that is busy at one instant of virtual time never notices that it was canceled.
var orphanTimeout = time.Minute

var errOrphaned = errors.New("the trial's parent process has exited")

// CrashFile is in the run directory of a trial whose process died: what it said last.
const CrashFile = history.LogsDir + "/crash.log"
