package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// minUnanswered is the number of requests that show that a node does not serve. Fewer may fail on old connections.
const minUnanswered = 3

// A recovery is what one load shows of the time after the faults. A lapse of its ledger is a violation if the harness
// has waited for it and nothing excuses it. Otherwise it is a gap.
type recovery struct {
	run   *history.Run
	wait  history.Event // the Unserved event, or zero
	since time.Duration

	violations []anomaly.Violation
	gaps       []string
	total      bool // whether no node has served the reads, or the updates
}

// recoveryOf checks the requests of a run, for which the harness has recorded the given wait.
func recoveryOf(run *history.Run, wait history.Event) *recovery {
	r := &recovery{run: run, wait: wait, since: run.Healed()}
	if r.waited() {
		r.since = wait.Time - wait.Took
	} else if !unansweredSince(run, r.since) {
		return r
	}
	end := history.Never
	for _, restart := range eventsOf(run, history.Restart) { // which may cure a node
		end = restart.Time - restart.Took
	}
	down := crashed(run)
	nodes := xslices.Filter(xslices.Distinct(slices.Concat(run.Members(history.Never), wait.Nodes)), func(node string) bool { return !down[node] })
	ledger := service.LedgerOf(run, end)
	lapses := ledger.Lapses(nodes, r.since)
	r.checkCluster(lapses)
	if r.total {
		return r
	}
	var silent []string
	for _, node := range nodes {
		status := ledger.Status(service.Scope{Node: node, Group: service.Any}, r.since)
		if wait.Mode == "" && status.State != service.Served && !r.checkNode(node, status) {
			silent = append(silent, node)
		}
	}
	if len(silent) > 0 {
		r.gaps = slices.Insert(r.gaps, 0, plural.And(silent)+" served no requests"+r.when()+r.why()+".")
	}
	for _, lapse := range xslices.Filter(lapses, service.Lapse.IsPartOfNode) {
		atEveryNode := func(l service.Lapse) bool { return l.Scope == service.Scope{Group: lapse.Group} }
		if lapse.Falters == 0 && !slices.ContainsFunc(lapses, atEveryNode) {
			r.checkGroup(lapse)
		}
	}
	if r.waited() { // The final reads would hide that the other kinds were still being asked for.
		awaited := service.LedgerOf(run, wait.Time).Lapses(xslices.Filter(nodes, r.awaited), r.since)
		for _, lapse := range awaited {
			r.checkKind(lapse)
		}
		r.checkShares(awaited) // last, because a share of the whole cluster does not say which node fails
	}
	return r
}

func (r *recovery) waited() bool { return r.wait.Type == history.Unserved }

func (r *recovery) awaited(node string) bool { return slices.Contains(r.wait.Nodes, node) }

// excused reports whether a node, or the whole cluster if that is "", had a reason not to serve.
func (r *recovery) excused(node string) bool {
	return r.excuse() != "" || damagedBy(r.run, node, r.wait.Time)
}

// excuse returns a clause that says why the wait shows nothing about the system, or "".
func (r *recovery) excuse() string {
	wait := service.Span{From: r.wait.Time - r.wait.Took, To: r.wait.Time}
	if stalled := stalledDuring(r.run, wait); r.wait.Reason == "" && stalled > 0 {
		return "while the harness itself stalled for " + timespan.InSeconds(stalled)
	}
	return sentence.OneLine(r.wait.Reason)
}

// stalledDuring is like calm.Stalled, for the promise that nodes come back.
func stalledDuring(run *history.Run, span service.Span) time.Duration {
	if !run.Manifest.Defaults.Has(defaults.ComesBack) {
		return 0
	}
	return calm.Stalled(run, span)
}

// allowAdvice returns a space and the sentence that ends a violation of a default, or "" if the run has not recorded that.
func allowAdvice(run *history.Run, promise defaults.Promise, name anomaly.Name) string {
	if !run.Manifest.Defaults.Has(promise) {
		return ""
	}
	return " " + policy.Allow(name).Advice(run.Manifest)
}

func (r *recovery) violate(format string, args ...any) {
	advice := raiseRecovery
	if r.wait.Mode == service.HealthMode {
		advice = " If it needs longer, raise --recovery-timeout, or --start-timeout if it was restarted."
		if r.wait.Detail == service.ClosedPorts {
			advice += " If it needs its port only for being set up, give its role a health check."
		}
	}
	for _, node := range r.wait.Nodes {
		if listening, probed := r.wait.Listening[node]; probed && !listening && r.run.Manifest.Timeouts.Recovery == 0 {
			advice = " A port of " + node + " was closed; if it needs longer to start, raise --start-timeout."
		}
	}
	advice += allowAdvice(r.run, defaults.ComesBack, anomaly.NoRecovery)
	r.violations = append(r.violations, anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: r.wait.Time, Sentence: fmt.Sprintf(format, args...) + "." + advice})
}

