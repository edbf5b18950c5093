package view

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// A figure is one line of every summary, in text and in HTML.
type figure struct {
	name   string
	period period // empty if it is about the whole run
	value  func(Cleaned) string
}

// A period is a part of a run. Its value follows the name of a figure.
type period string

const (
	beforeFaults period = "before faults"
	duringFaults period = "during faults"
	afterFaults  period = "after faults"
)

var figures = []figure{
	{name: "claims", value: Claim},
	{name: "verdict", value: func(e Cleaned) string { return summary.Judgement(e.Result) }},
	{name: "stale reads", value: func(e Cleaned) string {
		if !CountsStaleReads(e.Result) {
			return Unmeasured
		}
		return atLeast(e.Result, e.Result.StaleReads)
	}},
	{name: "lost commits", value: func(e Cleaned) string {
		if !CountsLostCommits(e.Result) {
			return Unmeasured
		}
		return atLeast(e.Result, e.Result.LostCommits)
	}},
	{name: "staleness p50 / p99 / max", value: timed(staleness(func(s *counts.Staleness) []string {
		return []string{Duration(s.AgeP50), Duration(s.AgeP99), Duration(s.AgeMax)}
	}))},
	{name: "versions behind p50 / p99 / max", value: staleness(func(s *counts.Staleness) []string {
		return []string{Count(s.VersionsP50), Count(s.VersionsP99), Count(s.VersionsMax)}
	})},
	{name: "first violation at", value: timed(func(e Cleaned) string {
		if e.Result.FirstViolation == 0 {
			return Unmeasured
		}
		return Duration(e.Result.FirstViolation)
	})},
	{name: "availability", period: beforeFaults, value: func(e Cleaned) string { return availability(e.Result.Statistics.Before) }},
	{name: "availability", period: duringFaults, value: func(e Cleaned) string { return availability(e.Result.Statistics.During) }},
	{name: "availability", period: afterFaults, value: func(e Cleaned) string { return availability(e.Result.Statistics.After) }},
	{name: "availability, majority side", value: func(e Cleaned) string { return availability(e.Result.Statistics.Majority) }},
	{name: "availability, minority side", value: func(e Cleaned) string { return availability(e.Result.Statistics.Minority) }},
	{name: "anomalies, majority side", value: func(e Cleaned) string { return sideFigure(e.Result, e.Result.Statistics.Majority, e.Result.Majority) }},
	{name: "anomalies, minority side", value: func(e Cleaned) string { return sideFigure(e.Result, e.Result.Statistics.Minority, e.Result.Minority) }},
	{name: "time to new leader", value: func(e Cleaned) string { return leaderChanges(e.Result.Statistics) }},
	{name: "longest outage", value: timed(func(e Cleaned) string {
		if e.Result.Statistics.Outage.What == "" {
			return Unmeasured
		}
		return summary.Outage(e.Result.Statistics)
	})},
	{name: "greatest lag", value: func(e Cleaned) string {
		if e.Result.Statistics.Lag == nil {
			return Unmeasured
		}
		return cmp.Or(summary.Lag(e.Result.Statistics), "below 0.1 s")
	}},
	{name: "recovery time", value: func(e Cleaned) string {
		switch s := e.Result.Statistics; {
		case len(s.Faults) == 0:
			return Unmeasured
		case s.Recovery < 0:
			return "not observed"
		default:
			return Duration(s.Recovery)
		}
	}},
	{name: "time to settle", value: func(e Cleaned) string {
		switch took := e.Result.Statistics.Settling; {
		case took == 0:
			return Unmeasured
		case took < 0:
			return "did not settle"
		default:
			return Duration(took)
		}
	}},
	{name: "latency p50 / p99", period: beforeFaults, value: func(e Cleaned) string { return latency(e.Result.Statistics.Before) }},
	{name: "latency p50 / p99", period: duringFaults, value: func(e Cleaned) string { return latency(e.Result.Statistics.During) }},
	{name: "operations", value: func(e Cleaned) string { return Count(e.Result.Statistics.Operations) }},
	{name: "answered / failed / unknown", value: func(e Cleaned) string {
		s := e.Result.Statistics
		return slashed(s.OK, s.Failed, s.Unknown)
	}},
	{name: "faults injected", value: func(e Cleaned) string {
		if !e.Run.IsTrial() && len(e.Run.Events) == 0 { // nobody knows
			return Unmeasured
		}
		return tally(e.Result.Statistics.Faults)
	}},
	{name: "checked", value: func(e Cleaned) string {
		if modeltable.Of(e.Result.Model).OnlyDrivers {
			return "by the drivers"
		}
		return fmt.Sprintf("%s with %s in %s", judgedKeys(e.Result.Keys, e.Result.Decisions), engines(e.Result), Duration(e.Result.Took))
	}},
	{name: "violations confirmed by", value: func(e Cleaned) string {
		names := xslices.FilterMap(e.Unclean.Result.Violations, func(v anomaly.Violation) (string, bool) {
			if v.ConfirmedBy == string(checker.Search) {
				return "an independent search", true
			}
			return Clean(v.ConfirmedBy, 40), v.ConfirmedBy != ""
		})
		return cmp.Or(strings.Join(xslices.Distinct(names), ", "), Unmeasured)
	}},
}

