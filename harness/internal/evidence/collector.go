// Package evidence copies the nodes' data, log files and replicated logs into the run directory, and
// searches the logs for forbidden lines.
package evidence

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// copyBudget limits each step that is taken on all nodes at once: pause, copy and resume.
const copyBudget = 30 * time.Second

// A Collector collects the evidence of one trial.
type Collector struct {
	Members    *membership.Cluster
	Recorder   *recording.Recorder
	Guard      *guard.Guard
	Logf       func(format string, arguments ...any)
	Dir        string                     // the run directory
	Files      string                     // its name inside the simulation, if there is one
	Virtual    bool                       // whether time stands still during a copy
	Shared     bool                       // whether the cluster is attached, and must be left alone
	HarmsDisks func(context.Context) bool // reports whether there may be disk faults

	// LogFiles, IgnoreLogs, Elected, ReplicatedFiles and ReadReplicated are from the target.
	LogFiles        []string
	IgnoreLogs      []*regexp.Regexp
	Elected         *regexp.Regexp // nil unless one term sequence covers the whole cluster
	ReplicatedFiles []string
	ReadReplicated  func(dir string) ([]history.Step, error)
	Logbook         *Logbook
}

func (c *Collector) logs() logwatch.Dir { return logwatch.Dir(filepath.Join(c.Files, history.LogsDir)) }

// Snapshot copies the data of all nodes while they are paused, and records failures as trouble.
func (c *Collector) Snapshot(ctx context.Context) {
	c.onEach(ctx, c.copyData(ctx, c.trouble), c.Members.Resume, c.trouble)
}

// KeepData copies the data of all nodes, unless there is a snapshot. It leaves the nodes paused.
func (c *Collector) KeepData(ctx context.Context) {
	dir := filepath.Join(c.Dir, history.DataDir)
	if _, err := os.Stat(dir); err == nil || ctx.Err() != nil || c.Shared {
		return
	}
	c.Logf("found a violation; copying the nodes' data …")
	c.copyData(ctx, nil)
}

// copyData pauses the running nodes, which it returns, and copies the data of all nodes.
func (c *Collector) copyData(ctx context.Context, failed func(cluster.Node, error)) (paused []cluster.Node) {
	if c.Shared {
		return nil
	}
	paused = c.pauseAll(ctx, failed)
	c.onEach(ctx, c.Members.All(), func(ctx context.Context, node cluster.Node) error {
		return c.Members.Collect(ctx, node, filepath.Join(c.Dir, history.DataDir, node))
	}, failed)
	return paused
}

// pauseAll pauses the running nodes and returns them.
func (c *Collector) pauseAll(ctx context.Context, failed func(cluster.Node, error)) (paused []cluster.Node) {
	if c.Virtual {
		return nil
	}
	paused = xslices.Filter(c.Members.Nodes(), func(node cluster.Node) bool { return c.Members.State(node) == cluster.Running })
	c.onEach(ctx, paused, c.Members.Pause, failed)
	return paused
}

// EndWriting kills the nodes if there may be disk faults. Until then, the kernel may cache their
// unsynced writes; see cluster.Cluster.Collect.
func (c *Collector) EndWriting(ctx context.Context) {
	if c.HarmsDisks(ctx) && !c.Shared {
		c.onEach(ctx, c.Members.Nodes(), c.Members.Kill, c.trouble)
	}
}

// trouble records that a node's evidence is incomplete.
func (c *Collector) trouble(node cluster.Node, err error) {
	c.Recorder.Event(history.Event{Type: history.Trouble, Nodes: []string{node}, Reason: err.Error()})
}

// onEach calls act for all nodes concurrently. It logs each error, and passes it to failed if that is not nil.
func (c *Collector) onEach(ctx context.Context, nodes []cluster.Node, act func(context.Context, cluster.Node) error, failed func(cluster.Node, error)) {
	ctx, cancel := context.WithTimeout(ctx, copyBudget)
	defer cancel()
	concurrently.Do(nodes, func(node cluster.Node) {
		err := act(ctx, node)
		if err == nil {
			return
		}
		c.Logf("%v", err)
		if failed != nil {
			failed(node, err)
		}
	})
}
