package harness

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/versions"
)

// A Nemesis plays faults on a Stage.
type Nemesis interface {
	// Name is the one that --nemesis takes.
	Name() string
	// Needs returns the faults that Play may inject, so that the world can
	// prepare for them.
	Needs() []cluster.Fault
	// Possible returns nil if one of its faults can be injected in this world,
	// into these nodes, of which some may have roles, or if it has none; else why not
	// the first one.
	Possible(ctx context.Context, world cluster.World, nodes []cluster.Node, roles map[cluster.Node]string) error
	// Play injects faults until ctx ends or its schedule does. It returns with
	// everything healed, also if ctx has ended or a fault failed; what could
	// not be healed is its error.
	Play(context.Context, Stage) error
}

// A Stage is what a Nemesis works on.
type Stage struct {
	Cluster  cluster.Cluster
	World    cluster.World
	Duration time.Duration // of the faults phase
	Rand     *rand.Rand
	// Leader returns the node that leads now; nil if the system has no leader,
	// ever. An error is a reason to skip a fault that needs one.
	Leader func(context.Context) (cluster.Node, error)
	// Leaders returns the nodes that lead now, in all roles and shards. It may be nil.
	Leaders func(context.Context) ([]cluster.Node, error)
	// Roles are the target's.
	Roles []Role
	// LeaderTimeout is how long a call of Leader may need. It is zero if 200 ms is enough.
	LeaderTimeout time.Duration
	// Pace, if not nil, adapts a schedule to the speed of the system. A Nemesis calls it from one
	// goroutine before it injects or heals a fault, with that step's Type, Fault, family and Planned time, and
	// postpones its remaining steps by the result. Pace holds some faults until the system has
	// failed over, and waits for service before most. The waits extend a default Duration.
	Pace func(ctx context.Context, next history.Event) (waited time.Duration)
	// Announce, if not nil, takes the time until the Nemesis next injects or heals a fault, or zero if it may do so
	// at any moment. The trial thins its load until shortly before then. Without a call, the load stays full.
	Announce func(in time.Duration)
	// Versions is nil if the target has no Upgrade.
	Versions *versions.Versions
	// Maintenance is the target's.
	Maintenance Maintenance
	// Serves reports whether the node runs and has answered a request that was sent within the given
	// period. For a node without clients of its own, the cluster must have answered one. It may be nil.
	Serves func(node cluster.Node, within time.Duration) bool
	// CaughtUp reports whether a node that restarted with an empty disk so long ago can have its data again. Calm is
	// the part of that time without an outage. It may be nil.
	CaughtUp func(node cluster.Node, ago, calm time.Duration) bool
	// Updated returns the nodes that acknowledged each client's latest successful update, if that was sent within
	// the given period. If the workload declares no updates, its other operations count. It may be nil.
	Updated func(within time.Duration) []cluster.Node
	// AwaitsFailover reports whether the active fault with this number has removed a leader that has no successor
	// yet, or operations through the other nodes keep failing. It may be nil.
	AwaitsFailover func(fault int) bool
	// Join has the next node join that has never run, and Leave has one leave, which is killed
	// then; Cluster.Nodes follows. Both wait for each other, and return within the membership timeout, and
	// when the cluster has agreed, or with an error: that nobody knows, and then the next of
	// these calls asks again; or, errors.ErrUnsupported, that nothing was done. They are for a
	// Nemesis that needs cluster.MembersFault.
	Join  func(context.Context) (cluster.Node, error)
	Leave func(context.Context, cluster.Node) error
	// Change is like Join and Leave, but requests several changes at once: it calls the target's Join
	// and Leave concurrently. It returns the spare nodes that it has used. It may be nil.
	Change func(ctx context.Context, joins int, leaving []cluster.Node) ([]cluster.Node, error)
	// Attempt requests one change once, as an operator who gives up would: that a node leave or, if
	// leaving is empty, that a spare node join. It returns that node, and whether the cluster agreed.
	// If not, the request is repeated by the next Join, Leave or Change, or after all faults are
	// healed. It may be nil.
	Attempt func(ctx context.Context, leaving cluster.Node) (node cluster.Node, agreed bool, err error)
	// Liveness is the trial's part of a liveness check.
	Liveness *Liveness
	// Spares are the nodes that may join.
	Spares []cluster.Node
	// Lines calls told with each line that a node writes to its standard output or error
	// from now on, some milliseconds later, until ctx ends. Calls do not overlap.
	Lines func(ctx context.Context, told func(node cluster.Node, line string))
	// Record stamps the event with the run's clock and writes it down. It may
	// be called concurrently.
	Record func(history.Event)
}

// Liveness is the trial's part of a liveness check. At the end of the faults phase, a [Nemesis] heals
// a majority of the members, leaves the other faults in place, and calls Await.
type Liveness struct {
	// Claim says which faults may stay in place.
	Claim history.Availability
	// Possible returns why the check does not apply at the moment, or nil.
	Possible func() error
	// Await waits, within the recovery timeout, until the quorum acknowledges an update and a read,
	// and records a [history.Liveness] event. It may be called after the context of Play has ended.
	Await func(quorum []cluster.Node)
}
