package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

const (
	defaultRecoveryTimeout = time.Minute
	raiseRecovery          = " If the system needs longer, raise --recovery-timeout."
)

// checkOutages adds the first outage that outlasted the recovery timeout without any fault, although a later fault may
// have cured it, or else a key that still failed when the harness stopped waiting.
func (r *recovery) checkOutages() {
	run, wait := r.run, r.wait
	limit, end := recoveryTimeout(run), service.LoadEnd(run)
	if !r.waited() && end <= limit || !unansweredSince(run, 0) {
		return
	}
	record := service.Of(run)
	for _, w := range calm.FaultFree(run) {
		if r.waited() || wait.Mode == driverrun.WaitMode { // That wait has decided the rest. For drivers, it begins after their last run.
			w.To = min(w.To, r.since)
		}
		if w.Length() <= limit {
			continue
		}
		if what, outage, found := firstLongOutage(run, record, w.Span, limit); found {
			r.addOutage(outage.Key, outage.To, fmt.Sprintf("The system did not recover within %v: from %s on, no fault was active and all nodes were running, but %s for %s%s",
				limit, timespan.InSeconds(outage.From), what, timespan.InSeconds(outage.Length()), exampleError(run, outage)))
			return
		}
		for _, part := range checkedParts(run, w.Span, limit) {
			if lapse, found := longLapse(run, part, limit); found {
				when := fmt.Sprintf(" in the %v before %s, while all nodes were running and all links were up", limit, timespan.InSeconds(part.To))
				r.addOutage("", min(lapse.Last.From, part.To-1), describeKind(lapse, when))
				return
			}
			if share, found := longFaltering(run, part, limit); found {
				r.addOutage("", part.To-1, fmt.Sprintf("%s did not recover within %v, while all nodes were running and all links were up: %s",
					cmp.Or(share.Node, "The system"), limit, describeShare(share, "it")))
				return
			}
		}
	}
	r.checkKeys(record)
}

func (r *recovery) addOutage(key string, at time.Duration, text string) {
	text += "." + raiseRecovery + allowAdvice(r.run, defaults.ComesBack, anomaly.NoRecovery)
	r.violations = slices.Insert(r.violations, 0, anomaly.Violation{Anomaly: anomaly.NoRecovery, Key: key, Time: at, Sentence: text})
}

// checkKeys adds a key that still failed when the harness stopped waiting, unless more than single keys failed.
func (r *recovery) checkKeys(record *service.Record) {
	run, wait := r.run, r.wait
	nodesFail := wait.Detail != "" || r.total
	if !r.waited() || nodesFail || r.failsNearlyAll() {
		return
	}
	for _, k := range record.KeyOutages() {
		if k.Ended || k.From > r.late() || k.To < wait.Time-wait.Took/4 {
			continue
		}
		outage := service.Outage{Span: k.Within(service.Span{From: r.since, To: wait.Time}), Class: k.Class, Key: k.Key}
		text := fmt.Sprintf("A key did not recover: %s for %s after the faults, although other keys were served%s", outage, timespan.InSeconds(outage.Length()), exampleError(run, outage))
		if r.excused("") || slices.ContainsFunc(run.Nodes(), r.excused) {
			r.gaps = append(r.gaps, text+".")
		} else {
			r.addOutage(k.Key, wait.Time, text)
		}
		return
	}
}

// failsNearlyAll reports whether a violation has been found while every node failed most requests. Some key then goes unserved by chance.
func (r *recovery) failsNearlyAll() bool {
	const nearlyAll = 0.8
	servesSome := func(s service.Share) bool { return s.Requests >= minUnanswered && s.Failed() < nearlyAll }
	return len(r.violations) > 0 && !slices.ContainsFunc(service.SharesOf(r.run, service.Span{From: r.since, To: r.wait.Time}), servesSome)
}

// checkedParts returns the parts of a window without faults at whose ends a node must not have been failing for the limit: all
// of it, and its beginning, after which the node may have recovered too late.
func checkedParts(run *history.Run, window service.Span, limit time.Duration) []service.Span {
	const margin = 2 * time.Second // for the failures to begin
	parts := []service.Span{window}
	if early := window.From + limit + margin; early < window.To && run.Manifest.Defaults.Has(defaults.ComesBack) {
		parts = append(parts, service.Span{From: window.From, To: early})
	}
	end := service.LoadEnd(run)
	return xslices.Filter(parts, func(part service.Span) bool { return part.To < end })
}

// longLapse returns a node or a kind of request that had been failing for longer than the limit at the end of a window.
func longLapse(run *history.Run, window service.Span, limit time.Duration) (service.Lapse, bool) {
	at := window.To
	ledger := service.LedgerOf(run, at)
	lapse := xslices.Find(ledger.Lapses(run.Members(at), at-limit), func(l service.Lapse) bool {
		failures := ledger.Status(l.Scope, 0).Failures
		stillFails := at-l.Last.To < max(limit/4, 2*l.Last.Length()) // The next request may not have ended yet.
		inWindow := ledger.Status(l.Scope, window.From).Failures
		throughout := failures > l.Failures && inWindow >= minUnanswered && stillFails
		stuck := l.Group == service.Any && ledger.NodeFails(l.Node, service.Span{To: at - limit})
		return (l.Kind != "" || stuck) && l.State == service.NotServed && l.ServedBefore && throughout
	})
	return lapse, lapse.State == service.NotServed
}

// firstLongOutage looks for an outage of all nodes, and then for a node whose reads hung. A node that refuses requests
// may do so by design.
func firstLongOutage(run *history.Run, record *service.Record, window service.Span, limit time.Duration) (what string, _ service.Outage, found bool) {
	tooLong := func(o service.Outage) bool { return o.Certain > limit }
	for _, outage := range record.Outages(record.Nodes(), window) {
		if tooLong(outage) && (outage.Class == opclass.Reads || !hasLocks(run)) {
			return outage.String(), outage, true
		}
	}
	for _, node := range record.Nodes() {
		only := []string{node}
		for _, outage := range record.Outages(only, window) {
			if run.Manifest.LeaderOnly || outage.Class != opclass.Reads || outage.Key != "" || !tooLong(outage) {
				continue
			}
			servedBefore := record.Requests(outage.Class, only, service.Span{To: outage.From}).Served()
			if asked := record.Requests(outage.Class, only, outage.Span); servedBefore && 2*asked.Replies[opclass.TimedOut] > asked.Count() {
				return node + " answered no reads", outage, true
			}
		}
	}
	return "", service.Outage{}, false
}

// hasLocks reports whether updates may fail because a lock is held.
func hasLocks(run *history.Run) bool {
	return model.AnyOperation(run.History, func(o *history.Operation) bool { return o.Kind == history.Acquire })
}

// exampleError returns a clause with the last error of the outage, or "".
func exampleError(run *history.Run, outage service.Outage) (clause string) {
	for o := range run.History.Each() {
		if o.Error == "" || !outage.Contains(o.Invoke) || clause != "" && o.Complete >= outage.To-service.Noticeable || outage.Key != "" && o.Key != outage.Key {
			continue
		}
		request, sent := opclass.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
		if class, measured := request.Measured(); sent && measured && class == outage.Class {
			clause = "; example error: " + sentence.OneLine(o.Error)
		}
	}
	return clause
}
