package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// These begin the words that limit a schedule.
const (
	withoutPrefix = "no-"
	maxSkewPrefix = "max-skew="
)

// limits are what the user has ruled out.
type limits struct {
	without []string      // families
	maxSkew time.Duration // of each clock; 0 means no limit
	// only means that the user has named no faults, so the schedule has the default ones.
	only bool
}

// add adds a word, and reports whether it is a limit. A custom family may have a name like that.
func (l *limits) add(word string, known []*Family) (isLimit bool, err error) {
	isFamily := func(name string) bool {
		return slices.ContainsFunc(known, func(f *Family) bool { return f.Name == name })
	}
	if text, found := strings.CutPrefix(word, maxSkewPrefix); found {
		skew, err := timespan.Parse(text)
		if err != nil || skew <= 0 || l.maxSkew != 0 {
			return true, fmt.Errorf("%q: give max-skew once, with a positive duration, as in max-skew=2s", word)
		}
		l.maxSkew = skew
		return true, nil
	}
	family, found := strings.CutPrefix(word, withoutPrefix)
	if !found || !isFamily(family) || isFamily(word) {
		return false, nil
	}
	l.without = append(l.without, family)
	return true, nil
}

func (l limits) words() (words []string) {
	for _, family := range l.without {
		words = append(words, withoutPrefix+family)
	}
	if l.maxSkew > 0 {
		words = append(words, maxSkewPrefix+l.maxSkew.String())
	}
	return words
}

// applyLimits adds the default faults if none was named, and leaves out the families that are ruled out. It returns an
// error if the user has named one of those, other than by "all".
func (s *Schedule) applyLimits(known []*Family, all bool) error {
	for _, p := range s.picks {
		if slices.Contains(s.limits.without, p.family.Name) && (!all || p.word != p.family.Name) {
			return fmt.Errorf("%q cannot be combined with %s%s", p.word, withoutPrefix, p.family.Name)
		} else if s.limits.maxSkew > 0 && p.offset.Abs() > s.limits.maxSkew {
			return fmt.Errorf("%q exceeds %s%v", p.word, maxSkewPrefix, s.limits.maxSkew)
		}
	}
	if len(s.limits.words()) == 0 {
		return nil
	}
	s.limits.only = len(s.picks) == 0
	for _, f := range known {
		if s.limits.only && f.row().Default {
			s.add(everything(f))
		}
	}
	s.picks = slices.DeleteFunc(s.picks, func(p pick) bool { return slices.Contains(s.limits.without, p.family.Name) })
	if len(s.picks) == 0 {
		return errors.New(`no fault is left; name some, or add "all"`)
	}
	return nil
}

// limitSkew keeps each clock within a limit of the right time during a phase. An exact offset stays as it is.
func limitSkew(faults []fault, limit, phase time.Duration) {
	for i := range faults {
		f := &faults[i]
		if !f.family.row().BoundedSkew || f.offset != 0 {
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
