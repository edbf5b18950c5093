package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// applyLimits adds the default faults if none was named, and leaves out the families that are ruled out. It returns an
// error if the user has named one of those, other than by "all" or "default".
func (s *Schedule) applyLimits(all bool) error {
	for _, p := range s.picks {
		ofAll := all && p.word == p.family.Name
		if slices.Contains(s.limits.Without, p.family.Name) && !ofAll && !p.byDefault {
			return fmt.Errorf("%q cannot be combined with %s", p.word, faulttext.Without(p.family.Name))
		} else if s.limits.MaxSkew > 0 && p.Offset.Abs() > s.limits.MaxSkew {
			return fmt.Errorf("%q exceeds %s", p.word, faulttext.MaxSkew(s.limits.MaxSkew))
		}
	}
	if len(s.limits.Words()) == 0 {
		return nil
	}
	if len(s.picks) == 0 {
		s.addDefaults()
	}
	s.picks = slices.DeleteFunc(s.picks, func(p pick) bool { return slices.Contains(s.limits.Without, p.family.Name) })
	if len(s.picks) == 0 {
		return errors.New(`no fault is left; name some, or add "all"`)
	}
	return nil
}

// limitSkew keeps each clock within a limit of the right time during a phase. An exact offset stays as it is.
func limitSkew(faults []fault, limit, phase time.Duration) {
	for i := range faults {
		f := &faults[i]
		if !f.family.row().BoundedSkew || f.Offset != 0 {
			continue
		}
		share := limit
		if f.Clock.Offset != 0 && f.Clock.Drift != 0 {
			share /= 2
		}
		drift := float64(share) / float64(phase)
		f.Clock.Offset, f.Clock.Drift = min(max(f.Clock.Offset, -share), share), min(max(f.Clock.Drift, -drift), drift)
	}
}
