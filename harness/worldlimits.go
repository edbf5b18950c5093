package harness

import (
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
)

// A limitedCluster cannot give its nodes all that a real machine would.
type limitedCluster interface {
	// Refusals returns what a node's latest process was refused, and Deviations what any node was.
	Refusals(cluster.Node) *simlimits.Process
	Deviations() *simlimits.Log
	// Outgrown names the default limit that has ended a node's latest process, and how to set it. It is usually empty.
	Outgrown(cluster.Node) string
	// Untested returns clauses that say what the trial could not test as a result. They may follow the verdict.
	Untested() []string
}

// lastRefusal returns a remark for the status of a node that could not start, or "".
func lastRefusal(c cluster.Cluster, node cluster.Node) string {
	if limited, ok := cluster.As[limitedCluster](c); ok && limited.Refusals(node).Last() != "" {
		return " (the simulation had last refused " + limited.Refusals(node).Last() + ")"
	}
	return ""
}

// recordUntested records what the cluster's limits have kept the trial from testing. The checker turns these events,
// which name neither a fault nor a node, into facts.
func recordUntested(c cluster.Cluster, recorder *recording.Recorder) {
	if limited, ok := cluster.As[limitedCluster](c); ok {
		for _, what := range limited.Untested() {
			recorder.Event(history.Event{Type: history.Trouble, Reason: what})
		}
	}
}

// fatalLimit returns a clause on the limit of the simulation that explains why a node has just exited, or "".
// A lack of room does not explain an invalid access.
func fatalLimit(c cluster.Cluster, node cluster.Node, ready time.Time, invalidAccess bool) string {
	limited, ok := cluster.As[limitedCluster](c)
	if !ok {
		return ""
	}
	if limit := limited.Outgrown(node); limit != "" && !invalidAccess {
		return "at the simulation's default limit on its " + limit
	}
	if refused := limited.Refusals(node).Fatal(ready); refused != "" {
		return "after the simulation refused " + refused + "; test it in real time, or turn that feature off"
	}
	return ""
}

// writeDeviations stores where the cluster has behaved unlike Linux, so that a failure can name it.
func writeDeviations(c cluster.Cluster, recorder *recording.Recorder, dir string) error {
	if limited, ok := cluster.As[limitedCluster](c); ok {
		return limited.Deviations().Write(filepath.Join(dir, history.LogsDir), time.Now().Add(-recorder.Now()))
	}
	return nil
}
