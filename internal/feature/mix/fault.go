package mix

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/triggers"
	"github.com/rashomon-io/rashomon/internal/record/family"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// A fault is one word of a nemesis expression. The zero value is no fault, and zero fields are not printed.
type fault struct {
	family, shape, mode                          string
	delay, length, every, after, quiet, failover time.Duration
	writes                                       int
	always                                       bool // it lasts for the whole phase
	ifSupported                                  bool
	trigger                                      string      // the pattern of the log line that it waits for
	point                                        sites.Point // or the site
}

// named returns the fault FAMILY[:SHAPE[:MODE]].
func named(name string) fault {
	parts := append(strings.SplitN(name, ":", 3), "", "")
	return fault{family: parts[0], shape: parts[1], mode: parts[2]}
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

// row returns what is known about the fault's family.
func (f fault) row() *family.Row { return family.Named(f.family) }

// restarts reports whether the victims lose their memory.
func (f fault) restarts() bool { return f.row().Crashes() }

func (f fault) losesUnsyncedData() bool { return f.row().LosesUnsyncedData }
func (f fault) failsSyncs() bool        { return f.row().FailsSyncs }
func (f fault) isGraceful() bool        { return f.row().Graceful }
func (f fault) skewsClocks() bool       { return f.row().On == family.OnClocks }
func (f fault) changesMembers() bool    { return f.row().On == family.OnMembers }

// hitsQuorum reports whether no quorum is left to serve during the fault.
func (f fault) hitsQuorum() bool {
	return slices.Contains([]string{"all", "majority", "isolated"}, f.shape)
}

// durations returns the fault's options that are durations.
func (f *fault) durations() []*time.Duration {
	return []*time.Duration{&f.delay, &f.length, &f.every, &f.after, &f.quiet, &f.failover}
}

// String returns the fault in the syntax of nemesis.Parse.
func (f fault) String() string {
	text := strings.Join(xslices.Filter([]string{f.family, f.shape, f.mode}, func(part string) bool { return part != "" }), ":")
	for i, d := range f.durations() {
		if *d != 0 {
			text += fmt.Sprintf(":%s=%v", []string{"delay", "for", "every", "after", "quiet", "failover"}[i], *d)
		}
	}
	if f.ifSupported {
		text += ":if-supported"
	}
	if f.writes > 0 {
		text += fmt.Sprint(":writes=", f.writes)
	}
	if f.always {
		text += ":for=always"
	}
	if f.trigger != "" {
		return text + triggers.Suffix(f.trigger)
	} else if f.point != (sites.Point{}) {
		return text + "@" + f.point.String()
	}
	return text
}

// faults are the words of a nemesis expression.
type faults []fault

// add adds a fault, unless it is none, has been added or is not allowed. It does not modify copies of the list.
func (list *faults) add(f fault) {
	if f.family != "" && !slices.Contains(*list, f) && list.allow(f) {
		*list = append(slices.Clip(*list), f)
	}
}

// allow reports whether a correct system must survive one more fault. After a failed sync, a restarted server may read
// pages that are not on the disk, and that a power loss then takes away. Only O_DIRECT or rewriting all recovered data
// avoids that, so a hunt does not demand it.
func (list faults) allow(f fault) bool {
	switch {
	case f.failsSyncs():
		return !list.has(fault.losesUnsyncedData)
	case f.losesUnsyncedData():
		return !list.has(fault.failsSyncs)
	}
	return true
}

func (list faults) has(property func(fault) bool) bool { return slices.ContainsFunc(list, property) }

func (list faults) siteTriggers() int {
	return xslices.Count(list, func(f fault) bool { return f.point != sites.Point{} })
}

func (list faults) String() string {
	if len(list) == 0 {
		return "none"
	}
	return strings.Join(xslices.Map(list, fault.String), ",")
}
