package shrink

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// maxWitnesses limits the violations whose witnesses are tried as a first candidate.
	maxWitnesses = 6
	// safeMargin is how far from the start and end of every fault an operation must be to stay on
	// the same side of it in a replay.
	safeMargin = 200 * time.Millisecond
	// idleLimit is the longest pause after the only fault of a first candidate.
	idleLimit = time.Second
)

// begin finds a first candidate that violates.
func (s *search) begin(run *history.Run, violations []anomaly.Violation) bool {
	candidates := firstCandidates(run, violations)
	if s.violationOf != nil && len(violations) > 0 {
		candidates = append(focused(run, violations[0], s.moments), candidates...)
	}
	if s.Enough > 1 {
		short := shortCandidates(run, violations)
		if len(short) == 0 {
			return s.beginByChance(candidates)
		}
		// The whole run is still among the first three, so that few attempts give some result.
		if !s.beginByChance(slices.Concat(short[:1], candidates[1:], candidates[:1])) {
			return false
		}
		for _, candidate := range slices.Concat(short[1:], candidates[:1]) {
			if best := extentOf(s.best); extentOf(candidate).faults <= best.faults && len(candidate.History.Operations) < best.operations {
				s.takeOne(candidate)
			}
		}
		return true
	}
	s.effort = effort{variants: s.Seeds * s.Seeds}
	for s.take(len(candidates), func(i int) *history.Run { return candidates[i] }) < 0 {
		if !s.persistent || s.ctx.Err() != nil {
			return false
		}
		s.nextVariants(s.effort.variants)
	}
	s.variant = 0
	return true
}

// beginByChance is begin for trials that do not repeat, and may be slow. Each candidate gets one try
// before any gets a second. The first that violates is accepted at once, and is replaced only by
// one that violates often enough. If none does, a single violation is enough from then on.
func (s *search) beginByChance(candidates []*history.Run) bool {
	for round := 0; s.best == nil && (round < s.Tries || s.persistent); round++ {
		for _, candidate := range candidates {
			if s.ctx.Err() != nil {
				return s.best != nil
			}
			if !s.Violates(s.ctx, candidate) {
				continue
			}
			if s.best == nil {
				s.accept(candidate)
			}
			if s.often(candidate, 1) {
				if s.best != candidate {
					s.accept(candidate)
				}
				return true
			}
		}
	}
	s.Enough = 1
	return s.best != nil
}

// firstCandidates returns the candidates to start from, in the order in which to try them: the most
// promising witness with all earlier faults, the run up to that violation, the whole run, and the
// other witnesses.
func firstCandidates(run *history.Run, violations []anomaly.Violation) []*history.Run {
	if len(violations) == 0 {
		return []*history.Run{run}
	}
	violations = byMargin(run, violations)
	witnesses := xslices.Map(violations[:min(len(violations), maxWitnesses)], func(v anomaly.Violation) *history.Run {
		return until(v.At(), withOperations(run, witness(run, v)))
	})
	whole := []*history.Run{until(violations[0].At(), run), run}
	if slices.ContainsFunc(run.Events, waitsForLogLine) {
		whole = append(whole, withoutTriggers(run))
	}
	return slices.Insert(witnesses, 1, whole...)
}

// byMargin returns the violations in the order of how likely a replay is to repeat them.
func byMargin(run *history.Run, violations []anomaly.Violation) []anomaly.Violation {
	return slices.SortedStableFunc(slices.Values(violations), func(a, b anomaly.Violation) int { return cmp.Compare(margin(run, b), margin(run, a)) })
}

// shortCandidates returns candidates that take a fraction of the run's time, for a search that can
// afford few attempts. They have the most promising witness, with the first fault that can have
// affected it, and then with all such faults. There are none if they would leave out no fault.
func shortCandidates(run *history.Run, violations []anomaly.Violation) (candidates []*history.Run) {
	if len(violations) == 0 {
		return nil
	}
	v := byMargin(run, violations)[0]
	run = until(v.At(), withOperations(run, witness(run, v)))
	all, from := faults(run), history.Never
	if len(all) < 2 {
		return nil
	}
	if operations := run.History.Operations; len(operations) > 0 {
		from = operations[0].Invoke
	}
	relevant := slices.DeleteFunc(slices.Clone(all), func(number int) bool { return healing(run, number) < from })
	if len(relevant) == 0 {
		relevant = all[len(all)-1:]
	}
	if len(relevant) > 1 {
		candidates = append(candidates, hastened(withFaults(run, relevant[:1]), idleLimit))
	}
	if len(relevant) < len(all) {
		candidates = append(candidates, hastened(withFaults(run, relevant), history.Never))
	}
	return candidates
}

// healing returns when a fault is healed, or history.Never.
func healing(run *history.Run, number int) time.Duration {
	for _, e := range run.Events {
		if e.Type == history.Heal && e.Fault == number {
			return e.Time
		}
	}
	return history.Never
}

// hastened removes most of the time before the first operation or fault, and shortens each pause
// after the last fault to the limit. The run must have a fault.
func hastened(run *history.Run, limit time.Duration) *history.Run {
	numbers := faults(run)
	first, last := injection(run, numbers[0]).Time, healing(run, numbers[len(numbers)-1])
	if operations := run.History.Operations; len(operations) > 0 {
		first = min(first, operations[0].Invoke)
	}
	kept := pauses(run)
	for i, p := range kept {
		switch {
		case p.begin < first:
			kept[i].length = min(p.length, grace)
		case p.begin >= last:
			kept[i].length = min(p.length, limit)
		}
	}
	return squeezed(run, kept)
}

// withoutTriggers makes faults start at their recorded times instead of waiting for log lines.
func withoutTriggers(run *history.Run) *history.Run {
	changed := *run
	changed.Events = slices.Clone(run.Events)
	for i, e := range changed.Events {
		if waitsForLogLine(e) {
			changed.Events[i].Moment = nil
		}
	}
	return &changed
}

func waitsForLogLine(e history.Event) bool { return e.Moment != nil && e.Moment.Site == "" }

// margin returns the least distance between an operation of the witness and the start or end of a
// fault, up to safeMargin.
func margin(run *history.Run, v anomaly.Violation) time.Duration {
	least := safeMargin
	for _, e := range run.Events {
		if e.Fault == 0 {
			continue
		}
		for _, o := range v.Witness {
			least = min(least, (o.Invoke - e.Time).Abs())
		}
	}
	return least
}
