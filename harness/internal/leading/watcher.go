// Package leading finds out who leads. A [Query] answers the nemesis and the pacer, whether the target has functions for
// that, a line in its logs or a probe.
//
// For the claim "one leader", a [Watcher] asks each node by itself, again and again, and records consecutive yes answers as
// spans. A span is marked if only failed queries separate it from the one before. The checker compares the spans as they are
// to find a violation, and with those gaps filled to find a doubt.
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
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

const (
	// A node is asked about queriesPerBound times within the bound, with a pause between minPause and maxPause.
	queriesPerBound    = 20
	minPause, maxPause = 100 * time.Millisecond, 500 * time.Millisecond
	// maxDoublings limits how the timeout grows while a leader's queries fail. A query that is lost hides later answers.
	maxDoublings = 2
	// maxNamed limits the shards that an event names.
	maxNamed = 5
)

// A Watcher follows who leads. Its methods may be called concurrently.
type Watcher struct {
	// Ask returns the claims of one node, or an error if they are unknown. Timeout is its usual limit.
	Ask     func(context.Context, cluster.Node) ([]pacing.Leadership, error)
	Timeout time.Duration
	Running func(cluster.Node) bool
	// Restarted returns when a fault last restarted a node.
	Restarted func(cluster.Node) time.Duration
	Topology  topology.Topology
	Recorder  *recording.Recorder
	// Bound is the overlap that the claim allows.
	Bound time.Duration

	mu       sync.Mutex
	open     []*span
	seats    []pacing.Leadership // the first claim to each shard of each group
	recorded int
	led      time.Duration // when the last query was sent that had a claim
	habits   map[cluster.Node]habit
	lastErr  error
}

type span struct {
	leadership.Span
	term      uint64
	restarted time.Duration
}

// isContinuedBy reports whether an answer of the span's node has the same leadership. A term of 0 is absent.
func (s *span) isContinuedBy(a answer) bool {
	return s.restarted == a.restarted && slices.ContainsFunc(a.claims, func(claim pacing.Leadership) bool {
		return claim.Shard == s.Shard && (claim.Term == s.term || min(claim.Term, s.term) == 0)
	})
}

// Start asks the nodes until stop is called, which may be done again.
func (w *Watcher) Start(ctx context.Context, nodes []cluster.Node) (stop func()) {
	w.habits = map[cluster.Node]habit{}
	return sync.OnceFunc(concurrently.Start(ctx, func(ctx context.Context) {
		concurrently.Do(nodes, func(node cluster.Node) { w.watch(ctx, node) })
	}))
}

func (w *Watcher) pause() time.Duration { return min(max(w.Bound/queriesPerBound, minPause), maxPause) }

func (w *Watcher) watch(ctx context.Context, node cluster.Node) {
	var interrupted []*span // by failed queries, with no answer since
	defer func() { w.record(slices.Concat(interrupted, w.note(node, answer{}, nil))) }()
	for failures := 0; ; {
		a := w.askAgainIfQuick(ctx, node, w.Timeout<<min(failures, maxDoublings))
		interrupted = append(interrupted, w.note(node, a, interrupted)...)
		if a.unknown {
			for _, s := range interrupted {
				s.UnseenUntil = a.sent
			}
		} else {
			w.record(interrupted)
			interrupted = nil
		}
		pause := w.pause()
		if len(interrupted) > 0 { // The node's next answer matters, so it is asked soon and may take longer.
			pause = minPause
			failures++
		} else {
			failures = 0
		}
		if !concurrently.Sleep(ctx, pause) {
			return
		}
	}
}

// note extends the node's spans that the answer continues, and opens new ones, which may resume interrupted ones. It returns
// those that have ended.
func (w *Watcher) note(node cluster.Node, a answer, interrupted []*span) (ended []*span) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open = slices.DeleteFunc(w.open, func(s *span) bool {
		if s.Node != node || s.isContinuedBy(a) {
			return false
		}
		ended = append(ended, s)
		return true
	})
	for _, claim := range a.claims {
		s := xslices.Find(w.open, func(s *span) bool { return s.Node == node && s.Shard == claim.Shard })
		if s == nil {
			s = &span{Span: leadership.Span{Node: node, Shard: claim.Shard, From: a.arrived}, restarted: a.restarted}
			s.Resumes = slices.ContainsFunc(interrupted, func(earlier *span) bool {
				return earlier.Shard == claim.Shard && earlier.isContinuedBy(a)
			})
			w.open = append(w.open, s)
		}
		s.To = a.sent
		s.Answers++
		s.term = cmp.Or(claim.Term, s.term)
		w.led = max(w.led, a.sent)
		if !slices.ContainsFunc(w.seats, func(seat pacing.Leadership) bool { return w.holds(s, seat) }) {
			w.seats = append(w.seats, claim)
		}
	}
	return ended
}

func (w *Watcher) record(ended []*span) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range ended {
		w.recorded++
		if w.recorded <= leadership.MaxSpans {
			w.Recorder.Event(s.Event())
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
func (w *Watcher) AwaitOne(ctx context.Context, healed, since, timeout time.Duration) {
	began := w.Recorder.Now()
	for {
		end, full := w.unsettled(healed, since)
		end.Took = w.Recorder.Now() - began
		settled := end.Detail == "" && len(end.Nodes) == 0
		if full {
			end.Reason = fmt.Sprintf("the leaders had changed more than %d times", leadership.MaxSpans)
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
