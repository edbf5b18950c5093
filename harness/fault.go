package harness

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Fault is a custom fault of nodes that a [Target] defines. The command line, hunts and replays
// know it by name; nemesis.FamiliesOf converts it for a [Trial] written in Go.
type Fault struct {
	// Family has the fault's name and what it does to its victims. On must be history.OnNodes.
	history.Family
	// Inject and Heal act on one victim, under the rules of nemesis.Family. Heal may be nil.
	Inject, Heal func(context.Context, cluster.Cluster, cluster.Node) error
}
