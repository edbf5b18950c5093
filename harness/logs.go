package harness

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/logwatch"
)

// DefaultLogPatterns match lines that no target may log: a Go panic, even a recovered one, a data
// race, and a segmentation fault in any language.
var DefaultLogPatterns = []*regexp.Regexp{
	regexp.MustCompile(`\bpanic(:| serving) `),
	regexp.MustCompile(`\bfatal error: `),
	regexp.MustCompile(`\bDATA RACE\b`),
	regexp.MustCompile(`\bSIGSEGV\b`),
}

// maxLogged is the most forbidden log lines that a trial records.
const maxLogged = 100

// logsIn returns the nodes' logs in a run directory.
func logsIn(dir string) logwatch.Dir { return logwatch.Dir(filepath.Join(dir, history.LogsDir)) }

// follow implements Stage.Lines.
func (r *run) follow(ctx context.Context, visit func(node cluster.Node, line string)) {
	logsIn(r.files).Follow(ctx, r.cluster.Nodes, visit)
}

// trimLogs limits the size of the logs until stop is called. A virtual world does that itself.
func (r *run) trimLogs() (stop func()) {
	if _, virtual := r.World.(cluster.Virtual); virtual {
		return func() {}
	}
	return logsIn(r.files).StartTrimming(func(message string) { r.tell("%s", message) })
}

// searchLogs records the forbidden lines in the nodes' output and in Target.LogFiles. Whatever
// could not be searched is recorded as trouble.
func (r *run) searchLogs(ctx context.Context) {
	trouble := func(node cluster.Node, err error) { r.trouble(node, fmt.Errorf("logs: %w", err)) }
	logs := logsIn(r.files)
	if files := r.Target.LogFiles; len(files) > 0 && !r.isShared() {
		r.onEach(ctx, r.cluster.Nodes(), func(ctx context.Context, node cluster.Node) error {
			return r.cluster.Collect(ctx, node, logs.Copies(node), files...)
		}, trouble)
		for _, pattern := range logs.Unmatched(files) {
			r.tell("no log file in any node's data directory matches %s", pattern)
		}
	}
	search := logwatch.Search{Dir: logs, Patterns: slices.Concat(DefaultLogPatterns, r.Target.LogPatterns), Spans: r.members.logged, Ignore: r.watch.quotes}
	var events []history.Event
	for _, node := range r.members.all() {
		found := search.Node(ctx, node)
		for _, match := range found.Matches {
			event := history.Event{Time: r.recorder.Now(), Type: history.Logged, Nodes: []string{node}, Detail: match.File, Reason: match.Line}
			if !match.Started.IsZero() {
				event.Took = time.Since(match.Started)
			}
			events = append(events, event)
		}
		for _, err := range found.Errors {
			trouble(node, err)
		}
		if found.FullDisk != "" && !r.harmsDisks(ctx) {
			trouble(node, fmt.Errorf("a disk was full, but no disk fault was injected: %s", found.FullDisk))
		}
	}
	for _, event := range events[:min(len(events), maxLogged)] {
		r.recorder.Event(event)
		r.tell("forbidden log line in %s: %s", event.Detail, event.Reason)
	}
	if len(events) > maxLogged {
		r.tell("%d more log lines match a forbidden pattern and were not recorded", len(events)-maxLogged)
	}
}

// A logSaver saves the lines that a disk fault removes from Target.LogFiles. The files are not
// exempt from the fault, because a pattern such as *.log may also match the system's data.
type logSaver struct {
	cluster.Injector
	run *run
}

func (s logSaver) HarmDisk(ctx context.Context, node cluster.Node, harm cluster.Harm) error {
	r := s.run
	fault := func() error { return s.Injector.HarmDisk(ctx, node, harm) }
	if !harm.AtRest() || len(r.Target.LogFiles) == 0 {
		return fault()
	}
	collect := func(dir string) error { return r.cluster.Collect(ctx, node, dir, r.Target.LogFiles...) }
	incomplete, err := logsIn(r.files).SaveLost(node, collect, fault)
	if incomplete != nil {
		r.trouble(node, fmt.Errorf("logs: lines may have been lost in a disk fault: %w", incomplete))
	}
	return err
}
