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
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/corrupt"
)

// stormElections is the number of elections during a liveness check that make a storm. Healing the
// quorum explains one or two.
const stormElections = 4

// livenessEvent returns the event that ends the run's liveness check, with the elections that either
// the logs or the probes show.
func livenessEvent(run *history.Run) (history.Event, bool) {
	i := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Type == history.Liveness })
	if i < 0 {
		return history.Event{}, false
	}
	check := run.Events[i]
	check.Elections = max(check.Elections, termsBegun(run, check))
	return check, true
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

// A silence describes the operations of one kind that were sent to the quorum.
type silence struct {
	tally               // of the second half of the check
	since time.Duration // the last acknowledgement, or the beginning of the check
	asked []string      // the nodes that got such an operation in the second half
	// elsewhere reports whether a node outside the quorum acknowledged one in the second half.
	elsewhere bool
}

func (s *silence) add(o *history.Operation, check history.Event, acknowledged bool) {
	half := check.Time - check.Took/2
	if !slices.Contains(check.Nodes, o.Node) {
		s.elsewhere = s.elsewhere || acknowledged && o.Invoke >= half
		if acknowledged && o.Invoke < half {
			s.before++
		}
		return
	}
	s.tally.add(o, half, acknowledged)
	if acknowledged {
		s.since = max(s.since, o.Complete)
	}
	if o.Invoke >= half && !slices.Contains(s.asked, o.Node) {
		s.asked = append(s.asked, o.Node)
	}
}

// proven reports whether the quorum was asked and did not serve. If the system served through
// another node, every node of the quorum must have been asked: some may not reach the leader.
func (s *silence) proven(quorum []string) bool {
	return s.none() && s.tried > 0 && (!s.elsewhere || len(s.asked) == len(quorum))
}

// noProgress returns a violation if the liveness check reached its limit and the history confirms it:
// during the second half of the check, clients sent reads or updates to the quorum and none of them was
// acknowledged.
func noProgress(run *history.Run) []anomaly.Violation {
	check, found := livenessEvent(run)
	if !found || check.Reason != "" || check.Detail == "" {
		return nil
	}
	healed := check.Time - check.Took
	reads, updates := silence{since: healed}, silence{since: healed}
	for o := range run.History.Each() {
		if o.Invoke >= check.Time {
			continue
		}
		kind, inTime := run.Manifest.Kinds.OfOperation(o), o.Complete <= check.Time
		if kind.Reads {
			reads.add(o, check, inTime && (o.Outcome == history.OK || corrupt.Marked(o)))
		}
		if kind.Updates {
			updates.add(o, check, inTime && (corrupt.Marked(o) || kind.Changed(o) || kind.Granted(o) || o.Answered() && !kind.Compares))
		}
	}
	what, since, example := "read or update", max(reads.since, updates.since), cmp.Or(updates.example, reads.example)
	switch noReads, noUpdates := reads.proven(check.Nodes), updates.proven(check.Nodes); {
	case noReads && noUpdates:
	case noReads:
		what, since, example = "read", reads.since, reads.example
	case noUpdates:
		what, since, example = "update", updates.since, updates.example
	default:
		return nil
	}
	text := fmt.Sprintf("A healthy quorum made no progress: from %s on, %s ran and reached each other and their clients, but they acknowledged no %s for %s; %s",
		sentence.Seconds(healed), plural.And(check.Nodes), what, sentence.Seconds(check.Time-since), faultsLeft(run, check))
	if check.Elections >= stormElections {
		text += fmt.Sprintf("; there was an election storm, with at least %d elections", check.Elections)
	}
	if example != "" {
		text += "; example error: " + sentence.OneLine(example)
	}
	return []anomaly.Violation{{Anomaly: anomaly.NoProgress, Time: check.Time, Sentence: text + ". If the system needs longer, raise --recovery-timeout."}}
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

// livenessWarnings reports a liveness check that showed nothing, and an election storm during one that
// passed.
func livenessWarnings(run *history.Run) []string {
	check, found := livenessEvent(run)
	switch {
	case !found || len(noProgress(run)) > 0:
	case check.Reason != "":
		return []string{fmt.Sprintf("The liveness check was skipped: %s.", sentence.OneLine(check.Reason))}
	case check.Detail != "":
		return []string{fmt.Sprintf("The liveness check was inconclusive: %s by %s, but they got too few requests that they had to grant.", check.Detail, plural.And(check.Nodes))}
	case check.Elections >= stormElections:
		return []string{fmt.Sprintf("Election storm: there were at least %d elections in %s while the quorum of %s was healthy; %s.",
			check.Elections, sentence.Seconds(check.Took), plural.And(check.Nodes), faultsLeft(run, check))}
	}
	return nil
}
