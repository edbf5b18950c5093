package leading

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// An answer is the result of one query. That of a node that does not run has no claims.
type answer struct {
	claims        []pacing.Leadership
	unknown       bool // the query has failed, so the node may lead
	sent, arrived time.Duration
	restarted     time.Duration
}

// A habit is how a node says that it does not lead. Some queries have no other way than an error, such as the status 503.
type habit int

const (
	unseen    habit = iota
	saysYes         // and nothing else yet
	saysError       // promptly, before it has ever answered
	saysNo
)

// askAgainIfQuick asks the node. It repeats a leader's query that fails at once, and returns the second answer if that leaves
// no longer a gap than the usual pause does.
func (w *Watcher) askAgainIfQuick(ctx context.Context, node cluster.Node, timeout time.Duration) answer {
	first := w.ask(ctx, node, timeout)
	if !first.unknown || first.arrived-first.sent > w.pause() || !w.leads(node) {
		return first
	}
	return w.ask(ctx, node, timeout)
}

func (w *Watcher) leads(node cluster.Node) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.open, func(s *span) bool { return s.Node == node })
}

func (w *Watcher) ask(ctx context.Context, node cluster.Node, timeout time.Duration) answer {
	a := answer{restarted: w.Restarted(node)}
	if !w.Running(node) {
		return a
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	a.sent = w.Recorder.Now()
	claims, err := w.Ask(ctx, node)
	a.arrived = w.Recorder.Now()
	if err == nil {
		a.claims = xslices.Filter(claims, func(claim pacing.Leadership) bool { return claim.Node == node })
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.lastErr = err
	}
	failed := err != nil && !errors.Is(err, leadership.ErrNoLeader)
	prompt := a.arrived-a.sent < w.Timeout/2
	switch {
	case !failed && len(a.claims) == 0:
		w.habits[node] = saysNo
	case w.habits[node] != unseen:
	case !failed:
		w.habits[node] = saysYes
	case prompt:
		w.habits[node] = saysError
	}
	a.unknown = failed && !(prompt && w.errorsMeanNo(node))
	return a
}

// errorsMeanNo reports whether the followers in a node's group have only ever answered with errors. The caller holds mu.
func (w *Watcher) errorsMeanNo(node cluster.Node) (means bool) {
	for other, habit := range w.habits {
		switch {
		case !w.Topology.Together(node, other):
		case habit == saysNo:
			return false
		case habit == saysError:
			means = true
		}
	}
	return means
}
