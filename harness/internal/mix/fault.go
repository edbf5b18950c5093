package mix

import (
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/triggers"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// A fault is one word of a nemesis expression. The zero value is no fault, and zero fields are not printed.
type fault struct {
	family, shape, mode         string
	length, every, after, delay time.Duration
	always                      bool        // it lasts for the whole phase
	trigger                     string      // the pattern of the log line that it waits for
	point                       sites.Point // or the site
}

// The words that change how the other faults are scheduled.
var (
	overlap  = fault{family: "overlap"}
	liveness = fault{family: "liveness"}
)

// named returns the fault FAMILY[:SHAPE].
func named(name string) fault {
	family, shape, _ := strings.Cut(name, ":")
	return fault{family: family, shape: shape}
}

// timed returns the fault with a mean length and a mean gap.
func (f fault) timed(length, every time.Duration) fault {
	f.length, f.every = length, every
	return f
}

// waiting returns the fault, injected at most the given time after a log line.
func (f fault) waiting(after time.Duration, trigger string) fault {
	f.after, f.trigger = after, trigger
	return f
}

func (f fault) inMode(mode string) fault {
	f.mode = mode
	return f
}

func (f fault) isNone() bool { return f.family == "" }

// restarts reports whether the victims lose their memory.
func (f fault) restarts() bool { return f.family == "kill" || f.family == "powerloss" }

// hitsQuorum reports whether no quorum is left to serve during the fault.
func (f fault) hitsQuorum() bool {
	return slices.Contains([]string{"all", "majority", "isolated"}, f.shape)
}

// A plan is a drawn trial with the faults that its Nemesis was printed from.
type plan struct {
	spec.Trial
	faults []fault
}

// add appends faults to the nemesis. It does not modify copies of the plan.
func (p *plan) add(faults []fault) {
	if len(p.faults) == 0 {
		p.Nemesis = expression(faults, 1)
	} else {
		p.Nemesis += "," + expression(faults, 1)
	}
	p.faults = slices.Concat(p.faults, faults)
}

func (p plan) has(family string) bool {
	return slices.ContainsFunc(p.faults, func(f fault) bool { return f.family == family })
}

func (p plan) siteTriggers() int {
	return xslices.Count(p.faults, func(f fault) bool { return f.point != sites.Point{} })
}

// expression prints faults in the syntax of nemesis.Parse, with all their durations multiplied by the factor.
func expression(faults []fault, factor tempo) string {
	if len(faults) == 0 {
		return "none"
	}
	words := make([]string, len(faults))
	for i, f := range faults {
		parts := slices.DeleteFunc([]string{f.family, f.shape, f.mode}, func(part string) bool { return part == "" })
		for j, d := range []time.Duration{f.delay, f.length, f.every, f.after} {
			if d != 0 {
				parts = append(parts, []string{"delay=", "for=", "every=", "after="}[j]+(d*time.Duration(factor)).String())
			}
		}
		if f.always {
			parts = append(parts, "for=always")
		}
		if words[i] = strings.Join(parts, ":"); f.trigger != "" {
			words[i] += triggers.Suffix(f.trigger)
		} else if f.point != (sites.Point{}) {
			words[i] += "@" + f.point.String()
		}
	}
	return strings.Join(words, ",")
}
