package history

import (
	"cmp"
	"slices"
	"strings"
)

// A Family is what is known of a kind of fault by its name, for those who judge a run
// or tell of it. How it is injected is a nemesis.Family.
type Family struct {
	// Name is its word, in --nemesis, in events and in reports.
	Name string `json:"-"`
	// On is what it acts on.
	On Surface `json:"on,omitempty"`
	// Did is what had happened, after "had": to the nodes ("been killed"), to their
	// clocks or to their links. Empty means "been affected by" and the name.
	Did string `json:"did,omitempty"`
	// Cuts means that nothing comes over its links.
	Cuts bool `json:"cuts,omitempty"`
	// Away means that its nodes do nothing while it is in force: they are on no side of
	// a partition, and a leader among them is taken away.
	Away bool `json:"away,omitempty"`
	// Ends means that its nodes end when it is injected, and are started when it is healed.
	Ends bool `json:"ends,omitempty"`
	// Exits means that its nodes may end by themselves while it is in force, which is no
	// crash then; and if Ends is set, too, also later, as what was done to them stays.
	Exits bool `json:"exits,omitempty"`
	// Instant means that it is over as soon as it was injected, for there is nothing to heal.
	Instant bool `json:"instant,omitempty"`

	Jepsen JepsenWords `json:"-"`
}

// JepsenWords are those of Jepsen's nemeses for a family, besides start-NAME and
// stop-NAME.
type JepsenWords struct {
	Injects, Heals []string // the :f of an action
	Did, Undid     []string // what the action says that it did to a node
}

// A Surface is what a family acts on.
type Surface string

const (
	OnNodes  Surface = "" // that run; and of these, perhaps some processes alone
	OnLinks  Surface = "links"
	OnClocks Surface = "clocks"
	// OnMembers is who makes up the cluster.
	OnMembers Surface = "members"
)

// The families that are built in.
var (
	FamilyPartition = Family{Name: "partition", On: OnLinks, Did: "been cut off", Cuts: true}
	FamilyKill      = Family{Name: "kill", Did: "been killed", Away: true, Ends: true,
		Jepsen: JepsenWords{Injects: []string{"kill"}, Heals: []string{"restart"}, Did: []string{"killed"}, Undid: []string{"restarted", "started"}}}
	FamilyPause = Family{Name: "pause", Did: "been paused", Away: true,
		Jepsen: JepsenWords{Injects: []string{"pause"}, Heals: []string{"resume"}, Did: []string{"paused"}, Undid: []string{"resumed"}}}
	FamilyLatency = Family{Name: "latency", On: OnLinks, Did: "been delayed"}
	FamilyLoss    = Family{Name: "loss", On: OnLinks, Did: "lost packets"}
	FamilyFlaky   = Family{Name: "flaky", On: OnLinks, Did: "been flaky"}
	FamilySlow    = Family{Name: "slow", On: OnLinks, Did: "been slow"}
	FamilyClock   = Family{Name: "clock", On: OnClocks, Did: "been wrong",
		Jepsen: JepsenWords{Injects: []string{"bump", "strobe", "bump-clock", "strobe-clock"}, Heals: []string{"reset", "reset-clock"}}}
	FamilyPowerLoss = Family{Name: "powerloss", Did: "lost power", Away: true, Ends: true}
	FamilyEIO       = Family{Name: "eio", Did: "had a failing disk", Exits: true}
	FamilyENOSPC    = Family{Name: "enospc", Did: "had a full disk", Exits: true}
	FamilySlowDisk  = Family{Name: "slowdisk", Did: "had a slow disk"}
	FamilyBitFlip   = Family{Name: "bitflip", Did: "been killed, with a bit flipped on disk", Away: true, Ends: true, Exits: true}
	FamilyTruncate  = Family{Name: "truncate", Did: "been killed, with a file truncated on disk", Away: true, Ends: true, Exits: true}
	FamilyRollback  = Family{Name: "rollback", Did: "been killed, with its disk rolled back to an earlier state", Away: true, Ends: true, Exits: true}
	FamilyWipe      = Family{Name: "wipe", Did: "been killed, with its disk wiped", Away: true, Ends: true}
	FamilyNewIP     = Family{Name: "newip", Did: "been killed and given a new IP address", Away: true, Ends: true}
	FamilyLostReply = Family{Name: "lostreply", On: OnLinks, Did: "lost a reply"}
	FamilyUpgrade   = Family{Name: "upgrade", Did: "been restarted with another version", Instant: true}
	FamilyMembers   = Family{Name: "members", On: OnMembers, Instant: true}
	FamilyStop      = Family{Name: "stop", Did: "been stopped", Away: true, Ends: true}
	FamilyTransfer  = Family{Name: "transfer", Did: "been offered the leadership", Instant: true}
	FamilySnapshot  = Family{Name: "snapshot", Did: "been asked to take a snapshot", Instant: true}
	FamilyCompact   = Family{Name: "compact", Did: "been asked to compact its history", Instant: true}
	FamilyDefrag    = Family{Name: "defrag", Did: "been asked to defragment its storage", Instant: true}
	FamilyAdmin     = Family{Name: "admin", Did: "been sent administrative requests", Instant: true}
)

// Random is in the name of a shape whose faults hit random nodes in place of the leader.
const Random = "random"

// AtRandom is how a fault's shape that aims at the leader, or spares it, is told in a system
// that has none, ever: "random-minority" in place of "leader-minority".
func AtRandom(shape string) string {
	told := strings.NewReplacer("leader", Random, "follower", Random).Replace(shape)
	if told == shape {
		return Random + "-" + shape
	}
	return told
}

// Families are all that are built in, in the order of reports.
var Families = []Family{FamilyPartition, FamilyKill, FamilyPause, FamilyLatency, FamilyLoss, FamilyFlaky, FamilySlow, FamilyClock, FamilyPowerLoss, FamilyEIO, FamilyENOSPC, FamilySlowDisk, FamilyBitFlip, FamilyTruncate, FamilyRollback, FamilyUpgrade, FamilyMembers, FamilyStop, FamilyTransfer, FamilySnapshot, FamilyCompact, FamilyDefrag, FamilyAdmin, FamilyWipe, FamilyNewIP, FamilyLostReply}

// replaceableNames are those of the built-in families that custom families of the same names predate.
var replaceableNames = []string{FamilyStop.Name, FamilyTransfer.Name, FamilySnapshot.Name, FamilyCompact.Name, FamilyDefrag.Name, FamilyAdmin.Name, FamilyWipe.Name, FamilyNewIP.Name, FamilyLostReply.Name}

// Is reports whether f is the given built-in family, and not a custom family with its name.
func (f Family) Is(builtin Family) bool { return f.Name == builtin.Name && f.Did == builtin.Did }

// Of returns what is known of the event's family: of one that is neither built in nor
// described by the event, its name. The event's own description takes precedence over a
// maintenance family, wipe, newip and lostreply, because custom families of those names predate them.
func (e Event) Of() Family {
	if i := slices.IndexFunc(Families, func(f Family) bool { return f.Name == e.Family }); i >= 0 && (e.Own == nil || !slices.Contains(replaceableNames, e.Family)) {
		return Families[i]
	}
	var known Family
	if e.Own != nil {
		known = *e.Own
	}
	known.Name, known.Did = e.Family, cmp.Or(known.Did, "been affected by "+e.Family)
	return known
}
