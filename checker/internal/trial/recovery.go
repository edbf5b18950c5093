package trial

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/corrupt"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// noRecovery is a violation if the cluster had its time to serve again, all nodes
// ran and all links were whole, and no read or no update was acknowledged since,
// through any node, though some had been before. (If none ever was, the run is
// vacuous: the fault may be the client's.)
func noRecovery(run *history.Run) []anomaly.Violation {
	e, found := lastUnserved(run)
	if !found || e.Reason != "" {
		return nil
	}
	healed := e.Time - e.Took
	var reads, updates tally
	for o := range run.History.Each() {
		m := run.Manifest.Kinds.OfOperation(o)
		if m.Reads {
			reads.add(o, healed, o.Outcome == history.OK || corrupt.Marked(o))
		}
		if m.Updates {
			updates.add(o, healed, corrupt.Marked(o) || m.Changed(o) || m.Granted(o) || o.Answered() && !m.Compares)
		}
	}
	var what string
	failing := updates // of which an error is quoted
	if reads.none() && (!updates.none() || reads.example != "") {
		failing = reads
	}
	switch {
	case reads.none() && updates.none():
		what = fmt.Sprintf("no read or update was acknowledged (%d attempted)", reads.tried+updates.tried)
	case reads.none():
		what = fmt.Sprintf("no read was acknowledged (%d attempted)", reads.tried)
	case updates.none():
		what = fmt.Sprintf("no update was acknowledged (%d attempted)", updates.tried)
	default:
		return nil
	}
	text := fmt.Sprintf("The cluster did not recover: by %s all faults were healed, all nodes were running and all links were up, but in the next %s %s",
		sentence.Seconds(healed), sentence.Seconds(e.Took), what)
	if faultless(run) {
		text = fmt.Sprintf("The cluster stopped serving requests: no fault was injected, all nodes were running and all links were up, but for %s starting at %s %s",
			sentence.Seconds(e.Took), sentence.Seconds(healed), what)
	}
	if failing.example != "" {
		text += "; example error: " + sentence.OneLine(failing.example)
	}
	if len(e.Nodes) > 0 {
		text += fmt.Sprintf("; %s served no requests", plural.And(e.Nodes))
	}
	return []anomaly.Violation{{Anomaly: anomaly.NoRecovery, Time: e.Time, Sentence: text + ". If the system needs longer, raise --recovery-timeout."}}
}

// stuckNodes has a violation for each node that did not recover, if the rest of the cluster did.
func stuckNodes(run *history.Run) (all []anomaly.Violation) {
	all, _ = lapses(run)
	e, _ := lastUnserved(run)
	for _, node := range e.Nodes {
		if requests := stuck(run, e, node); requests != nil && noRecovery(run) == nil {
			all = append(all, anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: e.Time, Sentence: fmt.Sprintf(
				"%s did not recover: it had served before, and from %s on no fault was active and all nodes were running, but in the next %s it answered none of %d requests; example error: %s. If the system needs longer, raise --recovery-timeout.",
				node, sentence.Seconds(e.Time-e.Took), sentence.Seconds(e.Took), requests.tried, sentence.OneLine(requests.example))})
		}
	}
	return all
}

// stuck returns the requests to a node of an Unserved event, if the node had served before and
// nothing excuses its silence. A node that refuses requests promptly may do so by design, as may any
// node of a system in which only one served before the faults.
func stuck(run *history.Run, e history.Event, node string) *tally {
	var requests tally
	var late, refused bool // in the second half of the wait
	for o := range run.History.Each() {
		if o.Node != node || kvop.IsLocal(o.Kind) {
			continue
		}
		requests.add(o, e.Time-e.Took, o.Answered() || corrupt.Marked(o))
		if o.Complete >= e.Time-e.Took/2 {
			late = true
			refused = refused || serving.ReplyTo(o, run.Manifest.Timeout) == serving.Refused && reachedNode(e, o)
		}
	}
	const fewest = 2 // one request may fail on an old connection
	if !requests.none() || requests.tried < fewest || !late || refused || e.Reason != "" || damagedBy(run, node, e.Time) || leaderOnlyAdvice(run) != "" {
		return nil
	}
	return &requests
}

// reachedNode reports whether the node of a failed operation accepted connections. The harness probes
// that. Only for a run without a probe, as from an earlier release, is the error's text the evidence.
func reachedNode(unserved history.Event, o *history.Operation) bool {
	if listening, probed := unserved.Listening[o.Node]; probed {
		return listening
	}
	return !strings.Contains(strings.ToLower(o.Error), "connection refused")
}

// Unrecovered reports whether reads or updates still failed on every node when the harness stopped
// waiting. The time until each node answered something is then no recovery time.
func Unrecovered(run *history.Run) bool {
	e, _ := lastUnserved(run)
	return e.Detail != "" || len(noRecovery(run)) > 0
}