// leaderChanges is like newLeader, but lists separately the new leaders that acknowledged no update.
func leaderChanges(s statistics.Statistics) string {
	if s.IdleLeaders == 0 {
		return newLeader(s.LeaderChanges)
	}
	left := s.IdleLeaders
	others := slices.DeleteFunc(slices.Clone(s.LeaderChanges), func(change statistics.LeaderChange) bool {
		if change.Took >= 0 || left == 0 {
			return false
		}
		left--
		return true
	})
	idle := "a new leader but no update during " + Counted(s.IdleLeaders, "fault")
	if len(others) == 0 {
		return idle
	}
	return newLeader(others) + ", " + idle
}

// newLeader names all times, or sums them up if they are many.
func newLeader(changes []statistics.LeaderChange) string {
	if len(changes) == 0 {
		return Unmeasured
	}
	times := Seen(changes)
	parts := xslices.Map(times, Duration)
	if n := len(times); n > 8 {
		parts = []string{fmt.Sprintf("%s: median %s, max %s", Counted(n, "change"), Duration(times[n/2]), Duration(times[n-1]))}
	}
	if unseen := len(changes) - len(times); unseen > 0 {
		parts = append(parts, "no new leader after "+Counted(unseen, "fault"))
	}
	return strings.Join(parts, ", ")
}

// CountsStaleReads says whether the checker counts them in the result's model. What
// it does not count is 0 in a result, and unmeasured in a report.
func CountsStaleReads(result checker.Result) bool {
	return modeltable.Of(result.Model).Counted(modeltable.StaleReads)
}

// CountsLostCommits is the same of lost commits: balances, say, do not tell them.
func CountsLostCommits(result checker.Result) bool {
	return modeltable.Of(result.Model).Counted(modeltable.LostCommits)
}

// CountsSides is the same of both on either side of a partition.
func CountsSides(result checker.Result) bool {
	return modeltable.Of(result.Model).Counted(modeltable.BySide)
}

func sideFigure(result checker.Result, side statistics.Service, wrong counts.Sides) string {
	if side.Operations == 0 || !CountsSides(result) {
		return Unmeasured
	}
	return Counted(wrong.StaleReads, "stale read") + ", " + Counted(wrong.LostCommits, "lost commit")
}

// timed figures are not to be had of a history without times.
func timed(figure func(Cleaned) string) func(Cleaned) string {
	return func(e Cleaned) string {
		if e.Run.History.Untimed {
			return Unmeasured
		}
		return figure(e)
	}
}

func staleness(pick func(*counts.Staleness) []string) func(Cleaned) string {
	return func(e Cleaned) string {
		if e.Result.Staleness == nil {
			return Unmeasured
		}
		return strings.Join(pick(e.Result.Staleness), " / ")
	}
}

// Rows is the whole summary of a run: a row a figure, its name first, but none that was not measured.
func Rows(e Cleaned) [][]string {
	var table [][]string
	for _, figure := range figures {
		name := figure.name
		switch {
		case figure.period == "":
		case !isFaultless(e.Run.Manifest):
			name += " " + string(figure.period)
		case figure.period != duringFaults: // Without faults, all periods are the same.
			continue
		}
		table = append(table, []string{name, figure.value(e)})
	}
	table = slices.DeleteFunc(table, func(row []string) bool { return row[1] == Unmeasured })
	table = append(table, countRows(e.Result)...)
	for _, part := range e.Result.Parts[:min(len(e.Result.Parts), MaxParts)] {
		table = append(table, []string{"check: " + part.Name, withReason(string(part.Verdict), part.Reason)})
	}
	if e.Result.Probes != "" {
		table = append(table, []string{"probe", e.Result.Probes})
	}
	return append(table, promiseRows(e)...)
}

