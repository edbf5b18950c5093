// Package family has the table of fault families. A row states all that other code knows about a family, except how to
// inject it, which is in package nemesis. Code elsewhere asks a row for a property, and never compares its name.
//
// Package history derives its families from the table. Package rowof goes the other way, from an event to its row.
package family

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Row describes one family. Rows are shared, and must not be modified.
type Row struct {
	// Name is the family's word in --nemesis, in events and in reports.
	Name string
	// Custom means that a user has defined the family. Its row has only what history.Family states.
	Custom bool
	// Replaceable means that a custom family may take the name. Every new family must set it, because users may
	// already have one of that name.
	Replaceable bool

	// These fields are those of history.Family, which describes them.
	On                               Surface
	Cuts, Away, Ends, Exits, Instant bool

	Effects

	// Needs are what a world or a target must be able to do.
	Needs []cluster.Fault
	// Options are those that it takes besides the ones that every family does.
	Options Option
	// ByName means that "all" leaves it out, and Default that a trial has it unless the user names other faults.
	ByName, Default bool
	// FurtherDefault says where the default faults have it besides those. Unlike them, it never decides a trial's world.
	FurtherDefault Worlds

	// Maintenance means that it is an operator's routine. It runs beside the other faults, and counts its own effects.
	Maintenance bool
	// Graceful means that the victims are asked to exit, and keep running for up to their grace period.
	Graceful bool
	// MovesLeader means that it makes the leader hand over to the victim.
	MovesLeader bool
	// ChangesVersion means that it restarts the node whose turn it is with the target's other version.
	ChangesVersion bool
	// LosesReply means that it discards one reply to the victim's requests, in every mode.
	LosesReply bool
	// BoundedSkew means that the limits on clock errors, such as max-skew, scale its faults down.
	BoundedSkew bool
	// NeedsSavedDisks means that the disks must be copied before the first fault.
	NeedsSavedDisks bool
	// DiskEffect is the history.Counter of what it does to a disk, if that is counted.
	DiskEffect string

	Words
	Color  Color
	Jepsen JepsenWords

	// Hunts has the variants that hunts draw for each purpose. A family without any is injected only on request.
	Hunts map[Purpose][]Variant
	// DecidingCases are the cases of a comparison that show how a system trades consistency for availability, as values of
	// history.Event.Case. They are played first, and a comparison that lacks one says so.
	DecidingCases []string
}

// Worlds select some of the worlds that can inject a family.
type Worlds int

// The selections.
const (
	Nowhere Worlds = iota
	InSimulation
	Anywhere
)

// Include reports whether a world with or without virtual time is among them.
func (w Worlds) Include(virtual bool) bool { return w == Anywhere || w == InSimulation && virtual }

// A Surface is what a family acts on. It has the values of history.Surface.
type Surface string

// The surfaces.
const (
	OnNodes   Surface = ""
	OnLinks   Surface = "links"
	OnClocks  Surface = "clocks"
	OnMembers Surface = "members"
)

// Effects are what a family's faults do to a system.
type Effects struct {
	// Halts means that the victims certainly answer nothing until the fault is healed.
	Halts bool
	// OnlyRestarts means that they end without warning and start again, and that nothing else happens to them.
	OnlyRestarts bool
	// Recreates means that they start with another disk or address, which takes as long as their first start.
	Recreates bool
	// DropsConnections means that the victims' peers are not told that their connections are gone.
	DropsConnections bool
	// OnlyDelays means that the faults merely change the timing.
	OnlyDelays bool

	// FailsSyncs means that a sync may fail, after which a victim may read data that is not on its disk.
	FailsSyncs bool
	// LosesUnsyncedData means that the victims return without what they had written, but not synced.
	LosesUnsyncedData bool
	// Rewinds means that the whole disk is as it was earlier, so a victim has forgotten even its votes.
	Rewinds bool
	// Empties means that the disk is as it was before the first start.
	Empties bool
}

// The values of [Row.DiskEffect].
const (
	BytesDropped = "bytes_dropped"
	BitsFlipped  = "bits_flipped"
	FailedCalls  = "failed_calls"
	DelayedSyncs = "delayed_syncs"
)

// An Option is a set of the parts of a --nemesis word that only some families take.
type Option uint

// The options.
const (
	Process  Option = 1 << iota // kill:leader@redis-server
	Files                       // bitflip:n1:snapshots
	Rooms                       // rooms:n1,n2/n3
	Delay                       // latency:delay=5ms
	Offset                      // clock:offset=-1h
	Quiet                       // latency:stall:quiet=1s
	Failover                    // latency:stall:failover=1s
)

// Words are how texts refer to a family's faults.
type Words struct {
	// Did is what had happened to the victims, after "had", as in "been killed".
	Did string
	// Noun is the ordinary word for a fault, if that is not the family's name. One that holds a connection is named after
	// what it holds.
	Noun string
	// Counted follows the number of nodes or packets in a run's coverage, as in "3 nodes killed".
	Counted string
	// State follows the victim in the title of a comparison's case, as in "leader without power".
	State string
	// RoleState follows the role in the kind of an event, as in "db cut off". Known findings contain it, so it cannot change.
	RoleState string
}

// A Color has the CSS colors of a family, on a light and on a dark page.
type Color struct{ Light, Dark string }

// JepsenWords is like history.JepsenWords.
type JepsenWords struct {
	Injects, Heals []string
	Did, Undid     []string
}

// Named returns the built-in family of that name, or else the default row of a custom one. If the name may be that of a
// custom family that replaces a built-in one, and the difference matters, use marks.RowOf.
func Named(name string) *Row {
	for _, row := range All {
		if row.Name == name {
			return row
		}
	}
	return &Row{Name: name, Custom: true}
}

// Names returns the names of the built-in families that have a property.
func Names(has func(*Row) bool) []string {
	return xslices.FilterMap(All, func(row *Row) (string, bool) { return row.Name, has(row) })
}

// Takes reports whether the family takes an option.
func (r *Row) Takes(option Option) bool { return r.Options&option != 0 }

// OnDisks reports whether the family needs a disk that can fail.
func (r *Row) OnDisks() bool { return slices.Contains(r.Needs, cluster.DiskFault) }

// Crashes reports whether the victims end without warning, and then recover from what they had synced.
func (r *Row) Crashes() bool { return r.Halts && r.Ends }

// Freezes reports whether the victims stand still, and then continue with their memory intact.
func (r *Row) Freezes() bool { return r.Halts && !r.Ends }

// Restarts reports whether the victims may start again from their files.
func (r *Row) Restarts() bool { return r.Ends || r.Exits || r.ChangesVersion }

// Damages reports whether the victims' files may be unusable, so that they may refuse to run from then on.
func (r *Row) Damages() bool { return r.Ends && r.Exits }

// LosesSyncedData reports whether the victims return without data that they had synced.
func (r *Row) LosesSyncedData() bool { return r.Damages() || r.Rewinds }
