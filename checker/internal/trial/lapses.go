package trial

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// minUnanswered is the number of requests that show that a node does not serve. Fewer may fail on old connections.
const minUnanswered = 3

// lapses reports the nodes that served only reads or only updates after the faults, although their role
// serves both. That is a violation if the harness waited for the node, and the node neither refused the
// requests nor has an excuse. Otherwise it is a gap.
func lapses(run *history.Run) (violations []anomaly.Violation, gaps []string) {
	wait, waited := lastUnserved(run)
	healed := run.PhaseBegins(history.Recovery)
	if waited {
		healed = wait.Time - wait.Took
	}
	if run.Manifest.LeaderOnly || wait.Detail != "" || !unansweredSince(run, healed) {
		return nil, nil
	}
	tracker := trackReplies(run)
	down := crashed(run)
	for _, node := range run.Members(history.Never) {
		lapse, found := tracker.Lapse(node, healed)
		awaited := slices.Contains(wait.Nodes, node)
		if !found || down[node] || !awaited && lapse.Class == serving.Updates { // the final reads are a wait of their own
			continue
		}
		requests := requestsTo(run, node, lapse.Class, healed)
		if requests.tried < minUnanswered {
			continue
		}
		text := fmt.Sprintf("answered none of %d %s after %s, although it served other requests; example error: %s",
			requests.tried, lapse.Class, sentence.Seconds(healed), sentence.OneLine(requests.example))
		mayBeRole := lapse.Reply == serving.Refused && !lapse.NeverDemoted
		if !awaited || !lapse.ServedBefore || mayBeRole || wait.Reason != "" || damagedBy(run, node, wait.Time) {
			gaps = append(gaps, fmt.Sprintf("%s %s.", node, text))
			continue
		}
		if lapse.NeverDemoted {
			text += "; all nodes like it had accepted updates, so it is no demoted primary"
		}
		violations = append(violations, anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: wait.Time, Sentence: fmt.Sprintf(
			"%s did not recover in %s without faults: it %s. If the system needs longer, raise --recovery-timeout.", node, sentence.Seconds(wait.Took), text)})
	}
	return violations, gaps
}

func unansweredSince(run *history.Run, since time.Duration) bool {
	if since == history.Never {
		return false
	}
	for o := range run.History.Each() {
		if o.Invoke >= since && !o.Answered() {
			return true
		}
	}
	return false
}

// trackReplies follows the operations up to the final restart, which may cure a node.
func trackReplies(run *history.Run) *serving.Tracker {
	var tracker serving.Tracker
	warmUp, end := run.PhaseBegins(history.Faults), history.Never
	for _, restart := range eventsOf(run, history.Restart) {
		end = restart.Time - restart.Took
	}
	ordered := run.History.Unpacked() // A packed history is in the order of its keys.
	for o := range ordered.Each() {
		if o.Invoke >= warmUp {
			tracker.EndWarmUp(run.Manifest.Roles)
			warmUp = history.Never
		}
		if class, ok := serving.ClassOf(o, run.Manifest.Kinds); ok && o.Invoke < end {
			tracker.Observe(o, class, serving.ReplyTo(o, run.Manifest.Timeout))
		}
	}
	return &tracker
}

func requestsTo(run *history.Run, node string, class serving.Class, since time.Duration) (requests tally) {
	for o := range run.History.Each() {
		if own, ok := serving.ClassOf(o, run.Manifest.Kinds); ok && own == class && o.Node == node && !o.Answered() {
			requests.add(o, since, false)
		}
	}
	return requests
}
