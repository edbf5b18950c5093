package worlds

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Metered is a Cluster that counts how its nodes use the things that faults act on. A trial
// uses the counts as evidence that its faults reached the system.
type Metered interface {
	cluster.Cluster
	// Activity returns cumulative counts. Only differences between two calls are meaningful:
	// a world may start counting at the first call.
	Activity(context.Context) (Activity, error)
}

// Activity is one reading of a Metered cluster. A link or node is missing from a map if the
// world cannot observe it, which is different from a count of zero.
type Activity struct {
	// Links counts packets. A TCP proxy counts each connection and each read from a socket
	// as one packet.
	Links map[cluster.Link]Usage
	// Clocks counts reads of each node's wall clock.
	Clocks map[cluster.Node]Usage
	// Disks describes each node's fault-injecting disk.
	Disks map[cluster.Node]DiskUsage
}

// Usage counts the uses of a link or a clock.
type Usage struct {
	Total int64 `json:"total"`
	// Faulted is the part of Total that happened while a fault was active.
	Faulted int64 `json:"faulted"`
}

// DiskUsage describes how a node has used its fault-injecting disk.
type DiskUsage struct {
	DiskActivity
	// Changed maps the files that changed since the first reading to the largest size that
	// a reading found. Paths are relative to Place.Data, or absolute for files in
	// Program.DataDirs. Program.Files are left out. Changed is nil if the world does not
	// track files, or if there are too many to list.
	Changed map[string]int64 `json:"changed"`
	// Outside lists the Program.DataDirs that the world cannot put on this disk.
	Outside []string `json:"outside,omitempty"`
	// Lost describes the writes and changes of names that the last power loss has discarded.
	Lost []string `json:"lost,omitempty"`
}
