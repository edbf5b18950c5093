package evidence

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// maxLogged is the most forbidden log lines that a trial records.
const maxLogged = 100

// SearchLogs records the lines in the nodes' output and log files that match a pattern and are not
// ignored. Whatever could not be searched is recorded as trouble.
func (c *Collector) SearchLogs(ctx context.Context, patterns []*regexp.Regexp, claim history.Claim, ignore func(cluster.Node, string) bool) {
	trouble := func(node cluster.Node, err error) { c.trouble(node, fmt.Errorf("logs: %w", err)) }
	logs := c.logs()
	if files := c.LogFiles; len(files) > 0 && !c.Shared {
		c.onEach(ctx, c.Members.Nodes(), func(ctx context.Context, node cluster.Node) error {
			return c.Members.Collect(ctx, node, logs.Copies(node), files...)
		}, trouble)
		for _, pattern := range logs.Unmatched(files) {
			c.Logf("no log file in any node's data directory matches %s", pattern)
		}
	}
	search := logwatch.Search{Dir: logs, Patterns: patterns, Harmless: c.IgnoreLogs, Spans: c.Members.Logged(), Ignore: ignore}
	accepts := policy.Of(claim).Accepts
	search.Known = func(line string) string { return accepts(identity.OfLine(line)).Text }
	var events []history.Event
	for _, node := range c.Members.All() {
		found := search.Node(ctx, node)
		for _, match := range found.Matches {
			event := history.Event{Time: c.Recorder.Now(), Type: history.Logged, Nodes: []string{node}, Detail: match.File, Reason: match.Line}
			if !match.Started.IsZero() {
				event.Took = time.Since(match.Started)
			}
			if match.Known != "" { // which must not use up the limit below
				c.Recorder.Event(event)
				continue
			}
			events = append(events, event)
		}
		for _, err := range found.Errors {
			trouble(node, err)
		}
		if found.FullDisk != "" && !c.HarmsDisks(ctx) {
			trouble(node, fmt.Errorf("a disk was full, but no disk fault was injected: %s", found.FullDisk))
		}
	}
	for _, event := range events[:min(len(events), maxLogged)] {
		c.Recorder.Event(event)
		c.Logf("forbidden log line in %s: %s", event.Detail, event.Reason)
	}
	if len(events) > maxLogged {
		c.Logf("%d more log lines match a forbidden pattern and were not recorded", len(events)-maxLogged)
	}
}

// SaveLogs returns an Injector that saves the lines that a disk fault removes from the log files. The
// files are not exempt from the fault, because a pattern such as *.log may also match the system's data.
func (c *Collector) SaveLogs(inner cluster.Injector) cluster.Injector { return logSaver{inner, c} }

type logSaver struct {
	cluster.Injector
	collector *Collector
}

func (s logSaver) HarmDisk(ctx context.Context, node cluster.Node, harm cluster.Harm) error {
	c := s.collector
	fault := func() error { return s.Injector.HarmDisk(ctx, node, harm) }
	if !harm.AtRest() || len(c.LogFiles) == 0 {
		return fault()
	}
	collect := func(dir string) error { return c.Members.Collect(ctx, node, dir, c.LogFiles...) }
	incomplete, err := c.logs().SaveLost(node, collect, fault)
	if incomplete != nil {
		c.trouble(node, fmt.Errorf("logs: lines may have been lost in a disk fault: %w", incomplete))
	}
	return err
}
