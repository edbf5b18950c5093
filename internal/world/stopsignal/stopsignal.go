// Package stopsignal decides which of a node's processes get its stop signal, and when.
//
// The main process gets it alone, as under Docker, so that it can save data or drain requests before it ends its children.
// Docker kills the processes to which the signal is not passed on. Here they get it too, and the trial has a warning.
package stopsignal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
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
	// Unforwarded returns the first such result of [Stop.Unforwarded] at a node, or "".
	Unforwarded(node string) string
}

// Rules say how a world stops a node.
type Rules struct {
	// Grace is the time after which the world kills the node.
	Grace time.Duration
	// Contained means that the node ends with its main process. Otherwise the world waits for all of them.
	Contained bool
}

// A Stop is one graceful stop of a node. Its methods must not be called concurrently.
type Stop struct {
	Rules
	node  Node
	began time.Time

	// all are the processes at the beginning. Later ones are part of the shutdown, and get no signal.
	all      tree
	signaled tree // those that have got it
	waiting  tree // those that should get it from one of these
	overdue  tree // those of signaled that waited until the grace period was nearly over

	ending      time.Time // of a contained node whose main process has exited
	unforwarded string
}

// Send begins a stop.
func Send(node Node, rules Rules) (*Stop, error) {
	all := tree(node.Processes())
	if len(all) == 0 {
		return nil, ErrEnded
	}
	s := &Stop{Rules: rules, node: node, began: time.Now(), all: all, waiting: slices.Clone(all)}
	first := all[:1]
	if !all[0].passesOn() { // It will not signal the daemons that it has started either.
		first = all.roots()
	}
	recipients, wrappers := all.descend(first)
	shells := xslices.Filter(wrappers, func(p Process) bool { return !p.isInit() })
	if servers := recipients.handlers(); len(shells) > 0 && len(servers) > 0 { // To any other process, a kill is the same.
		s.note("%s does not pass the stop signal on to %s", shells[0].Name, servers[0].Name)
	} else if daemons := recipients[1:].handlers(); len(wrappers) == 0 && len(daemons) > 0 {
		s.note("%s does not pass the stop signal on to %s", all[0].Name, daemons[0].Name)
	}
	return s, s.send(recipients, wrappers)
}

// Broadcast is no stop. It signals all processes except the wrappers, whose end would end a contained node too early.
func Broadcast(node Node) (err error) {
	all := tree(node.Processes())
	for _, p := range all {
		if !all.isWrapper(p) {
			err = errors.Join(err, node.Signal(p.ID))
		}
	}
	return err
}

// send signals the recipients. The end of a wrapper would end a contained node while its server is still shutting down.
// Elsewhere, the wrapper is signaled too, so that it does not go on to its next command.
func (s *Stop) send(recipients, wrappers tree) (err error) {
	s.waiting = s.waiting.without(recipients).without(wrappers)
	if !s.Contained {
		recipients = slices.Concat(xslices.Filter(wrappers, func(p Process) bool { return !p.isInit() }), recipients)
	}
	s.signaled = append(s.signaled, recipients...)
	for _, p := range recipients {
		err = errors.Join(err, s.node.Signal(p.ID))
	}
	return err
}

func (s *Stop) note(format string, args ...any) {
	s.unforwarded = cmp.Or(s.unforwarded, fmt.Sprintf(format, args...))
}

// Unforwarded returns a clause that says which process did not get the signal from its parent, or "".
func (s *Stop) Unforwarded() string { return s.unforwarded }

// Check signals the processes that have waited in vain, and reports whether the stop is over. It must be called often.
func (s *Stop) Check() (over bool) {
	elapsed := time.Since(s.began)
	if elapsed >= s.Grace {
		return true
	}
	s.waiting = s.running(s.waiting)
	switch {
	case len(s.waiting) == 0:
	case len(s.running(s.signaled)) == 0:
		s.signalOrphans()
	case elapsed >= s.Grace-s.Grace/4 && !s.runsShutdownCommand():
		s.signalOverdue()
	}
	if ended := s.overdue.without(s.running(s.overdue)).handlers(); len(ended) > 0 {
		s.note("%s ended only when it got the stop signal directly, late in the grace period", ended[0].Name)
	}
	if len(s.running(s.all)) == 0 {
		return true
	}
	return s.Contained && s.hasOutlivedMain(elapsed)
}

// hasOutlivedMain gives the processes that the main one has left behind as much time as that took to exit.
// They would have had this time if it had passed the signal on.
func (s *Stop) hasOutlivedMain(elapsed time.Duration) bool {
	if s.ending.IsZero() && !s.node.Runs(s.all[0].ID) {
		s.ending = time.Now().Add(elapsed)
	}
	return !s.ending.IsZero() && !time.Now().Before(s.ending)
}

func (s *Stop) running(processes tree) tree {
	return xslices.Filter(processes, func(p Process) bool { return s.node.Runs(p.ID) })
}

func (s *Stop) signalOrphans() {
	recipients, wrappers := s.waiting.descend(s.waiting.roots())
	if servers := recipients.handlers(); len(servers) > 0 {
		s.note("%s exits on the stop signal and leaves %s running", s.signaled.server().Name, servers[0].Name)
	}
	_ = s.send(recipients, wrappers) // The world kills a process that cannot be signaled.
}

func (s *Stop) signalOverdue() {
	wrappers := tree(xslices.Filter(s.waiting, s.waiting.isWrapper))
	s.overdue = s.waiting.without(wrappers)
	_ = s.send(s.overdue, wrappers) // as in signalOrphans
}

// runsShutdownCommand reports whether a process has reacted to the signal with a command that is still running.
func (s *Stop) runsShutdownCommand() bool {
	return slices.ContainsFunc(s.node.Processes(), func(p Process) bool {
		ranBefore := slices.ContainsFunc(s.all, func(old Process) bool { return old.ID == p.ID || old.Command == p.Command })
		return s.signaled.has(p.Parent) && !ranBefore
	})
}

// Pause returns the time until the next Check is due. A wrapper that exits at once leaves its server only moments.
func (s *Stop) Pause() time.Duration {
	return min(max(time.Since(s.began)/100, time.Millisecond), 20*time.Millisecond)
}

// Follow calls Check in the background. The result waits until the stop is over, and returns Unforwarded.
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
