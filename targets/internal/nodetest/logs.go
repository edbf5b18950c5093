package nodetest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/replicas"
)

// Logs reads the nodes' own logs, as a trial does in the end, and fails the test if they are
// not whole or break a property.
func (c *Cluster) Logs(target harness.Target) replicas.Report {
	c.t.Helper()
	run := &history.Run{Manifest: history.Manifest{Nodes: c.Nodes()}, Steps: map[string][]history.Step{}}
	for _, node := range c.Nodes() {
		dir := c.t.TempDir()
		if err := c.Collect(c.t.Context(), node, dir, target.ReplicatedLog.Files...); err != nil {
			c.t.Fatal(err)
		}
		steps, err := target.ReplicatedLog.Read(dir)
		if err != nil {
			c.t.Errorf("the log of %s: %v", node, err)
		}
		run.Steps[node] = steps
	}
	report, violations := replicas.Judge(run)
	for _, violation := range violations {
		c.t.Errorf("%s: %s", violation.Anomaly, violation.Sentence)
	}
	c.t.Log(report)
	return report
}

// Elected waits until a node has logged that it leads, as the target's Elected has it.
func (c *Cluster) Elected(target harness.Target) {
	c.t.Helper()
	c.Eventually(func(context.Context) error {
		for _, node := range c.Nodes() {
			for _, file := range []string{"stdout.log", "stderr.log"} {
				text, err := os.ReadFile(filepath.Join(c.logs, node, file))
				for line := range strings.Lines(string(text)) {
					if err == nil && target.Elected.MatchString(strings.TrimSpace(line)) {
						return nil
					}
				}
			}
		}
		return fmt.Errorf("no log has a line that matches %s", target.Elected)
	})
}
