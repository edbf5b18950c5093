package mix

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// simulatedAbsences outlast what systems keep for a node that is away, such as hints and tombstones.
var simulatedAbsences = []option[time.Duration]{
	{value: 150 * time.Second, weight: 4},
	{value: 40 * time.Second, weight: 3},
	{value: longestSimulatedAbsence, weight: 1},
}

const longestSimulatedAbsence = 7 * time.Minute

// withAbsence adds longAbsence to the patterns. Where replicas merge their data, it is the first of them, because
// episodes have conflicts and interrupted repairs too, but no such absence.
func (s *schedule) withAbsence(options []option[pattern]) []option[pattern] {
	weight := 4
	if s.leaderless {
		weight = 18
	}
	if s.untimed { // whose other patterns have lower weights too
		weight /= 4
	}
	absence := pattern{"long absence", outages, (*schedule).longAbsence}
	return append(slices.Clip(options), option[pattern]{value: absence, weight: weight})
}

// longAbsence keeps one node away for the whole phase, while the others delete what it has stored. A reset
// discards what was sent to it, and lets it reconnect at once. In a partition, both sides delete.
func (s *schedule) longAbsence() {
	preferred := s.oneOf(kill("one"), partition("one").in(reset), partition("one").in(reset))
	fallback := s.oneOf(powerLoss("one"), pause("one"))
	f := cmp.Or(preferred, fallback)
	if f.isNone() {
		return
	}
	s.words.add(f.lasting())
	s.prefer = preference{absence: true, fewestNodes: true, noAdditions: true}
}

// longestAbsence leaves a third of the tombstone lifetime for the repair.
func (m *Mix) longestAbsence() time.Duration {
	longest := longestDuration
	if m.virtual {
		longest = longestSimulatedAbsence
	}
	if lifetime := m.target.TombstoneLifetime; lifetime > 0 {
		return min(longest, rounded(lifetime/3*2))
	}
	return longest
}

// planAbsence completes the plan of a longAbsence. The rate is low, so that it costs little more than idle nodes do.
func (m *Mix) planAbsence(d *draw, p plan, fixed spec.Trial) plan {
	const (
		usualOperations     = 700
		mostOperations      = 6000 // which shortens the absence if the user has set a high rate
		warmupOperations    = 250  // so that the node has something to delete
		recoveryOperations  = 30
		leastRate, mostRate = 3, 150
	)
	p.absence = true
	p.Workload = cmp.Or(p.Workload, deal(d, "workload of an absence", m.deleting))
	p.Deletes = cmp.Or(p.Deletes, usualDeletes)
	length := m.longestAbsence()
	if m.virtual {
		length = min(length, deal(d, "absence", simulatedAbsences))
	}
	length = cmp.Or(fixed.Duration, length)
	p.Rate = cmp.Or(fixed.Rate, clamp(math.Round(usualOperations/length.Seconds()), leastRate, mostRate))
	p.Duration = cmp.Or(fixed.Duration, min(length, p.timeFor(mostOperations)))

	restart := kill("all") // which discards what the others have queued for the node
	if !usually(d.random) && m.faults.contains(p.Nodes, restart) {
		p.faults.add(restart.timed(instant.high, rounded(p.Duration/2)))
	}
	p.Quiet = cmp.Or(fixed.Quiet, max(p.Quiet, min(p.timeFor(warmupOperations), length/2)))
	p.Recovery = cmp.Or(fixed.Recovery, max(p.Recovery, min(p.timeFor(recoveryOperations), length/2)))
	return p
}

// timeFor returns how long the trial takes for some operations. Without a limit on the rate, it assumes 1 ms for each.
func (p plan) timeFor(operations float64) time.Duration {
	if p.Rate < 0 {
		return time.Duration(operations) * ms
	}
	return rounded(time.Duration(operations / p.Rate * float64(time.Second)))
}

// keepTombstones keeps every absence within the target's tombstone lifetime, unless the user has timed the faults.
// Overlapping faults can keep a node away for the whole phase, and TCP can then take as long again to resume.
func (m *Mix) keepTombstones(p *plan) {
	const (
		phasesPerLifetime    = 3 // one for the absence, one for TCP and one for the repair
		intervalsPerLifetime = 8 // a fault can outlast its interval
		mostRate             = 400
	)
	lifetime := m.target.TombstoneLifetime
	if lifetime <= 0 {
		return
	}
	limit := rounded(lifetime / phasesPerLifetime)
	if p.absence {
		limit = m.longestAbsence()
	}
	if p.Deletes > 0 || !m.drawsDeletes(p.Workload) {
		p.faults = p.faults.changed(withoutJumps)
	}
	switch {
	case p.Duration <= limit:
	case m.fixed.Duration == 0:
		sameOperations := math.Round(p.Rate * p.Duration.Seconds() / limit.Seconds())
		p.Rate = cmp.Or(m.fixed.Rate, max(p.Rate, min(sameOperations, mostRate)))
		p.Duration = limit
	case len(p.faults) > 0 && !hasFixedTiming(m.fixed):
		p.faults = p.faults.changed(inTurn)
		p.Interval = min(cmp.Or(p.Interval, time.Second), rounded(lifetime/intervalsPerLifetime))
	}
}

// changed returns a new list with each fault replaced.
func (list faults) changed(change func(fault) fault) (changed faults) {
	for _, f := range xslices.Map(list, change) {
		changed.add(f)
	}
	return changed
}

// withoutJumps makes a clock of the default mix drift, because one that jumps ahead expires tombstones at once.
func withoutJumps(f fault) fault {
	if f.Shape == anyShape && f.written != "" { // The user has chosen its mode or its size.
		return f
	}
	isInMix := func(w option[fault]) bool { return w.value.Family == f.Family && w.value.Shape == f.Shape }
	if !slices.ContainsFunc(wordsFor(family.WrongClock), isInMix) {
		return f
	}
	f.written = ""
	return f.in(drift)
}

// inTurn makes a fault take turns with the others, at the trial's interval.
func inTurn(f fault) fault {
	switch {
	case f == overlap:
		return fault{}
	case !f.isLinkDelay():
		return f.timed(0, 0)
	}
	return f
}
