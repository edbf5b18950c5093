package trial

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxProbeViolations bounds the violations of each anomaly that the probes report.
const maxProbeViolations = 3

// ProbeFindings are the result of checking what the nodes reported about themselves.
type ProbeFindings struct {
	Violations []anomaly.Violation
	// Gaps prevent a valid verdict; Notes do not.
	Gaps, Notes []string
	// Summary says what was compared. It is empty if the target has no probe.
	Summary string
}

type probeCheck struct {
	ProbeFindings
	run      *history.Run
	samples  []history.Sample // that can be assigned to a group
	reported map[anomaly.Name]int
}

// CheckProbes checks the samples of a run and whether its replicas caught up. The run's Probes
// must not be nil.
func CheckProbes(run *history.Run) ProbeFindings {
	c := &probeCheck{run: run, samples: grouped(run.Probes.Samples), reported: map[anomaly.Name]int{}}
	compared := c.checkHashes()
	c.checkTerms()
	c.checkUsedTerms()
	terms := c.checkLeaders()
	caughtUp := c.checkCatchUp()
	c.checkMemberViews()
	if !run.Probes.Probed {
		return c.ProbeFindings
	}
	samples := run.Probes.Samples
	c.Summary = fmt.Sprintf("samples: %d, hashes compared: %d, terms with a known leader: %d, %s", len(samples), compared, terms, caughtUp)
	informative := slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Term > 0 || s.Applied > 0 || s.Hash != "" })
	if !informative && len(c.Gaps) == 0 {
		c.Gaps = append(c.Gaps, "The probe never reported a term, an applied index or a hash.")
	}
	if compared == 0 && slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Applied > 0 && s.Hash != "" }) {
		c.Notes = append(c.Notes, "No two probe samples had the same applied index, so no state hashes were compared.")
	}
	c.checkIndexes()
	return c.ProbeFindings
}

// grouped leaves out the samples without a group of nodes that otherwise name one.
func grouped(samples []history.Sample) []history.Sample {
	namesGroup := map[string]bool{}
	for _, s := range samples {
		namesGroup[s.Node] = namesGroup[s.Node] || s.Group != ""
	}
	return xslices.Filter(samples, func(s history.Sample) bool { return s.Group != "" || !namesGroup[s.Node] })
}

func (c *probeCheck) report(name anomaly.Name, at time.Duration, format string, arguments ...any) {
	c.reported[name]++
	if c.reported[name] <= maxProbeViolations {
		c.Violations = append(c.Violations, anomaly.Violation{Anomaly: name, Time: at, Sentence: fmt.Sprintf(format, arguments...)})
	}
}

// A groupNumber is an index or a term of one group.
type groupNumber struct {
	group  string
	number uint64
}

// checkHashes returns how many samples it compared with an earlier one.
func (c *probeCheck) checkHashes() (compared int) {
	first := map[groupNumber]history.Sample{}
	differing := map[[2]string]bool{}
	for _, s := range c.samples {
		if s.Applied == 0 || s.Hash == "" {
			continue
		}
		key := groupNumber{s.Group, s.Applied}
		earlier, seen := first[key]
		if !seen {
			first[key] = s
			continue
		}
		compared++
		if pair := [2]string{min(earlier.Node, s.Node), max(earlier.Node, s.Node)}; earlier.Hash != s.Hash && !differing[pair] {
			differing[pair] = true
			c.report(anomaly.StateDivergence, s.Time, "At applied index %d, %s reported the state hash %q at %s, but %s reported %q at %s.",
				s.Applied, earlier.Node, earlier.Hash, timespan.InSeconds(earlier.Time), s.Node, s.Hash, timespan.InSeconds(s.Time))
		}
	}
	return compared
}

// checkTerms compares each term with the last one that its node has reported.
func (c *probeCheck) checkTerms() {
	last, optional := map[[2]string]history.Sample{}, leavesOutTerms(c.samples)
	for _, s := range c.samples {
		key := [2]string{s.Node, s.Group}
		before := last[key]
		restarted := s.Incarnation != before.Incarnation
		// A node that has lost its term in a restart reports 0, so that counts unless the probe is known to leave terms out.
		unmarkedZero := s.Term == 0 && !s.HasTerm
		if unmarkedZero && (optional || !restarted) {
			continue
		}
		last[key] = s
		if s.Term >= before.Term {
			continue
		}
		when, advice := "later", ""
		if restarted {
			if !c.run.Probes.DurableTerm || c.mayHaveForgotten(before, s) {
				continue
			}
			when = "after a restart"
		}
		if unmarkedZero {
			advice = " If the probe only left the term out, have it set NodeState.HasTerm whenever it has one."
		}
		c.report(anomaly.TermWentBack, s.Time, "%s reported term %d at %s, but term %d %s, at %s.%s",
			s.Node, before.Term, timespan.InSeconds(before.Time), s.Term, when, timespan.InSeconds(s.Time), advice)
	}
}

