package caller

import (
	"context"
	"io"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// LastLook is how long a node that the last operations bring down may take to exit.
const LastLook = 250 * time.Millisecond

// A Deployment is a cluster that is ready, as Args.Visit gets it.
type Deployment struct {
	World    string
	Seed     uint64
	Cluster  cluster.Cluster
	Topology topology.Topology
	Clients  Clients
	Guard    *guard.Guard
	Secrets  *secrets.Set

	StartTime       time.Duration // until the cluster served
	RecoveryTimeout time.Duration

	// AskLeader is nil if the target has no function that names a leader.
	AskLeader func(context.Context) (cluster.Node, error)
	// Health returns the health check of a node, or nil.
	Health func(cluster.Node) func(context.Context) error
	// OnCrash has a function called for each node that has ended by itself, or does so later. Only the checker can say
	// whether an exit that may be allowed was a crash.
	OnCrash func(func(crash history.Event, mayBeAllowed bool))
}

// Clients opens the clients of a [Deployment].
type Clients struct {
	Nodes   []cluster.Node // that serve
	Lacks   []history.Kind // the operations that the clients or the target lack
	Timeout time.Duration  // of one call

	// Open returns a harness.Client, which Shut closes.
	Open func(context.Context, cluster.Node) (io.Closer, error)
	Shut func(io.Closer) error
	// Session opens a client and binds a harness.Workload to it.
	Session func(ctx context.Context, workload capability.Workload, node cluster.Node) (*session.Session, error)
}
