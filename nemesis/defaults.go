package nemesis

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	// skewOfTimestamps is far below the life of a register's key, so that the order of its writes stays testable.
	skewOfTimestamps = 200 * time.Millisecond
	// skewOfLeases is small enough for a trial to outlast a lease that was granted by a clock that was ahead.
	skewOfLeases = 5 * time.Second
)

// addDefaults adds the default faults that every world has. [Schedule.Fit] adds the others.
func (s *Schedule) addDefaults() {
	s.defaults = true
	for _, f := range builtin {
		if f.row().Default {
			s.add(byDefault(f))
		}
	}
}

func byDefault(f *Family) pick {
	p := everything(f)
	p.byDefault = true
	return p
}

// Fit returns the schedule with the faults that "default" and "all" stand for in a trial of the target, in virtual or in
// real time. Those are only faults that its data must survive.
func (s Schedule) Fit(target harness.Target, virtual bool) harness.Nemesis {
	isComparison := s.cases.Hold > 0 || s.cases.Measure // whose systems must all get the same faults
	if s.defaults && !isComparison {
		s.addFurtherDefaults(target, virtual)
	}
	s.dropUncovered(policy.Of(target.Claim))
	return s
}

// addFurtherDefaults adds the default faults that depend on the world, unless the user has named or ruled out their families.
func (s *Schedule) addFurtherDefaults(target harness.Target, virtual bool) {
	claim := policy.Of(target.Claim)
	for _, f := range builtin {
		row := f.row()
		named := slices.ContainsFunc(s.picks, func(p pick) bool { return p.family == f })
		if !row.FurtherDefault.Include(virtual) || named || slices.Contains(s.limits.Without, f.Name) {
			continue
		}
		p := byDefault(f)
		// A jump allows any order of writes, and may end the life of a tombstone.
		onlyDrifts := claim.Needs(guarantee.SmallClockErrors) || target.TombstoneLifetime > 0
		switch {
		case row.LosesUnsyncedData && claim.POSIX():
			p.modes = f.onlyMode(string(cluster.POSIX))
		case row.BoundedSkew && onlyDrifts:
			p.modes = f.onlyMode(driftMode)
		}
		if row.BoundedSkew {
			s.defaultSkew = defaultSkew(claim)
		}
		s.add(p)
	}
}

func (f *Family) onlyMode(name string) []Mode {
	return xslices.Filter(f.Modes, func(m Mode) bool { return m.Name == name })
}

// defaultSkew returns the limit on the clock errors of the default faults, or 0 if they have none of their own.
func defaultSkew(claim policy.Policy) time.Duration {
	switch {
	case claim.Needs(guarantee.SmallClockErrors):
		return skewOfTimestamps
	case claim.Needs(guarantee.LongHolds):
		return skewOfLeases
	}
	return 0
}

// dropUncovered removes the faults that the user has not named, and that the data need not survive.
func (s *Schedule) dropUncovered(claim policy.Policy) {
	var kept []pick
	for i, word := range s.Requested().Words {
		switch p := s.picks[i]; {
		case word.Named || claim.Covers(p.family.row()):
			kept = append(kept, p)
		case !p.byDefault: // The name of the schedule must still stand for "all".
			s.limits.Without = append(slices.Clip(s.limits.Without), p.family.Name)
		}
	}
	s.picks = kept
}

// finalPowerLoss returns the mode of the power loss that ends a trial with the default faults, or "". The earlier ones
// may all have missed the node that has the only copy of some data.
func (s Schedule) finalPowerLoss() cluster.Harm {
	for _, p := range s.picks {
		if p.byDefault && p.family.row().LosesUnsyncedData {
			return cluster.Harm(p.modes[0].Name)
		}
	}
	return ""
}

// laterHalf returns the faults that begin in the second half of a phase. Default clock faults accompany only those, so that
// the first half tests failovers, leases and the order of writes with right clocks.
func laterHalf(faults []fault, phase time.Duration) []fault {
	first := slices.IndexFunc(faults, func(f fault) bool { return f.begin >= phase/2 })
	if first < 0 {
		return nil
	}
	return faults[first:]
}
