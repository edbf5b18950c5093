package simlimits

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Cluster cannot give its nodes all that a real machine would.
type Cluster interface {
	// Refusals returns what a node's latest process was refused, and Deviations what any node was.
	Refusals(cluster.Node) *Process
	Deviations() *Log
	// Outgrown names the default limit that has ended a node's latest process, and how to set it. It is usually empty.
	Outgrown(cluster.Node) string
	// Untested returns clauses that say what the trial could not test as a result. They may follow the verdict.
	Untested() []string
}
