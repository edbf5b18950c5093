package evidence

import (
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
)

// RecordUntested records what the cluster's limits have kept the trial from testing. The checker turns these events,
// which name neither a fault nor a node, into facts.
func RecordUntested(c cluster.Cluster, recorder *recording.Recorder) {
	if limited, ok := cluster.As[simlimits.Cluster](c); ok {
		for _, what := range limited.Untested() {
			recorder.Event(history.Event{Type: history.Trouble, Reason: what})
		}
	}
}

// WriteDeviations stores where the cluster has behaved unlike Linux, so that a failure can name it.
func WriteDeviations(c cluster.Cluster, recorder *recording.Recorder, dir string) error {
	if limited, ok := cluster.As[simlimits.Cluster](c); ok {
		return limited.Deviations().Write(filepath.Join(dir, history.LogsDir), time.Now().Add(-recorder.Now()))
	}
	return nil
}
