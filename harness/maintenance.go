package harness

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Maintenance holds the administrative operations of a [Target]. Each is injected by the fault of the
// same name, and is nil if the system lacks it. The operations may be called concurrently, and their
// context ends after ten seconds.
//
// An operation may fail, for example during a partition. The fault's event then records the error, and
// the trial continues. An error that matches [errors.ErrUnsupported] means that nothing was attempted.
type Maintenance struct {
	// Transfer asks the leader to hand over to the successor. A system that chooses the successor
	// itself may ignore that argument.
	Transfer func(ctx context.Context, c cluster.Cluster, leader, successor cluster.Node) error
	// Snapshot makes the node save a snapshot of its state.
	Snapshot func(context.Context, cluster.Cluster, cluster.Node) error
	// Compact asks the node to discard old versions or log entries.
	Compact func(context.Context, cluster.Cluster, cluster.Node) error
	// Defrag makes the node rewrite its storage to release unused space.
	Defrag func(context.Context, cluster.Cluster, cluster.Node) error
	// Admin sends the node any other requests of operators that must leave the clients' data alone, such as backups,
	// health checks and changes of users.
	Admin func(context.Context, cluster.Cluster, cluster.Node) error
}

// has reports whether the operation of a maintenance fault is defined.
func (m Maintenance) has(fault cluster.Fault) bool {
	return fault == cluster.TransferFault && m.Transfer != nil || fault == cluster.SnapshotFault && m.Snapshot != nil ||
		fault == cluster.CompactFault && m.Compact != nil || fault == cluster.DefragFault && m.Defrag != nil ||
		fault == cluster.AdminFault && m.Admin != nil
}

// maintenanceFaults are the operations of [Maintenance].
var maintenanceFaults = []cluster.Fault{cluster.TransferFault, cluster.SnapshotFault, cluster.CompactFault, cluster.DefragFault, cluster.AdminFault}
