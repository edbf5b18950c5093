package history

import (
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// A Counter names something that is counted as evidence that faults reached the system.
type Counter string

// The counters of an Activity.
const (
	Packets       Counter = "packets"        // between nodes
	ClientPackets Counter = "client_packets" // between clients and nodes
	ClockReads    Counter = "clock_reads"
	DiskWrites    Counter = "writes"
	DiskSyncs     Counter = "syncs"
	BytesDropped  Counter = "bytes_dropped"
	BitsFlipped   Counter = "bits_flipped"
	FailedCalls   Counter = "failed_calls" // to a disk
	DelayedSyncs  Counter = "delayed_syncs"
	// CommittedNamesLost counts the changes of names that a power loss undid although ext4 would have
	// kept them. It is recorded only if there were any.
	CommittedNamesLost Counter = "committed_names_lost"

	// The Inject events of maintenance faults have these counters.
	Exits         Counter = "exits"          // nodes that exited on SIGTERM, without being killed
	Successes     Counter = "successes"      // operations that the target reported as successful
	LeaderChanges Counter = "leader_changes" // transfers after which another node led
)

// Activity is what the world observed of the system's use of links, clocks and disks. In a
// Heal or Inject event it covers what that fault affected. In a Coverage event it covers all nodes for
// the whole run.
type Activity struct {
	// Counts has no entry for what the world cannot observe.
	Counts map[Counter]int64 `json:"counts,omitempty"`

	// Bypass is a link, such as "n1>n2", whose nodes were connected directly at
	// BypassAddress, where no fault applies.
	Bypass        string `json:"bypass,omitempty"`
	BypassAddress string `json:"bypass_address,omitempty"`
	// NoData means that disks were written to, but the only files that changed were logs, PID
	// files, empty files and files that the harness provides. OtherFiles names some of them.
	NoData     bool     `json:"no_data,omitempty"`
	OtherFiles []string `json:"other_files,omitempty"`
	// Outside lists the target's data directories that were not on the fault-injecting disk.
	Outside []string `json:"outside,omitempty"`

	// Lost describes what a power loss has discarded, as in "n1 state.bin: 24 bytes written, never synced, lost".
	Lost []string `json:"lost,omitempty"`
}

// OnDisks reports whether f is a built-in family of disk faults.
func (f Family) OnDisks() bool {
	row := family.Named(f.Name)
	return row.OnDisks() && (!row.Replaceable || f.Is(familyOf(row)))
}

// DiskEffect returns the counter of what f does to a disk, or "" if there is none.
func (f Family) DiskEffect() Counter { return Counter(family.Named(f.Name).DiskEffect) }
