package drivers

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Controls are what a scenario needs of a trial besides the stage of a nemesis. All may be called concurrently.
type Controls struct {
	// Run calls the scenario's driver, and records that as an operation.
	Run func(context.Context, *Driver)
	// Do invokes an operation through the system's client at a node, and records it. It returns the client's error.
	Do func(context.Context, cluster.Node, history.Operation) (history.Value, error)
	// Follow calls visit for each line that a node writes after Follow has returned, until stop is called.
	Follow func(ctx context.Context, visit func(node cluster.Node, line string)) (stop func())
	// Prepared are the faults for which the cluster was built.
	Prepared []cluster.Fault
}

// Faults injects the faults of a scenario, one by one. Its methods may be called concurrently.
type Faults interface {
	// Inject takes faults in the syntax of a nemesis. It returns when they are in effect, or wait for their triggers.
	Inject(words string) error
	// Heal ends all faults and disarms all triggers.
	Heal() error
}
