package trial

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// readBack returns the violations that the harness found when it restarted the cluster, and when it
// read the aged data.
func readBack(run *history.Run) (all []anomaly.Violation) {
	for _, e := range run.Events {
		switch {
		case e.Detail == "" || e.Type != history.Restart && e.Type != history.AgedData || anyDamaged(run):
		case e.Type == history.Restart:
			all = append(all, anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: e.Time, Sentence: fmt.Sprintf(
				"The cluster did not recover when all nodes%s %s and restarted at %s, after the final reads: %s later, %s. If the system needs longer, raise --recovery-timeout.",
				exceptSpared(run), howEnded(e, "were killed"), timespan.InSeconds(e.Time-e.Took), timespan.InSeconds(e.Took), sentence.OneLine(e.Detail))})
		default:
			all = append(all, anomaly.Violation{Anomaly: anomaly.LostCommit, Time: e.Time, Sentence: "Data that was stored while the cluster was aged is gone: " + sentence.OneLine(e.Detail) + "."})
		}
	}
	return all
}

// notReadBack says why the harness could not do either.
func notReadBack(run *history.Run) (caveats counts.NotTested) {
	what := map[history.EventType]string{history.Restart: "the data was not checked after a restart", history.AgedData: "the aged data was not checked"}
	for _, e := range run.Events {
		switch {
		case what[e.Type] == "":
		case e.Reason != "":
			caveats = append(caveats, counts.Untested{Text: what[e.Type] + ", because " + sentence.OneLine(e.Reason)})
		case e.Detail != "" && anyDamaged(run):
			caveats = append(caveats, counts.Untested{Text: what[e.Type] + ", because faults had damaged files"})
		}
	}
	return caveats
}

// howEnded says what happened to the nodes at the final restart, given the words for a kill.
func howEnded(restart history.Event, killed string) string {
	if restart.Mode != "" {
		return "lost power"
	}
	return killed
}

// exceptSpared names the nodes that the final restart spares, if any.
func exceptSpared(run *history.Run) string {
	return topology.Of(run.Manifest).ExceptDependencies(run.Nodes())
}

func anyDamaged(run *history.Run) bool {
	return slices.ContainsFunc(run.Nodes(), func(node string) bool { return damagedBy(run, node, run.PhaseBegins(history.Final)) })
}

// restartNote returns sentences, each with a leading space, if a violation in the final reads followed a restart of the cluster.
func restartNote(run *history.Run, v anomaly.Violation) (note string) {
	if v.Anomaly == anomaly.LogPattern || v.Anomaly == anomaly.AssertionFailed {
		return ""
	}
	for _, e := range eventsOf(run, history.Restart) {
		if e.Reason != "" || !followsInFinalReads(run, v, e) {
			continue
		}
		note += fmt.Sprintf(" All nodes%s had %s and restarted at %s, to check what they had stored.",
			exceptSpared(run), howEnded(e, "been killed"), timespan.InSeconds(e.Time-e.Took))
		if v.Anomaly == anomaly.LostCommit && run.Manifest.LeaderOnly {
			note += " If the update is still in their logs, the new leader serves reads before it has committed those."
		}
	}
	return note
}

// settleWait returns how long the harness waited for late updates before the final reads of a violation, if that was in vain.
func settleWait(run *history.Run, v anomaly.Violation) (waited time.Duration, gaveUp bool) {
	if len(v.Witness) == 0 || !policy.Of(run.Manifest.Claim).MayBeLate() {
		return 0, false
	}
	for _, e := range run.Events {
		if e.Phase == history.Settling && e.Detail != "" && followsInFinalReads(run, v, e) {
			return run.PhaseBegins(history.Final) - e.Time, true
		}
	}
	return 0, false
}

func followsInFinalReads(run *history.Run, v anomaly.Violation, e history.Event) bool {
	return v.At() >= max(run.PhaseBegins(history.Final), e.Time) && v.Anomaly != anomaly.NoRecovery
}