// leavesOutTerms reports whether the probe marks the terms that it has, or has given none for a process that had had one.
func leavesOutTerms(samples []history.Sample) bool {
	type process struct {
		node        string
		incarnation int
	}
	hadTerm := map[process]bool{}
	for _, s := range samples {
		p := process{s.Node, s.Incarnation}
		if s.HasTerm || s.Term == 0 && hadTerm[p] {
			return true
		}
		hadTerm[p] = s.Term > 0
	}
	return false
}

// checkCatchUp returns the outcome in a few words.
func (c *probeCheck) checkCatchUp() string {
	outcome := c.run.Probes.CatchUp
	if outcome == nil {
		return "catch-up not checked"
	}
	// Followers cannot catch up without a leader, and other checks report a cluster that has none.
	e, unserved := lastUnserved(c.run, "")
	unavailable := unserved && e.Detail != "" || len(outcome.Down) > 0 && 2*len(outcome.Down) >= len(c.run.Members(history.Never))
	for _, lag := range outcome.Behind {
		switch {
		case damagedBy(c.run, lag.Node, outcome.Time):
		case lag.Error != "":
			c.Gaps = append(c.Gaps, fmt.Sprintf("The probe of %s failed at the end of the trial: %s.", lag.Node, strings.TrimSuffix(sentence.OneLine(lag.Error), ".")))
		case unavailable:
		case !lag.TimedOut:
			c.Gaps = append(c.Gaps, fmt.Sprintf("The trial ended before %s had caught up: %s.", lag.Node, describeLag(lag, outcome.FromLog)))
		default:
			c.report(anomaly.NoCatchUp, outcome.Time, "%s did not catch up after all faults were healed: %s, and it made no progress for %s. If the system needs longer, raise --recovery-timeout.",
				lag.Node, describeLag(lag, outcome.FromLog), timespan.InSeconds(lag.Stalled))
		}
	}
	return fmt.Sprintf("members not caught up: %d", len(outcome.Behind)+len(outcome.Down))
}

func (c *probeCheck) checkMemberViews() {
	outcome := c.run.Probes.MemberViews
	if outcome == nil {
		return
	}
	var lists []string
	nodes := map[string][]string{} // by list
	for _, view := range outcome.Views {
		if damagedBy(c.run, view.Node, outcome.Time) {
			continue
		}
		list := "[" + strings.Join(view.Members, " ") + "]"
		if nodes[list] == nil {
			lists = append(lists, list)
		}
		nodes[list] = append(nodes[list], view.Node)
	}
	if len(lists) < 2 {
		return
	}
	for i, list := range lists {
		lists[i] = list + " according to " + strings.Join(nodes[list], " ")
	}
	c.report(anomaly.MembersDiffer, outcome.Time, "After all faults were healed and the replicas had caught up, they disagreed about the members for %s: %s. If the system needs longer, raise --recovery-timeout.",
		timespan.InSeconds(outcome.Waited), strings.Join(lists, ", but "))
}

func describeLag(lag history.Lag, fromLog bool) string {
	switch {
	case lag.Goal == 0:
		return "its state hash differs from that of " + lag.Ahead
	case fromLog:
		return fmt.Sprintf("its log ends at index %d, but %s had committed index %d", lag.Index, lag.Ahead, lag.Goal)
	}
	return fmt.Sprintf("it has applied index %d, but %s had applied index %d", lag.Index, lag.Ahead, lag.Goal)
}

// damagedBy reports whether a fault had permanently changed the node's files by that time.
func damagedBy(run *history.Run, node string, at time.Duration) bool {
	return slices.ContainsFunc(sentence.FaultsUntil(run.Events, at), func(f incident.Incident) bool {
		return stays(f) && slices.Contains(f.Nodes, node)
	})
}

// wipedBetween reports whether the node was down for a wipe at some time in the period.
func wipedBetween(run *history.Run, node string, from, to time.Duration) bool {
	return slices.ContainsFunc(sentence.FaultsUntil(run.Events, to), func(f incident.Incident) bool {
		return marks.RowOf(f.Of()).Empties && slices.Contains(f.Nodes, node) && f.End > from
	})
}