// A tally counts operations of one sort.
type tally struct {
	before       int    // acknowledged before the healing
	tried, acked int    // since then
	example      string // the last to be invoked
	at           time.Duration
}

func (t *tally) add(o *history.Operation, since time.Duration, acked bool) {
	switch {
	case o.Invoke >= since && acked:
		t.acked++
	case acked:
		t.before++
	}
	if o.Invoke < since {
		return
	}
	t.tried++
	if o.Error != "" && o.Invoke >= t.at {
		t.example, t.at = o.Error, o.Invoke
	}
}

func (t *tally) none() bool { return t.before > 0 && t.acked == 0 }

// faultless: the trial had no nemesis.
func faultless(run *history.Run) bool { return run.Manifest.Nemesis == "none" }

func lastUnserved(run *history.Run) (history.Event, bool) {
	for _, e := range slices.Backward(run.Events) {
		if e.Type == history.Unserved {
			return e, true
		}
	}
	return history.Event{}, false
}

// unserved says which nodes did not serve again, though they had not crashed, and
// whether no read or no update was acknowledged. That is no violation where something
// excuses it, or locks were only refused: they may be held.
func unserved(run *history.Run) (gaps []string) {
	_, gaps = lapses(run)
	e, found := lastUnserved(run)
	if !found {
		return append(gaps, askedInVain(run)...)
	}
	healed := e.Time - e.Took
	served := crashed(run)
	var reads, updates tally
	for o := range run.History.Each() {
		if o.Invoke >= healed && o.Answered() && o.Kind != kv.Events {
			served[o.Node] = true
		}
		m := run.Manifest.Kinds.OfOperation(o)
		if m.Reads {
			reads.add(o, healed, o.Outcome == history.OK)
		}
		used := o.Kind == history.Use && o.Outcome == history.OK && o.Invoke >= e.Time-e.Took/2
		if used || m.Updates { // locks are not granted while others use them, for long
			updates.add(o, healed, used || m.Changed(o) || m.Granted(o))
		}
	}
	why := ", although all nodes were running and all links were up"
	if e.Reason != "" {
		why = ", " + sentence.OneLine(e.Reason)
	}
	when := fmt.Sprintf(" in the %s after the faults were healed", sentence.Seconds(e.Took))
	if faultless(run) {
		when = fmt.Sprintf(" for %s starting at %s", sentence.Seconds(e.Took), sentence.Seconds(healed))
	}
	missing := slices.DeleteFunc(slices.Clone(e.Nodes), func(node string) bool { return served[node] || stuck(run, e, node) != nil })
	if len(missing) > 0 {
		gaps = append(gaps, plural.And(missing)+" served no requests"+when+why+".")
	}
	for _, lack := range []struct {
		of   tally
		what string
	}{{reads, "read"}, {updates, "update"}} {
		if lack.of.none() && lack.of.tried > 0 {
			gaps = append(gaps, fmt.Sprintf("No %s was acknowledged%s (%d attempted)%s.", lack.what, when, lack.of.tried, why))
		}
	}
	return gaps
}

// crashed are the nodes that ended by themselves, of which another violation tells, or which may
// never serve again, as their files were damaged. Others were started again, and must.
func crashed(run *history.Run) map[string]bool {
	nodes := map[string]bool{}
	for _, e := range run.Events {
		if e.Type != history.Crash || len(e.Nodes) == 0 {
			continue
		}
		if damagedBy(run, e.Nodes[0], e.Time) || !excused(run, e) {
			nodes[e.Nodes[0]] = true
		}
	}
	return nodes
}

// askedInVain says which nodes were asked again and again after the healing and never
// answered. A load that goes on shows that by itself; one that has ended leaves it to
// the final operations.
func askedInVain(run *history.Run) (gaps []string) {
	const again = 3
	if run.Manifest.LeaderOnly {
		return nil
	}
	healed, tried, settled := run.Healed(), map[string]int{}, crashed(run)
	for o := range run.History.Each() {
		if o.Invoke >= healed && !kvop.IsLocal(o.Kind) {
			tried[o.Node]++
			settled[o.Node] = settled[o.Node] || o.Answered()
		}
	}
	for _, node := range run.Members(history.Never) {
		if tried[node] >= again && !settled[node] {
			gaps = append(gaps, fmt.Sprintf("%s served no requests after %s (%d attempted).", node, sentence.Seconds(healed), tried[node]))
		}
	}
	return gaps
}

// NotAwaited returns why a run that replays a few operations does not show that the nodes serve again, or "" if it
// does. Such a run does not wait for them.
func NotAwaited(run *history.Run) string {
	if !run.Manifest.Replayed {
		return ""
	}
	if gaps := askedInVain(run); len(gaps) > 0 {
		return gaps[0]
	}
	healed := run.Healed()
	for o := range run.History.Each() {
		if o.Invoke >= healed && o.Answered() && !kvop.IsLocal(o.Kind) {
			return ""
		}
	}
	return "no replayed operation was answered after the faults"
}
