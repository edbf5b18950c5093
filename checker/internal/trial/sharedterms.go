package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// CheckSharedTerms checks the terms that several nodes have logged as theirs, or have claimed in their answers to the leader
// query. There is at most one gap and one note.
func CheckSharedTerms(run *history.Run) (found ProbeFindings) {
	promised := run.Manifest.Defaults.Has(defaults.OneLeaderPerTerm)
	for _, e := range eventsOf(run, leadership.SharedTermEvent) {
		if len(e.Nodes) < 2 {
			continue
		}
		text, advice := describeSharedTerm(e)
		excuse, doubt := excuseOfSharedTerm(run, e), doubtOfSharedTerm(run, e)
		switch {
		case excuse != "" || doubt != "" && !promised:
			found.Notes = []string{text + " That is no violation, because " + cmp.Or(excuse, doubt) + "."}
		case doubt != "":
			found.Gaps = []string{text + " That may be no violation, because " + doubt + "." + advice}
		case len(found.Violations) < maxProbeViolations:
			text += advice + termAdvice(run, anomaly.ElectionSafety, followsRestart(run, e))
			found.Violations = append(found.Violations, anomaly.Violation{Anomaly: anomaly.ElectionSafety, Time: e.Time, Sentence: text})
		}
	}
	if len(found.Violations) > 0 || policy.Of(run.Manifest.Claim).Allows(anomaly.ElectionSafety) {
		found.Gaps = nil
	}
	return found
}

// describeSharedTerm returns a sentence, and a space with another on how to tell shards apart.
func describeSharedTerm(e history.Event) (text, advice string) {
	winners := plural.And(xslices.Distinct(e.Nodes))
	if e.Mode == leadership.Answered {
		return fmt.Sprintf("%s both answered that they led %s, at %s.", winners, e.Detail, timespan.InSeconds(e.Time)),
			" If they lead different shards, name those in the answers."
	}
	return fmt.Sprintf("%s each logged that they were elected leader for %s.", winners, e.Detail),
		" If those are elections of different shards, capture the shard in the pattern for elections, as in (?P<shard>\\w+)."
}

// termAdvice returns a space and the sentence that ends a violation of the defaults about terms.
func termAdvice(run *history.Run, name anomaly.Name, afterRestart bool) string {
	if afterRestart && run.Manifest.Defaults.Has(defaults.OneLeaderPerTerm) {
		return " " + policy.VolatileTerm.Advice(run.Manifest)
	}
	return allowAdvice(run, defaults.OneLeaderPerTerm, name)
}

// excuseOfSharedTerm returns what has happened that lets a correct system elect two leaders in one term, or "".
func excuseOfSharedTerm(run *history.Run, e history.Event) string {
	durable := run.Manifest.Defaults.Has(defaults.OneLeaderPerTerm) || run.Probes != nil && run.Probes.DurableTerm
	switch {
	case !durable:
		return "the target has no probe with durable_term, so a node may forget its term"
	case run.Manifest.VolatileTerm && followsRestart(run, e):
		return "a node was restarted, and the target declares that it may then forget its term"
	case lostSyncedData(run, e.Nodes[0]):
		return "a fault damaged, wiped or rolled back a disk, so a node may have forgotten its vote"
	case !alwaysMembers(run, e.Nodes):
		return "one of them joined or left the cluster, and may have led one of its own"
	}
	return ""
}

// doubtOfSharedTerm returns why the winners may not have won the same election, or "".
func doubtOfSharedTerm(run *history.Run, e history.Event) string {
	roles := topology.Of(run.Manifest)
	ofOtherRole := func(node string) bool { return roles.Roles[node] != roles.Roles[e.Nodes[0]] }
	byMany := func(e history.Event) bool { return len(e.Nodes) > 2 }
	switch {
	case e.Reason != "" || e.Mode == leadership.Answered:
		return e.Reason
	case slices.ContainsFunc(e.Nodes, ofOtherRole):
		return "their roles may hold separate elections"
	case !run.Manifest.Defaults.Has(defaults.OneLeaderPerTerm) && slices.ContainsFunc(eventsOf(run, leadership.SharedTermEvent), byMany):
		return leadership.MatchesOthers
	}
	return ""
}

// followsRestart reports whether a node of the winners' group may have been restarted before the second election.
func followsRestart(run *history.Run, e history.Event) bool {
	return e.Mode == marks.Restarted || restartedBefore(run, e.Nodes[0], e.Time)
}

// restartedBefore reports whether a fault or an exit had restarted a node of this one's group by a time. A voter that forgets
// its term can elect a second leader.
func restartedBefore(run *history.Run, node string, at time.Duration) bool {
	roles := topology.Of(run.Manifest)
	inGroup := func(victim string) bool { return roles.Together(node, victim) }
	return slices.ContainsFunc(incident.Until(run.Events, at), func(f incident.Incident) bool {
		restarts := f.Type == history.Crash || marks.RowOf(f.Of()).Restarts()
		return restarts && slices.ContainsFunc(f.Nodes, inGroup)
	})
}

// lostSyncedData reports whether a fault took synced data from any node of this one's group. A voter that forgets its
// vote can elect a second leader. The lines have no times, so a fault at any time counts.
func lostSyncedData(run *history.Run, node string) bool {
	roles := topology.Of(run.Manifest)
	inGroup := func(victim string) bool { return roles.Together(node, victim) }
	return slices.ContainsFunc(run.Events, func(e history.Event) bool {
		tried := e.Type == history.Inject || e.Type == history.Trouble // A fault that failed may have begun.
		return tried && marks.RowOf(e.Of()).LosesSyncedData() && slices.ContainsFunc(e.Nodes, inGroup)
	})
}

// alwaysMembers reports whether the nodes belonged to the cluster throughout the run.
func alwaysMembers(run *history.Run, nodes []string) bool {
	lists := [][]string{run.Manifest.Nodes}
	for _, e := range eventsOf(run, history.Members) {
		lists = append(lists, e.Nodes)
	}
	for _, node := range nodes {
		if slices.ContainsFunc(lists, func(members []string) bool { return !slices.Contains(members, node) }) {
			return false
		}
	}
	return true
}
