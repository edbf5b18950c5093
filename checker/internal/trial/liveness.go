package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// stormElections is the number of elections during a liveness check that make a storm. Healing the
// quorum explains one or two.
const stormElections = 4

// livenessEvent returns the event that ends the run's liveness check, with the elections that either
// the logs or the probes show. Without a check, its Reason, Detail and Elections are zero.
func livenessEvent(run *history.Run) history.Event {
	check := xslices.Find(run.Events, func(e history.Event) bool { return e.Type == history.Liveness })
	check.Elections = max(check.Elections, termsBegun(run, check))
	return check
}

// termsBegun returns how many new terms the quorum's probes reported during the check, which includes
// elections without a winner. It counts distinct values, because a term may grow by any amount, and
// ignores the terms that a lagging node only caught up with.
func termsBegun(run *history.Run, check history.Event) (most int) {
	if run.Probes == nil {
		return 0
	}
	before, begun := map[string]uint64{}, map[string]map[uint64]bool{} // by group
	for _, s := range run.Probes.Samples {
		if s.Time <= check.Time-check.Took {
			before[s.Group] = max(before[s.Group], s.Term)
		}
	}
	for _, s := range run.Probes.Samples {
		if s.Time > check.Time || s.Term <= before[s.Group] || !slices.Contains(check.Nodes, s.Node) {
			continue
		}
		if begun[s.Group] == nil {
			begun[s.Group] = map[uint64]bool{}
		}
		begun[s.Group][s.Term] = true
		most = max(most, len(begun[s.Group]))
	}
	return most
}

// silence reports whether the quorum was asked for a group of requests in the second half of the check, and served none,
// although the system had before. If another node served one, the whole quorum must have been asked, because some of it may
// not reach the leader. It also returns when the quorum last served one, and its last failure.
func silence(ledger *service.Ledger, group service.Group, check history.Event) (proven bool, since time.Duration, last service.Failure) {
	half, asked := check.Time-check.Took/2, 0
	for _, node := range check.Nodes {
		s := ledger.Status(service.Scope{Node: node, Group: group}, half)
		if s.State == service.Served || s.Declined {
			return false, 0, last
		}
		if s.State == service.NotServed {
			asked++
		}
		if s.Last.From >= last.From {
			last = s.Last
		}
		since = max(since, s.LastServed)
	}
	all := ledger.Status(service.Scope{Group: group}, half)
	return all.ServedBefore && asked > 0 && (all.State != service.Served || asked == len(check.Nodes)), since, last
}

// noProgress returns a violation if the liveness check reached its limit and the history confirms it:
// during the second half of the check, clients sent reads or updates to the quorum and none of them was
// acknowledged.
func noProgress(run *history.Run) []anomaly.Violation {
	check := livenessEvent(run)
	if check.Reason != "" || check.Detail == "" {
		return nil
	}
	healed := check.Time - check.Took
	ledger, since, example := service.LedgerOf(run, check.Time), healed, ""
	var groups []string
	needed := []service.Group{service.Reads, service.Updates}
	if run.Manifest.Drivers == history.DrivenAlone {
		needed = []service.Group{service.Any}
	}
	for _, group := range needed {
		if proven, served, last := silence(ledger, group, check); proven {
			groups, since, example = append(groups, string(group)), max(since, served), cmp.Or(last.Error, example)
		}
	}
	if len(groups) == 0 {
		return nil
	}
	what := strings.Join(groups, " or ")
	text := fmt.Sprintf("A healthy quorum made no progress: from %s on, %s ran and reached each other and their clients, but they acknowledged no %s for %s; %s",
		timespan.InSeconds(healed), plural.And(check.Nodes), what, timespan.InSeconds(check.Time-since), faultsLeft(run, check))
	if check.Elections >= stormElections {
		text += fmt.Sprintf("; there was an election storm, with at least %d elections", check.Elections)
	}
	if example != "" {
		text += "; example error: " + sentence.OneLine(example)
	}
	return []anomaly.Violation{{Anomaly: anomaly.NoProgress, Time: check.Time, Sentence: text + "." + raiseRecovery}}
}

// faultsLeft names the faults that were active throughout the check.
func faultsLeft(run *history.Run, check history.Event) string {
	var left []string
	for _, f := range sentence.FaultsUntil(run.Events, check.Time-check.Took/2) {
		if f.Over() || f.Type != history.Inject {
			continue
		}
		left = append(left, f.Family+" of "+cmp.Or(strings.Join(f.Links, " "), strings.Join(f.Nodes, " ")))
	}
	if len(left) == 0 {
		return "no fault was left in place"
	}
	return "faults left in place: " + strings.Join(left, ", ")
}

// livenessNotes reports a liveness check that showed nothing, and an election storm during one that
// passed.
func livenessNotes(run *history.Run) []string {
	check := livenessEvent(run)
	switch {
	case len(noProgress(run)) > 0:
	case check.Reason != "":
		return []string{fmt.Sprintf("The liveness check was skipped: %s.", sentence.OneLine(check.Reason))}
	case check.Detail != "":
		return []string{fmt.Sprintf("The liveness check was inconclusive: %s by %s, but they got too few requests that they had to grant.", check.Detail, plural.And(check.Nodes))}
	case check.Elections >= stormElections:
		return []string{fmt.Sprintf("Election storm: there were at least %d elections in %s while the quorum of %s was healthy; %s.",
			check.Elections, timespan.InSeconds(check.Took), plural.And(check.Nodes), faultsLeft(run, check))}
	}
	return nil
}
