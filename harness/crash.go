package harness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// A watch records the nodes that end by themselves, from when the cluster serves
// until the history ends. One that ends before is why there can be no trial.
type watch struct {
	trial      *trialPlan
	guard      *guard.Guard
	members    *membership.Cluster
	logs       logwatch.Dir // where the nodes' logs are
	early      chan error   // the first that ended too early
	restarts   startRestarts
	supervisor *supervise.Cluster
	recent     chan struct{} // has a value if a crash has been recorded since it was last read

	mu        sync.Mutex
	serves    bool
	ready     time.Time // since when it serves
	over      bool
	crashes   int
	announced []cluster.Node // as having been restarted
	record    func(history.Event)
	pending   []history.Event // from before there was a recorder
	quoted    map[cluster.Node][]string
}

func newWatch(t *trialPlan, g *guard.Guard, logs logwatch.Dir) *watch {
	return &watch{trial: t, guard: g, logs: logs, early: make(chan error, 1), recent: make(chan struct{}, 1), quoted: map[cluster.Node][]string{}}
}

// exited is a cluster.Spec's Exited.
func (w *watch) exited(node cluster.Node, status string) {
	if w.trial.hasFinishedDriving(node, status) {
		w.supervisor.Abandon(node)
		return
	}
	if w.members.MayExit(node) {
		w.supervisor.Abandon(node)
		w.trial.tell("%s exited while it was not a cluster member: %s", node, status)
		return
	}
	if !w.trial.harmsDisks(context.Background()) && slices.ContainsFunc(w.logs.Tail(node), logwatch.ReportsFullDisk) {
		w.lost(node, "exited and reported a full disk, but no disk fault was injected: "+status)
		return
	}
	if !w.restartEarly(node, status) {
		w.crashed(node, status)
	}
}

// excuse keeps the last lines of a node that was allowed to exit from counting as forbidden.
func (w *watch) excuse(node cluster.Node) {
	lines := w.logs.Tail(node)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.quoted[node] = append(w.quoted[node], lines...)
}

// crashed is told that a member ended by itself.
func (w *watch) crashed(node cluster.Node, status string) {
	words := logwatch.FromCause(w.logs.LastLines(node))
	told := logwatch.Shorten(words)
	earlier := w.restarts.of(node)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.over:
		return
	case !w.serves:
		w.supervisor.Abandon(node)
		select {
		case w.early <- tooEarly(node, append(earlier, w.describeExit(node, status))):
		default:
		}
		return
	}
	invalidAccess := identity.IsInvalidAccess(status, strings.Join(told, "\n"))
	if limit := fatalLimit(w.members.Cluster, node, w.ready, invalidAccess); limit != "" {
		w.lost(node, fmt.Sprintf("ended (%s) %s", status, limit))
		return
	}
	event := history.Event{Type: history.Crash, Nodes: []string{node}, Role: w.trial.layout.Roles[node], Detail: status}
	event.Reason = stacks.WithoutArguments(strings.Join(told, "\n"))
	quoted := words[:len(told)]
	if w.trial.harmsDisks(context.Background()) {
		if count := w.logs.DiskErrors(node); count > 0 {
			event.Activity = &history.Activity{Counts: map[history.Counter]int64{marks.DiskErrors: int64(count)}}
		}
		quoted = xslices.Filter(quoted, isAboutCrash) // The exit may be allowed, and must not hide a line that the target forbids.
	}
	w.supervise(&event)
	if layout := w.trial.layout; layout.IsDependency(node) && !layout.IsDriver(node) && !mayBeAllowed(event) {
		last := w.trial.secrets.Mask(strings.Join(append([]string{status}, told...), " | "))
		w.lost(node, fmt.Sprintf("exited by itself (%s)%s; its role %s is a dependency, so that says nothing about the system under test",
			last, incident.StaysDown(event), layout.Roles[node]))
		return
	}
	if mayBeAllowed(event) {
		w.announceRestart(node, status)
	} else {
		w.crashes++
		w.quoted[node] = append(w.quoted[node], quoted...)
		w.trial.tell("%s exited by itself: %s", node, strings.Join(append([]string{status}, told...), " | "))
	}
	if w.record == nil {
		w.pending = append(w.pending, event)
		return
	}
	w.recordCrash(event)
}

func (w *watch) recordCrash(event history.Event) {
	w.record(event)
	select {
	case w.recent <- struct{}{}:
	default:
	}
}

// sawCrash reports whether a crash has been recorded.
func (w *watch) sawCrash() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.crashes > 0
}

// describeExit returns the status and the last output of a node that ended before the cluster served.
func (w *watch) describeExit(node cluster.Node, status string) string {
	if w.seemsDaemonized(node, status) {
		status += " (a node must run in the foreground)"
	}
	return fmt.Sprintf("%s%s: %s", status, lastRefusal(w.members.Cluster, node), w.trial.secrets.Mask(w.logs.Excerpt(node)))
}

// tooEarly is the error of a node that ended before the cluster served. It begins with the first of its
// exits, because later ones may only be due to the files that the first left behind.
func tooEarly(node cluster.Node, exits []string) error {
	first, last := exits[0], exits[len(exits)-1]
	err := fmt.Errorf("%s exited before the cluster was ready: %s", node, first)
	if len(exits) == 1 {
		return err
	}
	if messageKind(last) != messageKind(first) {
		err = fmt.Errorf("%w; its last start ended with %s", err, last)
	}
	return fmt.Errorf("%w; gave up after %s (if it only needs more time, raise start-restarts, or StartRestarts in Go)", err, plural.Count(len(exits)-1, "restart"))
}

// begin says that the cluster serves now. It returns the error of a node that ended
// before.
func (w *watch) begin() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.serves, w.ready = true, time.Now()
	select {
	case err := <-w.early:
		return err
	default:
		return nil
	}
}

// recordBy has crashes recorded from now on, and those since the beginning.
func (w *watch) recordBy(record func(history.Event)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.record = record
	for _, event := range w.pending {
		w.recordCrash(event)
	}
	w.pending = nil
}

// end returns when no crash is recorded any more.
func (w *watch) end() {
	defer w.supervisor.End()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.over = true
}

// quotes returns whether a crash of the node has told that line.
func (w *watch) quotes(node cluster.Node, line string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Contains(w.quoted[node], line)
}