// Claim is what the system promises: "CP, linearizable". A history alone tells
// no side of CAP.
func Claim(e Cleaned) string {
	clauses := claimClauses(e)
	parts := xslices.Map(clauses, clause.String)
	if len(clauses) > 0 && clauses[0].verb == claimsVerb { // The name of the figure already says that.
		parts[0] = clauses[0].object
	}
	promise := cmp.Or(strings.Join(parts, ", "), defaultPromise(e.Result))
	if side := e.Run.Manifest.Claim.CAP; side != "" {
		return side + ", " + promise
	}
	return promise
}

// ClaimParts returns what a claim promises, and the anomalies that it allows by name.
func ClaimParts(e Cleaned) (promises, allows []string) {
	claim := Admission(e)
	if claim.Linearizable() {
		promises = []string{defaultPromise(e.Result)}
	}
	forbidden := xslices.Map(claim.Forbid, func(name string) string { return "no " + name })
	return xslices.Distinct(slices.Concat(promises, e.Result.Judged(claim.Guarantees), forbidden)), slices.Concat(claim.Expect, claim.Allow)
}

// defaultPromise is what an empty claim means.
func defaultPromise(result checker.Result) string {
	if result.Transactions != nil {
		return history.StrictSerializable
	}
	return cmp.Or(modelPromise(result), "linearizable")
}

// modelPromise is what the result's model checks instead of linearizability, or "".
func modelPromise(result checker.Result) string {
	if modeltable.Of(result.Model).OnlyDrivers {
		return "that the drivers' own checks pass"
	}
	model, _ := checker.Named(result.Model)
	return model.Promise()
}

// countable are the names of anomalies that have a plural.
var countable = regexp.MustCompile(` (read|commit|swap|count|id)$`)

// Admission is the target's claim without anomalies that the trial's model cannot
// show, such as what becomes of locks in a trial of registers.
func Admission(e Cleaned) history.Claim {
	claim := e.Run.Manifest.Claim
	claim.Expect = slices.DeleteFunc(slices.Clone(claim.Expect), func(name string) bool {
		model := anomaly.Name(name).Of()
		return model != "" && model != e.Result.Model || slices.Contains(claim.Forbid, name)
	})
	return claim
}

// mostExpected anomalies are named; the manifest has all.
const mostExpected = 4

func expected(e Cleaned) string {
	anomalies := xslices.Map(Admission(e).Expect, func(name string) string { return countable.ReplaceAllString(name, "${0}s") })
	if n := len(anomalies) - mostExpected; n > 1 {
		anomalies = append(anomalies[:mostExpected], fmt.Sprintf("%d more", n))
	}
	return strings.Join(anomalies, ", ")
}

// VerdictLine is the judgement in one line, with its reasons.
func VerdictLine(e Cleaned) string {
	line := e.Name() + ": " + summary.Judgement(e.Result)
	if missing := e.Unclean.Result.NotRecurred(e.Run.Manifest); missing != "" {
		line = e.Name() + ": " + Clean(missing, 300) + "; the replay itself is " + summary.Judgement(e.Result)
	}
	promises := xslices.Map(claimClauses(e), clause.String)
	if len(Admission(e).Expect) > 0 && e.Result.Verdict == checker.Valid {
		promises[0] += ", and showed none"
	}
	if e.Result.Transactions != nil && e.Result.Verdict == checker.Invalid && len(e.Result.Transactions.Refuted) > 0 {
		promises = slices.Insert(promises, 0, "not "+history.StrictSerializable)
	}
	switch {
	case e.Result.AsClaimed != checker.AsClaimed && e.Result.AsClaimed != checker.NotAsClaimed:
	case len(promises) > 0:
		line += " (" + strings.Join(promises, ", ") + ")"
	case e.Result.Transactions != nil: // the transactions are not what is wrong
	case e.Result.Verdict == checker.Invalid:
		line += " (claims " + cmp.Or(modelPromise(e.Result), "linearizability") + ")"
	}
	return withReason(line, Clean(e.Unclean.Result.Why(), 900))
}

