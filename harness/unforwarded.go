package harness

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/world/stopsignal"
)

const unforwardedWarning = "On %s, %s. Docker signals only the main process and kills the others, which may lose data. " +
	"Start the server with exec, or pass the signal on and wait for its exit."

// reportUnforwardedStop warns of the first node whose server did not get a stop signal from its parent.
func reportUnforwardedStop(c cluster.Cluster, result *checker.Result) {
	const longestClause = 160
	reporter, ok := cluster.As[stopsignal.Reporter](c)
	if !ok {
		return
	}
	for _, node := range cluster.Names(MaxNodes) {
		if clause := reporter.Unforwarded(node); clause != "" {
			result.Notes = append(result.Notes, fmt.Sprintf(unforwardedWarning, node, oneline.Escape(clause, longestClause)))
			return
		}
	}
}
