package recovery

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// provenFailures is the number of failures of one kind of request for which the faults wait. Fewer may be conflicts.
const provenFailures = 6

// stuckAfter is how long a node must have served nothing before a restart waits for it. It outlasts an ordinary fault.
const stuckAfter = 3 * time.Second

// Patience returns how long after a fault the cluster may take to serve. A node that is still starting has the start timeout first.
func (w *Waiter) Patience() time.Duration {
	if w.Limits.Requested.Recovery == 0 && slices.ContainsFunc(w.Load.Members.Nodes(), w.Nodes.isStarting) {
		return w.Limits.Start + w.Timeout()
	}
	return w.Timeout()
}

// Recovered reports whether every node has served since the last fault.
func (w *Waiter) Recovered() bool {
	healed := w.Load.Situation.LastHealed()
	return w.Ledger.Served(service.Scope{Group: service.Any}, healed) && !w.basics(healed).waits
}

// Aftereffects reports whether a fault that was healed may still keep the cluster from serving: a node is starting, or TCP
// may be waiting to retransmit.
func (w *Waiter) Aftereffects() bool {
	resumed, _ := w.Load.Situation.TCPResumed()
	return w.Load.Recorder.Now() < resumed || slices.ContainsFunc(w.Load.Members.Nodes(), w.Nodes.isStarting)
}

// Undecided reports whether the next fault could hide a violation: one kind of request keeps failing while others are
// served, a restart could cure a node that serves little or nothing, or the cluster has an outage that may break a claimed bound.
func (w *Waiter) Undecided(next history.Event) bool {
	isStuck := func(node cluster.Node) bool {
		sinceRestart := service.Span{From: w.Load.Situation.Restarted(node), To: w.Load.Recorder.Now() - stuckAfter}
		if !w.Nodes.mustServe(node) {
			return false
		}
		return w.Ledger.NodeFails(node, sinceRestart) || w.keepsFaltering(node, sinceRestart)
	}
	if next.Of().Ends && !w.Load.LeaderOnly && slices.ContainsFunc(w.Load.Serving(), isStuck) {
		return true
	}
	bounded := w.Limits.Outlasted(guarantee.LongFault) > 0
	since := max(w.Load.Situation.LastHealed(), w.lately())
	fails := func(l service.Lapse) bool { return l.State == service.NotServed }
	if bounded && slices.ContainsFunc(w.Ledger.Lapses(nil, since), fails) {
		return true
	}
	return w.Ledger.KindFails(w.Load.Serving(), provenFailures)
}

// keepsFaltering reports whether a node has failed many requests since some time in the span, and still does. Frequent faults
// explain that, unless it has failed again after the last one, when the cluster served.
func (w *Waiter) keepsFaltering(node cluster.Node, began service.Span) bool {
	lapse, found := w.Ledger.Faltering(node, began.From)
	if !found || !lapse.Erratic {
		return false
	}
	tooRecent := lapse.Falters >= began.To
	if tooRecent || !w.isStillAsked(lapse) {
		return false
	}
	healed := w.Load.Situation.LastHealed()
	return lapse.Last.From > healed && w.Ledger.Served(service.Scope{Group: lapse.Group}, healed)
}

// Watch records when restarted nodes are up, because an outage counts only from then. Under a bound on outages, it also
// lowers the rate while requests time out without a fault, which ends an outage that overload has caused.
func (w *Waiter) Watch(ctx context.Context) {
	pause := startingProbe
	bound := w.Limits.Policy.Bound(guarantee.LongFault)
	if bound > 0 {
		const probesPerBound = 10
		pause = min(pause, max(bound/probesPerBound, listening.Probe))
	}
	defer w.Load.Calibration.Ease(false)
	timesOut := func(l service.Lapse) bool {
		return l.Kind == "" && l.State == service.NotServed && l.Last.Reply == opclass.TimedOut
	}
	mayBeUp := func(node cluster.Node) bool {
		if !w.Nodes.isStarting(node) {
			return false
		}
		return bound > 0 || w.Load.Recorder.Now()-w.Load.Situation.Restarted(node) >= time.Second
	}
	for concurrently.Sleep(ctx, pause) {
		boundApplies := bound > 0 && !w.Load.Situation.Faulty()
		w.Load.Calibration.Ease(boundApplies && slices.ContainsFunc(w.Ledger.Lapses(nil, w.lately()), timesOut))
		w.Nodes.probe(ctx, xslices.Filter(w.Load.Members.Nodes(), mayBeUp))
	}
}
