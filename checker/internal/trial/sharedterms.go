package trial

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/leadership"
	"github.com/rashomon-io/rashomon/internal/record/rowof"
	"github.com/rashomon-io/rashomon/internal/record/topology"
)

// CheckSharedTerms checks the terms for which several nodes have logged their election. There is at most one warning.
func CheckSharedTerms(run *history.Run) (violations []anomaly.Violation, warnings []string) {
	const advice = " If those are elections of different shards, capture the shard in the pattern for elections, as in (?P<shard>\\w+)."
	for _, e := range eventsOf(run, leadership.SharedTermEvent) {
		if len(e.Nodes) < 2 {
			continue
		}
		text := fmt.Sprintf("%s each logged that they were elected leader for %s.", plural.And(xslices.Distinct(e.Nodes)), e.Detail)
		switch doubt := cmp.Or(e.Reason, doubtOfSharedTerm(run, e.Nodes)); {
		case doubt == "" && len(violations) < maxProbeViolations:
			violations = append(violations, anomaly.Violation{Anomaly: anomaly.ElectionSafety, Time: e.Time, Sentence: text + advice})
		case doubt != "" && warnings == nil:
			warnings = []string{text + " That does not fail the run, because " + doubt + "."}
		}
	}
	return violations, warnings
}

// doubtOfSharedTerm returns why a correct system may have logged one term for these winners, or "".
func doubtOfSharedTerm(run *history.Run, winners []string) string {
	roles := topology.Of(run.Manifest)
	ofOtherRole := func(node string) bool { return roles.Roles[node] != roles.Roles[winners[0]] }
	byMany := func(e history.Event) bool { return len(e.Nodes) > 2 }
	switch {
	case slices.ContainsFunc(eventsOf(run, leadership.SharedTermEvent), byMany):
		return "more than two lines name one term, so the pattern for elections may also match followers, or several shards"
	case run.Probes == nil || !run.Probes.DurableTerm:
		return "the target has no probe with durable_term, so a node may forget its term"
	case slices.ContainsFunc(winners, ofOtherRole):
		return "their roles may hold separate elections"
	case lostSyncedData(run, winners[0]):
		return "a fault damaged, wiped or rolled back a disk, so a node may have forgotten its vote"
	case !alwaysMembers(run, winners):
		return "one of them joined or left the cluster, and may have led one of its own"
	}
	return ""
}

// lostSyncedData reports whether a fault took synced data from any node of this one's group. A voter that forgets its
// vote can elect a second leader. The lines have no times, so a fault at any time counts.
func lostSyncedData(run *history.Run, node string) bool {
	roles := topology.Of(run.Manifest)
	inGroup := func(victim string) bool { return roles.Together(node, victim) }
	return slices.ContainsFunc(run.Events, func(e history.Event) bool {
		tried := e.Type == history.Inject || e.Type == history.Trouble // A fault that failed may have begun.
		return tried && rowof.Family(e.Of()).LosesSyncedData() && slices.ContainsFunc(e.Nodes, inGroup)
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
