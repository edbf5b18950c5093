package pacer

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Source is the load by which a trial is paced: the clients, or else the drivers.
type Source struct {
	Kinds func() history.Kinds
	// Quick means that the requests show when the system serves, and pinned that each needs only one node.
	Quick, Pinned bool
	// These are fields of a Stage.
	Serves  func(cluster.Node, time.Duration) bool
	Updated func(time.Duration) []cluster.Node
	// Led is that of a pacing.Config.
	Led func() time.Duration
}
