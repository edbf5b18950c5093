package family

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// All are the built-in families, in the order of reports. Schedules and hunts draw in this order too, so a new one goes last.
var All = []*Row{
	Partition, Kill, Pause, Latency, Loss, Flaky, Slow, Clock,
	PowerLoss, EIO, ENOSPC, SlowDisk, BitFlip, Truncate, Rollback,
	Upgrade, Members, Stop, Transfer, Snapshot, Compact, Defrag, Admin,
	Wipe, NewIP, LostReply,
}

// The rows. Only code that creates a certain fault refers to one.
var (
	Partition = &Row{
		Name: "partition",
		On:   OnLinks, Cuts: true, Default: true,
		Needs:   []cluster.Fault{cluster.CutFault},
		Options: Rooms,
		Words:   Words{Did: "been cut off", State: "cut off", RoleState: "cut off"},
		Color:   Color{Light: "#5b4fe0", Dark: "#9a8fff"},
		Hunts: map[Purpose][]Variant{
			Outage: {
				{Weight: 14}, {Shape: "leader", Weight: 10}, {Shape: "leader-minority", Weight: 6},
				{Shape: "leader-mute", Weight: 3}, {Shape: "leader-deaf", Weight: 3}, {Shape: "one", Weight: 4},
				{Shape: "follower", Weight: 4}, {Shape: "majority-minority", Weight: 2}, {Shape: "halves", Weight: 3},
				{Shape: "bridge", Weight: 2}, {Shape: "majorities-ring", Weight: 3}, {Shape: "one-way", Weight: 1},
				{Shape: "isolated", Weight: 1}, {Shape: "link", Weight: 5}, {Shape: "link-one-way", Weight: 5},
			},
			Triggered: {
				{Shape: "writer", Weight: 10}, {Shape: "writer-minority", Weight: 3}, {Shape: "writer-mute", Weight: 2},
				{Shape: "writer-deaf", Weight: 2}, {Shape: "halves", Weight: 1}, {Shape: "majority-minority", Weight: 2},
				{Shape: "link", Weight: 1}, {Shape: "leader", Weight: 2},
			},
			ClientDegradation: {{Shape: "clients", Weight: 1}},
			BetweenRoles:      {{Shape: "one", Weight: 1}},
		},
		DecidingCases: []string{cases.Leader, cases.Follower},
	}

	Kill = &Row{
		Name: "kill",
		Away: true, Ends: true, Default: true,
		Effects: Effects{Halts: true, OnlyRestarts: true},
		Needs:   []cluster.Fault{cluster.KillFault},
		Options: Process,
		Words:   Words{Did: "been killed", Counted: "killed", State: "killed"},
		Color:   Color{Light: "#d92b3a", Dark: "#ff5c6c"},
		Jepsen: JepsenWords{
			Injects: []string{"kill"}, Heals: []string{"restart"},
			Did: []string{"killed"}, Undid: []string{"restarted", "started"},
		},
		Hunts: map[Purpose][]Variant{
			Outage: {
				{Weight: 5}, {Shape: "one", Weight: 5}, {Shape: "leader", Weight: 4}, {Shape: "follower", Weight: 2},
				{Shape: "majority", Weight: 2}, {Shape: "all", Weight: 4},
			},
			Triggered: {
				{Shape: "writer", Weight: 4}, {Shape: "one", Weight: 3}, {Shape: "leader", Weight: 1},
				{Shape: "all", Weight: 2},
			},
			BetweenRoles: {{Shape: "one", Weight: 1}},
		},
		DecidingCases: []string{cases.Leader},
	}

	Pause = &Row{
		Name: "pause",
		Away: true, Default: true,
		Effects: Effects{Halts: true},
		Needs:   []cluster.Fault{cluster.PauseFault},
		Options: Process,
		Words:   Words{Did: "been paused", Counted: "paused", State: "paused", RoleState: "paused"},
		Color:   Color{Light: "#9c8a00", Dark: "#ebdc4d"},
		Jepsen: JepsenWords{
			Injects: []string{"pause"}, Heals: []string{"resume"},
			Did: []string{"paused"}, Undid: []string{"resumed"},
		},
		Hunts: map[Purpose][]Variant{
			Outage: {
				{Weight: 4}, {Shape: "leader", Weight: 5}, {Shape: "one", Weight: 2}, {Shape: "all", Weight: 1},
			},
			Triggered:    {{Shape: "writer", Weight: 4}},
			BetweenRoles: {{Shape: "one", Weight: 1}},
		},
	}

	Latency = &Row{
		Name:    "latency",
		On:      OnLinks,
		Effects: Effects{OnlyDelays: true},
		Needs:   []cluster.Fault{cluster.DelayFault},
		Options: Delay | Quiet | Failover,
		Words:   Words{Did: "been delayed", Counted: "delayed"},
		Color:   Color{Light: "#0b9cc4", Dark: "#3fcdf0"},
		Hunts: map[Purpose][]Variant{
			Degradation:       {{Weight: 5}, {Shape: "all", Weight: 2}, {Shape: "one", Weight: 3}},
			ClientDegradation: {{Shape: "clients", Weight: 1}},
			Second:            {{Shape: "one", Weight: 1}},
			Hold: {
				{Shape: "all", Mode: "stall", Weight: 8}, {Shape: "leader-out", Mode: "stall", Weight: 1},
				{Shape: "leader-in", Mode: "stall", Weight: 1},
			},
			BetweenRoles: {{Shape: "one", Weight: 1}},
		},
	}

	Loss = &Row{
		Name:    "loss",
		On:      OnLinks,
		Effects: Effects{OnlyDelays: true},
		Needs:   []cluster.Fault{cluster.LossFault},
		Options: Quiet,
		Words:   Words{Did: "lost packets", Noun: "packet loss", Counted: "sent over lossy links"},
		Color:   Color{Light: "#d0459f", Dark: "#f58ad6"},
		Hunts: map[Purpose][]Variant{
			Degradation: {{Weight: 4}, {Shape: "all", Weight: 3}},
			Hold:        {{Shape: "all", Mode: "cut", Weight: 2}, {Shape: "leader-in", Mode: "cut", Weight: 1}},
		},
	}

	Flaky = &Row{
		Name:    "flaky",
		On:      OnLinks,
		Effects: Effects{OnlyDelays: true},
		Needs:   []cluster.Fault{cluster.LossFault, cluster.DelayFault},
		Words:   Words{Did: "been flaky", Noun: "flaky network", Counted: "sent over lossy links"},
		Color:   Color{Light: "#8a6d3b", Dark: "#c9a66b"},
		Hunts: map[Purpose][]Variant{
			Degradation: {{Weight: 3}},
		},
	}

	Slow = &Row{
		Name:    "slow",
		On:      OnLinks,
		Effects: Effects{OnlyDelays: true},
		Needs:   []cluster.Fault{cluster.RateFault},
		Words:   Words{Did: "been slow", Noun: "slow network", Counted: "delayed"},
		Color:   Color{Light: "#48707f", Dark: "#8fb2bf"},
		Hunts: map[Purpose][]Variant{
			Degradation: {{Weight: 2}},
		},
	}

	Clock = &Row{
		Name: "clock",
		On:   OnClocks, BoundedSkew: true, FurtherDefault: Anywhere,
		Needs:   []cluster.Fault{cluster.ClockFault},
		Options: Offset,
		Words:   Words{Did: "been wrong", Noun: "wrong clock"},
		Color:   Color{Light: "#14993f", Dark: "#45d66f"},
		Jepsen: JepsenWords{
			Injects: []string{"bump", "strobe", "bump-clock", "strobe-clock"},
			Heals:   []string{"reset", "reset-clock"},
		},
		Hunts: map[Purpose][]Variant{
			WrongClock: {{Weight: 1}, {Shape: "all", Weight: 2}, {Shape: "all", Mode: "jump", Weight: 3}},
			Second:     {{Shape: "one", Weight: 1}},
		},
	}

	PowerLoss = &Row{
		Name: "powerloss",
		Away: true, Ends: true, FurtherDefault: InSimulation,
		Effects:    Effects{Halts: true, DropsConnections: true, LosesUnsyncedData: true},
		Needs:      []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		DiskEffect: BytesDropped,
		Words:      Words{Did: "lost power", Noun: "power loss", State: "without power"},
		Color:      Color{Light: "#e86a00", Dark: "#ff9c33"},
		Hunts: map[Purpose][]Variant{
			Outage: {
				{Weight: 4}, {Shape: "one", Weight: 5}, {Shape: "leader", Weight: 2}, {Shape: "majority", Weight: 4},
				{Shape: "all", Weight: 7},
			},
			Triggered: {
				{Shape: "writer", Weight: 6}, {Shape: "one", Weight: 4}, {Shape: "majority", Weight: 1},
				{Shape: "all", Weight: 3},
			},
		},
	}

	EIO = &Row{
		Name:  "eio",
		Exits: true, ByName: true,
		Effects:    Effects{FailsSyncs: true},
		Needs:      []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		DiskEffect: FailedCalls,
		Words:      Words{Did: "had a failing disk", Noun: "disk error"},
		Color:      Color{Light: "#7a6a1f", Dark: "#c9b95a"},
		Hunts: map[Purpose][]Variant{
			DiskError: {{Shape: "one", Weight: 1}},
			Second:    {{Shape: "one", Weight: 1}},
		},
	}

	ENOSPC = &Row{
		Name:  "enospc",
		Exits: true, ByName: true,
		Needs:      []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		DiskEffect: FailedCalls,
		Words:      Words{Did: "had a full disk", Noun: "full disk"},
		Color:      Color{Light: "#3f7f63", Dark: "#7cc4a4"},
		Hunts: map[Purpose][]Variant{
			DiskError: {{Shape: "one", Weight: 1}},
		},
	}

	SlowDisk = &Row{
		Name:       "slowdisk",
		Effects:    Effects{OnlyDelays: true},
		Needs:      []cluster.Fault{cluster.DiskFault},
		DiskEffect: DelayedSyncs,
		Words:      Words{Did: "had a slow disk", Noun: "slow disk"},
		Color:      Color{Light: "#4a6fa5", Dark: "#93b7ea"},
		Hunts: map[Purpose][]Variant{
			Degradation: {{Weight: 4}, {Shape: "all", Weight: 1}},
			Second:      {{Shape: "one", Weight: 1}},
		},
	}

	BitFlip = &Row{
		Name: "bitflip",
		Away: true, Ends: true, Exits: true, ByName: true,
		Needs:      []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		Options:    Files,
		DiskEffect: BitsFlipped,
		Words:      Words{Did: "been killed, with a bit flipped on disk", Noun: "bit flip"},
		Color:      Color{Light: "#a14f9e", Dark: "#e294df"},
	}

	Truncate = &Row{
		Name: "truncate",
		Away: true, Ends: true, Exits: true, ByName: true,
		Needs:      []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		Options:    Files,
		DiskEffect: BytesDropped,
		Words:      Words{Did: "been killed, with a file truncated on disk", Noun: "file truncation"},
		Color:      Color{Light: "#8a4fc0", Dark: "#c79af0"},
	}

	Rollback = &Row{
		Name: "rollback",
		Away: true, Ends: true, Exits: true, ByName: true, NeedsSavedDisks: true,
		Effects: Effects{Rewinds: true},
		Needs:   []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		Words:   Words{Did: "been killed, with its disk rolled back to an earlier state", Noun: "disk rollback"},
		Color:   Color{Light: "#5f6b2e", Dark: "#b3c272"},
	}

	Upgrade = &Row{
		Name:    "upgrade",
		Instant: true, ChangesVersion: true, ByName: true,
		Needs: []cluster.Fault{cluster.KillFault, cluster.VersionFault},
		Words: Words{Did: "been restarted with another version", Counted: "restarted with another version"},
		Color: Color{Light: "#2f7d8c", Dark: "#7fcbd9"},
		Hunts: map[Purpose][]Variant{
			VersionChange: {{Weight: 1}},
		},
	}

	Members = &Row{
		Name: "members",
		On:   OnMembers, Instant: true, ByName: true,
		Needs: []cluster.Fault{cluster.MembersFault},
		Words: Words{Noun: "membership change"},
		Color: Color{Light: "#7a5230", Dark: "#d9ab7f"},
		Hunts: map[Purpose][]Variant{
			MemberChange: {
				{Weight: 6}, {Shape: "leader", Weight: 5}, {Shape: "grow", Weight: 1}, {Shape: "shrink", Weight: 1},
				{Shape: "replace", Weight: 1}, {Shape: "renew", Weight: 1},
			},
			SimulatedMemberChange: {
				{Shape: "swap", Weight: 2}, {Shape: "grow-two", Weight: 2}, {Shape: "shrink-two", Weight: 2},
				{Shape: "try-grow", Weight: 2}, {Shape: "try-shrink", Weight: 2},
			},
		},
	}

	Stop = &Row{
		Name: "stop",
		Away: true, Ends: true, Maintenance: true, Graceful: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.StopFault},
		Words: Words{Did: "been stopped", State: "stopped"},
		Color: Color{Light: "#a23b5c", Dark: "#ee93b0"},
		Hunts: map[Purpose][]Variant{
			Routine: {
				{Weight: 3}, {Shape: "one", Weight: 2}, {Shape: "leader", Weight: 3}, {Shape: "all", Weight: 2},
				{Shape: "rolling", Weight: 4},
			},
		},
	}

	Transfer = &Row{
		Name:    "transfer",
		Instant: true, Maintenance: true, MovesLeader: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.TransferFault},
		Words: Words{Did: "been offered the leadership", Noun: "leadership transfer"},
		Color: Color{Light: "#4a5fc1", Dark: "#9fadf5"},
		Hunts: map[Purpose][]Variant{
			Routine: {{Weight: 14}},
		},
	}

	Snapshot = &Row{
		Name:    "snapshot",
		Instant: true, Maintenance: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.SnapshotFault},
		Words: Words{Did: "been asked to take a snapshot"},
		Color: Color{Light: "#3d7f4f", Dark: "#8fd3a1"},
		Hunts: map[Purpose][]Variant{
			Routine: {{Weight: 4}, {Shape: "one", Weight: 3}, {Shape: "all", Weight: 1}},
		},
	}

	Compact = &Row{
		Name:    "compact",
		Instant: true, Maintenance: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.CompactFault},
		Words: Words{Did: "been asked to compact its history", Noun: "compaction"},
		Color: Color{Light: "#74701f", Dark: "#cfca72"},
		Hunts: map[Purpose][]Variant{
			Routine: {{Weight: 4}, {Shape: "one", Weight: 6}},
		},
	}

	Defrag = &Row{
		Name:    "defrag",
		Instant: true, Maintenance: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.DefragFault},
		Words: Words{Did: "been asked to defragment its storage", Noun: "defragmentation"},
		Color: Color{Light: "#80579e", Dark: "#c9a4e4"},
		Hunts: map[Purpose][]Variant{
			Routine: {{Weight: 4}, {Shape: "one", Weight: 3}, {Shape: "all", Weight: 1}},
		},
	}

	Admin = &Row{
		Name:    "admin",
		Instant: true, Maintenance: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.AdminFault},
		Words: Words{Did: "been sent administrative requests", Noun: "administrative request"},
		Color: Color{Light: "#2f7480", Dark: "#86cdd8"},
		Hunts: map[Purpose][]Variant{
			Routine: {{Weight: 4}, {Shape: "one", Weight: 6}},
		},
	}

	Wipe = &Row{
		Name: "wipe",
		Away: true, Ends: true, ByName: true, Replaceable: true,
		Effects:    Effects{Recreates: true, Rewinds: true, Empties: true},
		Needs:      []cluster.Fault{cluster.KillFault, cluster.DiskFault},
		DiskEffect: BytesDropped,
		Words:      Words{Did: "been killed, with its disk wiped"},
		Color:      Color{Light: "#8c4a2f", Dark: "#e3a68c"},
	}

	NewIP = &Row{
		Name: "newip",
		Away: true, Ends: true, ByName: true, Replaceable: true,
		Effects: Effects{Recreates: true, DropsConnections: true},
		Needs:   []cluster.Fault{cluster.AddressFault, cluster.KillFault},
		Words:   Words{Did: "been killed and given a new IP address", Noun: "address change", Counted: "restarted with a new IP address"},
		Color:   Color{Light: "#35689e", Dark: "#93bdea"},
	}

	LostReply = &Row{
		Name: "lostreply",
		On:   OnLinks, LosesReply: true, ByName: true, Replaceable: true,
		Needs: []cluster.Fault{cluster.CutFault, cluster.DelayFault},
		Words: Words{Did: "lost a reply"},
		Color: Color{Light: "#9a4d86", Dark: "#e59fd3"},
		Hunts: map[Purpose][]Variant{
			BetweenRoles: {{Weight: 1}},
			Second:       {{Shape: "one", Weight: 1}},
		},
	}
)