func (r *recovery) when() string {
	if faultless(r.run) {
		return fmt.Sprintf(" for %s starting at %s", timespan.InSeconds(r.wait.Took), timespan.InSeconds(r.since))
	}
	return fmt.Sprintf(" in the %s after the faults were healed", timespan.InSeconds(r.wait.Took))
}

func (r *recovery) why() string {
	return ", " + cmp.Or(r.excuse(), "although all nodes were running and all links were up")
}

// checkCluster checks the reads and the updates that no node has served. If none ever did, the run is vacuous instead,
// because the fault may be the client's. Locks that are only refused may be held.
func (r *recovery) checkCluster(lapses []service.Lapse) {
	var groups []string
	tried, example := 0, ""
	for _, l := range slices.Backward(lapses) {
		switch {
		case l.Node != "" || l.Kind != "" || !l.ServedBefore || !r.waited():
		case !r.excused("") && !l.Declined:
			groups, tried, example = append(groups, string(l.Group)), tried+l.Failures, cmp.Or(example, l.Last.Error)
		case l.Failures > 0 && !r.usesLocks():
			r.gaps = append(r.gaps, fmt.Sprintf("No %s was acknowledged%s (%d attempted)%s.", l.Group, r.when(), l.Failures, r.why()))
		}
	}
	r.total = len(groups) > 0
	what := fmt.Sprintf("no %s was acknowledged (%d attempted)", strings.Join(groups, " or "), tried)
	if example != "" {
		what += "; example error: " + sentence.OneLine(example)
	}
	if len(r.wait.Nodes) > 0 {
		what += fmt.Sprintf("; %s served no requests", plural.And(r.wait.Nodes))
	}
	since, took := timespan.InSeconds(r.since), timespan.InSeconds(r.wait.Took)
	if r.total && faultless(r.run) {
		r.violate("The cluster stopped serving requests: no fault was injected, all nodes were running and all links were up, but for %s starting at %s %s", took, since, what)
	} else if r.total {
		r.violate("The cluster did not recover: by %s all faults were healed, all nodes were running and all links were up, but in the next %s %s", since, took, what)
	}
}

// late returns when the second half of the wait began.
func (r *recovery) late() time.Duration { return r.wait.Time - r.wait.Took/2 }

// usesLocks reports whether clients still held locks late in the wait, so that none could be granted.
func (r *recovery) usesLocks() bool {
	return slices.ContainsFunc(r.run.History.Operations, func(o history.Operation) bool {
		return o.Kind == history.Use && o.Outcome == history.OK && o.Invoke >= r.late()
	})
}

// checkNode checks a node that has served nothing, and returns false if that leaves a doubt. A node that refuses requests
// promptly may do so by design, as may any node of a system in which only one served before the faults.
func (r *recovery) checkNode(node string, s service.Status) (decided bool) {
	if !r.waited() && s.Failures >= minUnanswered && !r.run.Manifest.LeaderOnly { // The load had ended, and the final reads failed.
		r.gaps = append(r.gaps, fmt.Sprintf("%s served no requests after %s (%d attempted).", node, timespan.InSeconds(r.since), s.Failures))
	}
	if !r.awaited(node) {
		return true
	}
	// Only for a run without a probe, as from an earlier release, is the error's text the evidence.
	listening, probed := r.wait.Listening[node]
	reached := listening || !probed && !strings.Contains(strings.ToLower(s.Refusal.Error), "connection refused")
	const fewest = 2 // one request may fail on an old connection
	proven := s.ServedBefore && s.Failures >= fewest && s.Last.To >= r.late()
	if !proven || reached && s.Refusal.To >= r.late() || r.excused(node) || leaderOnlyAdvice(r.run) != "" {
		return false
	}
	r.violate("%s did not recover: it had served before, and from %s on no fault was active and all nodes were running, but in the next %s it answered none of %d requests; example error: %s",
		node, timespan.InSeconds(r.since), timespan.InSeconds(r.wait.Took), s.Failures, sentence.OneLine(s.Last.Error))
	return true
}

// checkGroup checks a node that has served only reads or only updates.
func (r *recovery) checkGroup(l service.Lapse) {
	if l.Failures < minUnanswered || !r.awaited(l.Node) && l.Group == service.Updates { // the final reads are a wait of their own
		return
	}
	text := fmt.Sprintf("answered none of %d %ss after %s, although it served other requests; example error: %s",
		l.Failures, l.Group, timespan.InSeconds(r.since), sentence.OneLine(l.Last.Error))
	mayBeRole := l.Last.Reply == opclass.Refused && !l.NeverDemoted
	if !r.awaited(l.Node) || !l.ServedBefore || mayBeRole || r.excused(l.Node) {
		r.gaps = append(r.gaps, fmt.Sprintf("%s %s.", l.Node, text))
		return
	}
	if l.NeverDemoted {
		text += "; all nodes like it had accepted updates, so it is no demoted primary"
	}
	r.violate("%s did not recover%s: it %s", l.Node, r.when(), text)
}