// atLeast marks a count as a lower bound where keys were left undecided. Else it
// shows both bounds where they differ: "7–9".
func atLeast(result checker.Result, n counts.Bounds) string {
	switch {
	case result.Verdict == checker.Unknown || result.KeysUnknown > 0:
		return "≥ " + Count(n.Certain)
	case result.Verdict == checker.Valid && result.Counter == nil: // Earlier releases stored an upper bound.
	case n.Certain == 0 && n.Possible > 0:
		return "none certain, at most " + Count(n.Possible)
	case n.Certain < n.Possible:
		return Count(n.Certain) + "–" + Count(n.Possible)
	}
	return Count(n.Certain)
}

// tally is "kill 3, partition 4", ordered by name.
func tally(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if len(parts) == 8 {
			parts = append(parts, "…")
			break
		}
		if counts[name] > 0 {
			parts = append(parts, name+" "+Count(counts[name]))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "none")
}

const (
	notePrefix       = "Note: "
	faultErrorPrefix = "Fault error: "
)

// Notes are what a reader must know before believing the figures.
func Notes(e Cleaned) []string {
	var notes []string
	if e.Run.Manifest.Virtual {
		notes = append(notes, "Times are virtual: in a simulation, only waiting advances the clock.")
	}
	if timing := e.Run.Timing(); timing != "" {
		notes = append(notes, "Timing: "+timing)
	}
	for _, event := range e.Run.Events {
		if event.Type == history.Stop {
			notes = append(notes, fmt.Sprintf("Stopped at %s: %s", Duration(event.Time), event.Reason))
		}
	}
	if e.Result.KeysUnknown > 0 {
		notes = append(notes, fmt.Sprintf("%s of %s could not be checked completely.", Count(e.Result.KeysUnknown), Counted(e.Result.Keys, "key")))
	}
	if e.Result.Client != "" {
		notes = append(notes, notePrefix+e.Result.Client)
	}
	if len(e.Result.NotTested) > 0 {
		notes = append(notes, "Not tested: "+e.Result.NotTested.String()+".")
	}
	s := e.Result.Statistics
	return slices.Concat(notes,
		Lines(e.Result.Notes, maxNotes, "… and %s.", "more note", func(note string) string { return notePrefix + note }),
		Lines(s.Troubles, maxNotes, "… and %s.", "more fault error", func(trouble string) string { return faultErrorPrefix + trouble }),
		Lines(slices.Sorted(maps.Keys(s.Skipped)), maxReasons, "… and more faults were skipped for %s.", "other reason", func(reason string) string {
			return fmt.Sprintf("%s skipped: %s", Counted(s.Skipped[reason], "fault"), reason)
		}))
}

// Decisions says which engine decided how many keys, and why that one.
func Decisions(result checker.Result) string {
	const limit = 3 // two lines of a terminal
	var parts []string
	for i, decision := range result.Decisions {
		parts = append(parts, fmt.Sprintf("%s with %s (%s)", judgedKeys(len(decision.Keys), result.Decisions[i:i+1]), decision.Engine, decision.Why))
	}
	if modeltable.Of(result.Model).OnlyDrivers {
		return "Only the drivers' own checks were applied."
	} else if len(parts) == 0 {
		return "No keys were checked."
	}
	return "Checked " + strings.Join(plural.Abridge(parts, limit), ", ") + "."
}

// judgedKeys counts keys that were judged each by itself. Transactions, and other models
// that take all keys together, have one key without a name.
func judgedKeys(keys int, decisions []checker.Decision) string {
	if len(decisions) == 1 && slices.Equal(decisions[0].Keys, []string{""}) {
		return "the whole history"
	}
	return Counted(keys, "key")
}

// engines names those that decided a key.
func engines(result checker.Result) string {
	names := xslices.Map(result.Decisions, func(d checker.Decision) string { return string(d.Engine) })
	return strings.Join(xslices.Distinct(names), ", ")
}

// Seen are the times of the leader changes that were seen, in order.
func Seen(changes []statistics.LeaderChange) (times []time.Duration) {
	times = xslices.FilterMap(changes, func(change statistics.LeaderChange) (time.Duration, bool) { return change.Took, change.Took >= 0 })
	slices.Sort(times)
	return times
}
