package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// A fault is one word of a nemesis expression. One that has neither a family nor a text is none.
type fault struct {
	faulttext.Fault
	// written, if set, is printed in place of all parts but the trigger. It is a modifier, or a word as the user has
	// spelled it.
	written string
	// episode, if it has victims, is what the word stands for. The other fields are then those of its outage.
	episode episode.Episode
}

// These modifiers change how the other words are played.
var (
	overlap       = fault{written: faulttext.Overlap}
	livenessCheck = fault{written: faulttext.Liveness}
)

// anyShape leaves the choice of the shape to the nemesis.
const anyShape = ""

// These are the modes that patterns ask for.
const (
	silent     = string(cluster.Silent)
	reset      = string(cluster.Reset)
	hang       = "hang"
	drift      = "drift"
	syncErrors = string(cluster.SyncErrors)
)

// newFault returns a fault without timing, in any mode.
func newFault(name, shape string) fault {
	return fault{Fault: faulttext.Fault{Family: name, Shape: shape}}
}

// These return the faults that patterns ask for.
func partition(shape string) fault  { return newFault(family.Partition.Name, shape) }
func kill(shape string) fault       { return newFault(family.Kill.Name, shape) }
func pause(shape string) fault      { return newFault(family.Pause.Name, shape) }
func latency(shape string) fault    { return newFault(family.Latency.Name, shape) }
func loss(shape string) fault       { return newFault(family.Loss.Name, shape) }
func clock(shape string) fault      { return newFault(family.Clock.Name, shape) }
func powerLoss(shape string) fault  { return newFault(family.PowerLoss.Name, shape) }
func eio(shape string) fault        { return newFault(family.EIO.Name, shape) }
func enospc(shape string) fault     { return newFault(family.ENOSPC.Name, shape) }
func slowDisk(shape string) fault   { return newFault(family.SlowDisk.Name, shape) }
func membership(shape string) fault { return newFault(family.Members.Name, shape) }
func lostReply(shape string) fault  { return newFault(family.LostReply.Name, shape) }

// in returns the fault in a mode.
func (f fault) in(mode string) fault {
	f.Mode = mode
	return f
}

// timed returns the fault with a mean length and a mean gap.
func (f fault) timed(length, every time.Duration) fault {
	f.Length, f.Every = length, every
	return f
}

// lasting returns the fault, injected once for the whole phase.
func (f fault) lasting() fault {
	f.Length = faulttext.Always
	return f
}

// waiting returns the fault, injected at most the given time after a log line that matches the pattern.
func (f fault) waiting(after time.Duration, pattern string) fault {
	f.After = after
	f.Trigger = faulttext.OnLine(pattern)
	return f
}

func (f fault) isNone() bool     { return f.Family == "" && f.written == "" && !f.isEpisode() }
func (f fault) isEpisode() bool  { return f.episode.Victims != "" }
func (f fault) isModifier() bool { return f.Family == "" && f.written != "" }

// row returns what is known about the fault's family.
func (f fault) row() *family.Row { return family.Named(f.Family) }

// second returns what is known about the second fault of an episode.
func (f fault) second() *family.Row { return family.Named(familyOfSecond(f.episode.With)) }

// restarts reports whether the victims lose their memory.
func (f fault) restarts() bool { return f.row().Crashes() }

func (f fault) isPowerLoss() bool { return f.row().LosesUnsyncedData }

// losesUnsyncedData is like isPowerLoss, but also counts the crashes of an episode's return.
func (f fault) losesUnsyncedData() bool {
	return f.isPowerLoss() || family.Named(f.episode.Return.Crash()).LosesUnsyncedData
}

func (f fault) failsSyncs() bool { return f.row().FailsSyncs || f.second().FailsSyncs }
func (f fault) isGraceful() bool { return f.row().Graceful }
func (f fault) skewsClocks() bool {
	return f.row().On == family.OnClocks || f.second().On == family.OnClocks
}
func (f fault) changesMembers() bool { return f.row().On == family.OnMembers }

// isLinkDelay reports whether the fault is a latency of a set size, which is too small to disrupt anything.
func (f fault) isLinkDelay() bool { return f.Delay != 0 }

// hitsOneLink reports whether the fault leaves all nodes connected by way of others.
func (f fault) hitsOneLink() bool { return f.Shape == "link" || f.Shape == "link-one-way" }

// hitsQuorum reports whether no quorum is left to serve during the fault.
func (f fault) hitsQuorum() bool {
	return slices.Contains([]string{"all", "majority", "isolated"}, f.Shape)
}

// String returns the fault in the syntax of nemesis.Parse.
func (f fault) String() string {
	if f.isEpisode() {
		return faulttext.Episode{Episode: f.episode, Mode: f.Mode, IfSupported: f.IfSupported, Trigger: f.Trigger}.String()
	}
	if f.written != "" {
		return f.Trigger.After(f.written)
	}
	return f.Fault.String()
}

// faults are the words of a nemesis expression.
type faults []fault

// add adds a fault, unless it is none, has been added or is not allowed. It does not modify copies of the list.
func (list *faults) add(f fault) {
	if !f.isNone() && !slices.Contains(*list, f) && list.allow(f) {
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
	return xslices.Count(list, func(f fault) bool { return f.Trigger.Site != "" })
}

func (list faults) String() string { return faulttext.Join(xslices.Map(list, fault.String)...) }
