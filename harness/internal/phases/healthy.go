package phases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

const (
	// healthyLength is how long the healthy phase lasts. The registers' keys rotate within it.
	healthyLength = 3 * time.Second
	// agreementPause separates the two surveys in which the nodes must agree.
	agreementPause = time.Second
	// suspendedFailover is the time for a failover that a wrong clock has put off. Two idle primaries return the same data,
	// so the surveys would not notice it.
	suspendedFailover = 10 * time.Second
	// blindWait is the default time to settle if reads cannot show whether the nodes agree.
	blindWait = 20 * time.Second
)

// Healthy runs the load once more after the system has settled, for "linearizable when healthy".
type Healthy struct {
	Workload *workloadtable.Workload
	// RetireKeys is nil unless the workload moves to fresh keys on request, and not as time passes.
	RetireKeys func()
	Heartbeat  func() *capability.Heartbeat // may return nil
	Replayed   *history.Run                 // whose operations the trial issues again, or nil
	Faults     []cluster.Fault              // that the nemesis may inject
	// Slots is the number of serving nodes, and Concurrency that of the workers.
	Slots, Concurrency int

	Load    *clientload.Load
	Workers Workers
	Waits   *limits.Waits
	Logf    func(format string, arguments ...any)
}

// run does nothing unless the claim needs the phase, and the workload has fresh keys. The load must have stopped.
func (h Healthy) run(ctx context.Context) {
	if !h.Waits.Planned.Policy.Needs(guarantee.HealthyPhase) || len(h.Faults) == 0 && h.Load.Situation.LastHealed() == 0 {
		return
	}
	if h.Replayed != nil {
		h.repeat(h.Replayed)
		return
	}
	event := history.Event{Type: history.PhaseBegins, Phase: history.Healthy}
	retires := h.RetireKeys != nil
	var inTime bool
	switch begins := h.Workload.Healthy; {
	case retires, begins == workloadtable.OnceAgreed:
		event.Detail, inTime = h.awaitAgreement(ctx)
	case begins == workloadtable.AfterWait:
		wait := cmp.Or(h.Waits.Planned.Requested.Settle, blindWait)
		h.Logf("waiting %v for the system to settle before the healthy phase …", wait)
		wait = max(wait, h.untilFaultsFade())
		inTime = concurrently.Sleep(ctx, wait)
	}
	if !inTime {
		return
	}
	if retires {
		h.RetireKeys()
	}
	h.Load.Note(event)
	h.Load.Start(ctx)
	h.Load.Wait(ctx, healthyLength, 0)
	h.Load.Stop()
}

// repeat records the phase of a run whose operations have been issued again at their old times.
func (h Healthy) repeat(run *history.Run) {
	for _, e := range run.Events {
		if e.Phase == history.Healthy && h.Load.Situation.LastHealed() < e.Time && e.Time < h.Load.Recorder.Now() {
			h.Load.Note(e)
		}
	}
}

// untilFaultsFade returns how long the healed faults may still start a failover.
func (h Healthy) untilFaultsFade() time.Duration {
	faded, _ := h.Load.Situation.TCPResumed() // a message of an old election may still wait in a connection
	if slices.Contains(h.Faults, cluster.ClockFault) {
		faded = max(faded, h.Load.Situation.LastHealed()+suspendedFailover)
	}
	return faded - h.Load.Recorder.Now()
}

// awaitAgreement waits until the nodes return the same data twice in a row. An old primary that has
// not stepped down, or a replica that has not caught up, does not. It describes a wait that was in vain.
func (h Healthy) awaitAgreement(ctx context.Context) (unsettled string, inTime bool) {
	began := h.Load.Recorder.Now()
	h.Workers.SetLoadEnd(began)
	limit := cmp.Or(h.Waits.Planned.Requested.Settle, h.Waits.Recovery())
	var announced time.Duration
	for agreed := false; ; {
		agrees, disputed := h.survey(ctx)
		waited := h.Load.Recorder.Now() - began
		switch {
		case agrees && agreed:
			return "", true
		case !agrees && waited >= limit:
			return fmt.Sprintf("the nodes still disagreed after %v", waited.Round(time.Second)), ctx.Err() == nil
		case !agrees && waited-announced >= 2*limits.Silence && !h.Waits.Planned.Virtual:
			announced = waited
			h.Logf("waiting up to %v more for the nodes to agree before the healthy phase …", (limit - waited).Round(time.Second))
		}
		agreed = agrees
		pause := max(agreementPause, waited/4, min(h.Load.Rest(), limit-waited))
		if agrees {
			pause = max(agreementPause, min(h.untilFaultsFade(), limit-waited))
		}
		if !h.Load.Watch(ctx, h.watched(disputed), pause) {
			return "", false
		}
	}
}

// survey issues the final reads, and reports whether some were answered and equal reads had equal answers. It also
// returns the reads whose answers differed.
func (h Healthy) survey(ctx context.Context) (agrees bool, disputed []history.Operation) {
	ctx, cancel := context.WithTimeout(ctx, h.Waits.Limits().Final)
	defer cancel()
	type question struct{ key, input string }
	answers, differs := map[question]string{}, map[question]bool{}
	reads := h.Load.Survey(ctx, h.Workers.Final)
	for _, o := range reads {
		q, data := question{o.Key, o.Input.String()}, dataOf(o)
		if other, asked := answers[q]; asked && other != data {
			differs[q] = true
		}
		answers[q] = data
	}
	disputed = xslices.Filter(reads, func(o history.Operation) bool { return differs[question{o.Key, o.Input.String()}] })
	return len(answers) > 0 && len(disputed) == 0, disputed
}

// watched returns one disputed read of a heartbeat for each node. Repeating those measures the lag during the wait.
func (h Healthy) watched(disputed []history.Operation) (reads []settle.Straggler) {
	plan := h.Heartbeat()
	if plan == nil {
		return nil
	}
	for slot := range h.Slots {
		for _, o := range disputed {
			taken := slices.ContainsFunc(reads, func(s settle.Straggler) bool { return s.Read.Node == o.Node })
			if !taken && o.Key == plan.Read(slot, o.Node).Key {
				reads = append(reads, settle.Straggler{Worker: o.Process % h.Concurrency, Read: o, Since: h.Load.Situation.LastHealed()})
			}
		}
	}
	return reads
}

// dataOf returns a read's output without what may differ between nodes that have the same data.
func dataOf(o history.Operation) string {
	switch o.Kind {
	case history.ReadAll:
		return fmt.Sprint(slices.Sorted(slices.Values(o.Output.Ints())))
	case kv.Get:
		reply, _ := kvop.ParseReply(&kvop.Request{}, o.Output)
		return fmt.Sprint(reply.Entries)
	}
	return o.Output.String()
}
