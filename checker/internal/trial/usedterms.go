package trial

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// checkUsedTerms checks that a restart has not taken a node below a term in which it led or acknowledged an update. A
// probe with DurableTerm promises that of every term, which checkTerms has checked.
func (c *probeCheck) checkUsedTerms() {
	if !c.run.Manifest.Defaults.Has(defaults.OneLeaderPerTerm) || c.run.Probes.DurableTerm {
		return
	}
	type replica struct{ node, group string }
	earlier := map[replica][]history.Sample{}
	reported := map[replica]bool{}
	for _, s := range c.samples {
		key := replica{s.Node, s.Group}
		hasTerm := s.Term > 0 || s.HasTerm
		if !hasTerm || reported[key] {
			continue
		}
		if used, how := c.usedTermAbove(s, earlier[key]); how != "" {
			reported[key] = true
			c.report(anomaly.TermWentBack, s.Time, "%s reported term %d at %s and %s, but term %d after a restart, at %s.%s",
				s.Node, used.Term, timespan.InSeconds(used.Time), how, s.Term, timespan.InSeconds(s.Time), termAdvice(c.run, anomaly.TermWentBack, true))
		}
		earlier[key] = append(earlier[key], s)
	}
}

// usedTermAbove returns a sample of the node's previous process with a higher term than the given one, and what the node did
// in that term. The latter is "" if there is none, or if something explains the lower term.
func (c *probeCheck) usedTermAbove(s history.Sample, earlier []history.Sample) (used history.Sample, how string) {
	if len(earlier) == 0 {
		return used, ""
	}
	last := earlier[len(earlier)-1]
	if last.Incarnation == s.Incarnation || last.Term <= s.Term || isReplaying(last, s) {
		return used, ""
	}
	for _, before := range slices.Backward(earlier) {
		if before.Term <= s.Term || c.mayHaveForgotten(before, s) {
			break
		}
		used = before
		if used.Leader {
			return used, "led it"
		}
	}
	if used.Term > 0 && c.acknowledgedUpdate(s.Node, used.Time, c.endOfProcess(last, s.Time)) {
		return used, "then acknowledged an update"
	}
	return used, ""
}

// isReplaying reports whether a restarted node may have a lower term only because it reports that of its last applied entry, as
// etcd does.
func isReplaying(before, after history.Sample) bool {
	return after.Applied < before.Applied && (after.Applied > 0 || after.Term == 0)
}

// mayHaveForgotten reports whether the restart between two samples of a node may have taken its term.
func (c *probeCheck) mayHaveForgotten(before, after history.Sample) bool {
	return c.run.Manifest.VolatileTerm || damagedBy(c.run, after.Node, after.Time) || wipedBetween(c.run, after.Node, before.Time, after.Time)
}

// endOfProcess returns until when the process of a sample certainly ran, given that another one did at a later time.
func (c *probeCheck) endOfProcess(s history.Sample, later time.Duration) time.Duration {
	for _, f := range incident.Until(c.run.Events, later) {
		restarts := f.Type == history.Crash || marks.RowOf(f.Of()).Restarts()
		if restarts && f.Time >= s.Time && slices.Contains(f.Nodes, s.Node) {
			return f.Begin
		}
	}
	for _, e := range eventsOf(c.run, history.Restart) {
		if began := e.Time - e.Took; began >= s.Time && began <= later {
			return began
		}
	}
	return s.Time
}

// acknowledgedUpdate reports whether a node did so between two times.
func (c *probeCheck) acknowledgedUpdate(node string, from, to time.Duration) bool {
	for o := range c.run.History.Each() {
		between := o.Invoke >= from && o.Complete <= to
		if o.Server() != node || !between {
			continue
		}
		if o.Outcome == history.OK && c.run.Manifest.Kinds.OfOperation(o).Changed(o) {
			return true
		}
	}
	return false
}