// checkKind checks one kind of request, or one driver, that has kept failing.
func (r *recovery) checkKind(l service.Lapse) {
	if l.Kind == "" || l.State != service.NotServed || l.Falters > 0 {
		return
	}
	if text := describeKind(l, r.when()); !l.ServedBefore || r.excused(l.Node) {
		r.gaps = append(r.gaps, text+r.why()+".")
	} else {
		r.violate("%s", text)
	}
}

// describeKind returns a sentence without its period. When begins with a space.
func describeKind(l service.Lapse, when string) string {
	who, problem := cmp.Or(l.Node, "The system"), sentence.OneLine(l.Last.Error)
	if l.Kind == "" {
		return fmt.Sprintf("%s did not recover: it had served before, but answered none of %d requests%s; example error: %s", who, l.Failures, when, problem)
	}
	if l.Group == service.Runs {
		return fmt.Sprintf("%s did not recover: the driver %q, which must also work on what a failed run has left behind, failed %s in a row%s; last error: %s",
			who, l.Kind, sentence.Several(l.Failures, "time"), when, problem)
	}
	return fmt.Sprintf("%s did not recover: it had served %q requests before and still served others, but %d of them failed and none succeeded%s; example error: %s",
		who, l.Kind, l.Failures, when, problem)
}

// checkHealth checks a node that was not up at the end of the wait.
func (r *recovery) checkHealth() {
	text := fmt.Sprintf("%s was up before the faults, but not%s: %s", plural.And(r.wait.Nodes), r.when(), sentence.OneLine(r.wait.Detail))
	if r.excused("") {
		r.gaps = append(r.gaps, text+r.why()+".")
	} else {
		r.violate("%s", text)
	}
}

func unansweredSince(run *history.Run, since time.Duration) bool {
	return model.AnyOperation(run.History, func(o *history.Operation) bool { return o.Invoke >= since && !o.Answered() })
}

// faultless: the trial had no nemesis.
func faultless(run *history.Run) bool { return run.Manifest.Nemesis == faulttext.None }

// lastUnserved returns the last wait of the given mode that was in vain.
func lastUnserved(run *history.Run, mode string) (history.Event, bool) {
	for _, e := range slices.Backward(run.Events) {
		if e.Type == history.Unserved && e.Mode == mode {
			return e, true
		}
	}
	return history.Event{}, false
}

// driversWait returns the wait for a run's drivers, if it was in vain. Releases up to 0.6.0 recorded only its attempts.
func driversWait(run *history.Run) history.Event {
	if wait, found := lastUnserved(run, driverrun.WaitMode); found {
		return wait
	}
	wait := history.Event{Mode: driverrun.WaitMode}
	_, runs := driverrun.Separate(run)
	attempts := xslices.Filter(runs, func(d driverrun.Run) bool { return d.Purpose == driverrun.Recovery })
	if len(attempts) > 0 && !slices.ContainsFunc(attempts, driverrun.Run.Succeeded) && run.PhaseBegins(history.Done) != history.Never {
		end := attempts[len(attempts)-1].Complete
		wait.Type, wait.Time, wait.Took = history.Unserved, end, end-attempts[0].Invoke
	}
	return wait
}

// crashed are the nodes that ended by themselves, of which another violation tells, or which may
// never serve again, as their files were damaged. Others were started again, and must.
func crashed(run *history.Run) map[string]bool {
	nodes := map[string]bool{}
	for _, e := range run.Events {
		if e.Type != history.Crash || len(e.Nodes) == 0 || e.Mode == marks.Restarted && len(e.Needs) > 0 {
			continue
		}
		if damagedBy(run, e.Nodes[0], e.Time) || !excused(run, e) {
			nodes[e.Nodes[0]] = true
		}
	}
	return nodes
}

// MustServe divides the members into those whose recovery is checked, and those that crashed, which is a violation by itself.
func MustServe(run *history.Run) (checked, exempt []string) {
	down := crashed(run)
	for _, node := range run.Members(history.Never) {
		if down[node] {
			exempt = append(exempt, node)
		} else {
			checked = append(checked, node)
		}
	}
	return checked, exempt
}

// NotAwaited returns why a run that replays a few operations does not show that the nodes serve again, or "" if it
// does. Such a run does not wait for them.
func NotAwaited(run *history.Run) string {
	if !run.Manifest.Replayed {
		return ""
	}
	if gaps := recoveryOf(run, history.Event{}).gaps; len(gaps) > 0 {
		return gaps[0]
	}
	if service.LedgerOf(run, history.Never).Served(service.Scope{Group: service.Any}, run.Healed()) {
		return ""
	}
	return "no replayed operation was answered after the faults"
}
