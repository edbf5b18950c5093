// Package leading asks each node of a trial, again and again, whether it leads, and records the answers as spans.
package leading

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/leadership"
	"github.com/rashomon-io/rashomon/internal/record/topology"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

const (
	// A node is asked about queriesPerBound times within the bound, with a pause between minPause and maxPause.
	queriesPerBound    = 20
	minPause, maxPause = 100 * time.Millisecond, 500 * time.Millisecond
	// maxNamed limits the shards that an event names.
	maxNamed = 5
)

// A Watcher follows who leads. Its methods may be called concurrently.
type Watcher struct {
	// Ask returns the claims of one node. An error means that it has none.
	Ask     func(context.Context, cluster.Node) ([]pacing.Leadership, error)
	Running func(cluster.Node) bool
	// Restarted returns when a fault last restarted a node.
	Restarted func(cluster.Node) time.Duration
	Topology  topology.Topology
	Recorder  *history.Recorder
	// Bound is the overlap that the claim allows.
	Bound time.Duration

	mu       sync.Mutex
	open     []*span
	seats    []pacing.Leadership // the first claim to each shard of each group
	recorded int
	led      time.Duration // when the last query was sent that had a claim
	lastErr  error
}

type span struct {
	leadership.Span
	term      uint64
	restarted time.Duration
}

// Start asks the nodes until stop is called, which may be done again.
func (w *Watcher) Start(ctx context.Context, nodes []cluster.Node) (stop func()) {
	return sync.OnceFunc(concurrently.Start(ctx, func(ctx context.Context) {
		concurrently.Do(nodes, func(node cluster.Node) { w.watch(ctx, node) })
	}))
}

func (w *Watcher) watch(ctx context.Context, node cluster.Node) {
	defer w.note(node, nil, span{})
	for {
		answer, pause := span{restarted: w.Restarted(node)}, min(max(w.Bound/queriesPerBound, minPause), maxPause)
		var claims []pacing.Leadership
		if w.Running(node) {
			answer.To = w.Recorder.Now()
			claims = w.ask(ctx, node)
			answer.From = w.Recorder.Now()
		}
		w.note(node, claims, answer)
		if !concurrently.Sleep(ctx, pause) {
			return
		}
	}
}

func (w *Watcher) ask(ctx context.Context, node cluster.Node) []pacing.Leadership {
	claims, err := w.Ask(ctx, node)
	if err != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lastErr = err
		return nil
	}
	return xslices.Filter(claims, func(claim pacing.Leadership) bool { return claim.Node == node })
}

// note extends the node's spans that the claims continue, records its others, and opens new ones. Answer has the query's times.
func (w *Watcher) note(node cluster.Node, claims []pacing.Leadership, answer span) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open = slices.DeleteFunc(w.open, func(s *span) bool {
		continues := s.restarted == answer.restarted && slices.Contains(claims, pacing.Leadership{Node: node, Shard: s.Shard, Term: s.term})
		if s.Node != node || continues {
			return false
		}
		w.recorded++
		if w.recorded <= leadership.MaxSpans {
			w.Recorder.Event(s.Event())
		}
		return true
	})
	for _, claim := range claims {
		s := xslices.Find(w.open, func(s *span) bool { return s.Node == node && s.Shard == claim.Shard })
		if s == nil {
			s = &span{leadership.Span{Node: node, Shard: claim.Shard, From: answer.From}, claim.Term, answer.restarted}
			w.open = append(w.open, s)
		}
		s.To, s.Answers, w.led = answer.To, s.Answers+1, max(w.led, answer.To)
		if !slices.ContainsFunc(w.seats, func(seat pacing.Leadership) bool { return w.holds(s, seat) }) {
			w.seats = append(w.seats, claim)
		}
	}
}

// holds reports whether a span is of the same shard and group as a claim.
func (w *Watcher) holds(s *span, seat pacing.Leadership) bool {
	return s.Shard == seat.Shard && w.Topology.Together(s.Node, seat.Node)
}

// Led returns when a node was last known to lead, or 0.
func (w *Watcher) Led() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.led
}

// AwaitFirst returns an error unless some node leads within the timeout.
func (w *Watcher) AwaitFirst(ctx context.Context, timeout time.Duration) error {
	for deadline := w.Recorder.Now() + timeout; w.Led() == 0 && concurrently.Sleep(ctx, minPause); {
		if w.Recorder.Now() < deadline {
			continue
		}
		w.mu.Lock()
		err := w.lastErr
		w.mu.Unlock()
		if err != nil {
			return fmt.Errorf("no node said that it leads within %v, before any fault; last answer: %w", timeout, err)
		}
		return fmt.Errorf("no node said that it leads within %v, before any fault", timeout)
	}
	return nil
}

// AwaitOne waits until each shard has had a leader since the given time, and until rivals have stepped down or outlasted the
// bound. It records the outcome.
func (w *Watcher) AwaitOne(ctx context.Context, healed, since, timeout time.Duration, l limits.Limits) {
	began := w.Recorder.Now()
	for {
		end, full := w.unsettled(healed, since)
		end.Took = w.Recorder.Now() - began
		settled := end.Detail == "" && len(end.Nodes) == 0
		if full {
			end.Reason = fmt.Sprintf("the leaders had changed more than %d times", leadership.MaxSpans)
		} else if !settled && !l.Fits(minPause, limits.ForFinalReads) {
			end.Reason = limits.ErrOutOfTime.Error()
		}
		if settled || end.Reason != "" || w.Recorder.Now() >= max(began, since)+timeout {
			w.Recorder.Event(end)
			return
		}
		if !concurrently.Sleep(ctx, minPause) {
			return
		}
	}
}

// unsettled returns an EndEvent for the present, and whether spans have been left out of the record.
func (w *Watcher) unsettled(healed, since time.Duration) (end history.Event, full bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var unled []string
	for _, seat := range w.seats {
		holders := xslices.Filter(w.open, func(s *span) bool { return w.holds(s, seat) })
		if !slices.ContainsFunc(holders, func(s *span) bool { return s.To >= since }) {
			unled = append(unled, cmp.Or(seat.Shard, w.Topology.Roles[seat.Node], "the cluster"))
		}
		if len(holders) > 1 && min(holders[0].To, holders[1].To)-max(holders[0].From, holders[1].From, healed) <= w.Bound {
			end.Nodes = []cluster.Node{holders[0].Node, holders[1].Node}
		}
	}
	end.Type, end.Detail = leadership.EndEvent, strings.Join(unled[:min(len(unled), maxNamed)], " or ")
	return end, w.recorded+len(w.open) > leadership.MaxSpans
}
