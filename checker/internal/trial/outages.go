package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/calm"
	"github.com/rashomon-io/rashomon/internal/record/service"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

const (
	defaultRecoveryTimeout = time.Minute
	raiseRecovery          = " If the system needs longer, raise --recovery-timeout."
)

// longOutages returns the first outage that outlasted the recovery timeout without any fault, although a later fault may
// have cured it, or else a key that still failed when the harness stopped waiting. If something excuses that key,
// it is a gap.
func longOutages(run *history.Run) (violations []anomaly.Violation, gaps []string) {
	limit := cmp.Or(run.Manifest.Timeouts.Recovery, run.Manifest.Derived.RecoveryTimeout, defaultRecoveryTimeout)
	wait, waited := lastUnserved(run)
	if !waited && service.LoadEnd(run) <= limit || !unansweredSince(run, 0) {
		return nil, nil
	}
	record := service.Of(run)
	for _, w := range calm.FaultFree(run) {
		if waited && w.To > wait.Time-wait.Took { // What the harness waited for has rules of its own.
			w.To = wait.Time - wait.Took
		}
		if what, outage, found := firstLongOutage(run, record, w.Span, limit); found {
			return []anomaly.Violation{{Anomaly: anomaly.NoRecovery, Key: outage.Key, Time: outage.To, Sentence: fmt.Sprintf(
				"The system did not recover within %v: from %s on, no fault was active and all nodes were running, but %s for %s%s.%s",
				limit, sentence.Seconds(outage.From), what, sentence.Seconds(outage.Length()), exampleError(run, outage), raiseRecovery)}}, nil
		}
	}
	if !waited || wait.Detail != "" || noRecovery(run) != nil {
		return nil, nil
	}
	for _, k := range record.KeyOutages() {
		if k.Ended || k.From > wait.Time-wait.Took/2 || k.To < wait.Time-wait.Took/4 {
			continue
		}
		outage := service.Outage{Span: k.Within(service.Span{From: wait.Time - wait.Took, To: wait.Time}), Class: k.Class, Key: k.Key}
		text := fmt.Sprintf("%s for %s after the faults, although other keys were served%s", outage, sentence.Seconds(outage.Length()), exampleError(run, outage))
		damaged := slices.ContainsFunc(run.Nodes(), func(node string) bool { return damagedBy(run, node, wait.Time) })
		if wait.Reason != "" || damaged {
			return nil, []string{"A key did not recover: " + text + "."}
		}
		return []anomaly.Violation{{Anomaly: anomaly.NoRecovery, Key: k.Key, Time: wait.Time, Sentence: "A key did not recover: " + text + "." + raiseRecovery}}, nil
	}
	return nil, nil
}

// firstLongOutage looks for an outage of all nodes, and then for a node whose reads hung. A node that refuses requests
// may do so by design.
func firstLongOutage(run *history.Run, record *service.Record, window service.Span, limit time.Duration) (what string, _ service.Outage, found bool) {
	if window.Length() <= limit {
		return "", service.Outage{}, false
	}
	tooLong := func(o service.Outage) bool { return o.Certain > limit && !o.Overload }
	for _, outage := range record.Outages(record.Nodes(), window) {
		if tooLong(outage) && (outage.Class == serving.Reads || !hasLocks(run)) {
			return outage.String(), outage, true
		}
	}
	for _, node := range record.Nodes() {
		only := []string{node}
		for _, outage := range record.Outages(only, window) {
			if run.Manifest.LeaderOnly || outage.Class != serving.Reads || outage.Key != "" || !tooLong(outage) {
				continue
			}
			servedBefore := record.Requests(outage.Class, only, service.Span{To: outage.From}).Served()
			if asked := record.Requests(outage.Class, only, outage.Span); servedBefore && 2*asked.Replies[serving.TimedOut] > asked.Count() {
				return node + " answered no reads", outage, true
			}
		}
	}
	return "", service.Outage{}, false
}

// hasLocks reports whether updates may fail because a lock is held.
func hasLocks(run *history.Run) bool {
	for o := range run.History.Each() {
		if o.Kind == history.Acquire {
			return true
		}
	}
	return false
}

// exampleError returns a clause with the last error of the outage, or "".
func exampleError(run *history.Run, outage service.Outage) (clause string) {
	for o := range run.History.Each() {
		if o.Error == "" || !outage.Contains(o.Invoke) || outage.Key != "" && o.Key != outage.Key {
			continue
		}
		if class, ok := service.ClassOf(o, run.Manifest.Kinds); ok && class == outage.Class {
			clause = "; example error: " + sentence.OneLine(o.Error)
		}
	}
	return clause
}
