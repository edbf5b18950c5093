// Package exits decides what it means when a node ends by itself. While the cluster starts, the node may be restarted.
// Later, the exit is a crash in the run's events, or the end of the trial if it says nothing about the system under test.
package exits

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
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/commands"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// Config is what a [Watch] needs.
type Config struct {
	Nodes         int // at the start
	Topology      topology.Topology
	Services      cluster.Services
	StartRestarts int                        // as in harness.Target
	HarmsDisks    func(context.Context) bool // whether the trial may inject faults of disks
	Logs          logwatch.Dir
	Secrets       *secrets.Set
	Guard         *guard.Guard
	Logf          func(format string, arguments ...any)
}

// A Watch records the nodes that end by themselves, from when the cluster serves
// until the history ends. One that ends before is why there can be no trial.
type Watch struct {
	Config
	// The caller sets these before a node starts.
	Members    *membership.Cluster
	Supervisor *supervise.Cluster

	early    chan error // the first that ended too early
	restarts startRestarts
	recent   chan struct{} // has a value if a crash has been recorded since it was last read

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

// NewWatch returns a watch of a cluster that has not started.
func NewWatch(config Config) *Watch {
	return &Watch{Config: config, early: make(chan error, 1), recent: make(chan struct{}, 1), quoted: map[cluster.Node][]string{}}
}

// Early receives the error of the first node that ends before the cluster serves, and is not restarted.
func (w *Watch) Early() <-chan error { return w.early }

// Crashes has a value if a crash has been recorded since it was last read.
func (w *Watch) Crashes() <-chan struct{} { return w.recent }

// Exited is a cluster.Spec's Exited.
func (w *Watch) Exited(node cluster.Node, status string) {
	if w.hasFinishedDriving(node, status) {
		w.Supervisor.Abandon(node)
		return
	}
	if w.Members.MayExit(node) {
		w.Supervisor.Abandon(node)
		w.Logf("%s exited while it was not a cluster member: %s", node, status)
		return
	}
	if !w.HarmsDisks(context.Background()) && slices.ContainsFunc(w.Logs.Tail(node), logwatch.ReportsFullDisk) {
		w.Lost(node, "exited and reported a full disk, but no disk fault was injected: "+status)
		return
	}
	if !w.restartEarly(node, status) {
		w.crashed(node, status)
	}
}

// excuse keeps the last lines of a node that was allowed to exit from counting as forbidden.
func (w *Watch) excuse(node cluster.Node) {
	lines := w.Logs.Tail(node)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.quoted[node] = append(w.quoted[node], lines...)
}

// crashed is told that a member ended by itself.
func (w *Watch) crashed(node cluster.Node, status string) {
	words := logwatch.FromCause(w.Logs.LastLines(node))
	told := logwatch.Shorten(words)
	earlier := w.restarts.of(node)
	hopeless := w.gaveUpOnAll(node, status)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.over:
		return
	case !w.serves:
		w.Supervisor.Abandon(node)
		select {
		case w.early <- tooEarly(node, append(earlier, w.describeExit(node, status)), hopeless):
		default:
		}
		return
	}
	invalidAccess := identity.IsInvalidAccess(status, strings.Join(told, "\n"))
	if limit := fatalLimit(w.Members.Cluster, node, w.ready, invalidAccess); limit != "" {
		w.Lost(node, fmt.Sprintf("ended (%s) %s", status, limit))
		return
	}
	event := history.Event{Type: history.Crash, Nodes: []string{node}, Role: w.Topology.Roles[node], Detail: status}
	event.Reason = stacks.WithoutArguments(strings.Join(told, "\n"))
	quoted := words[:len(told)]
	if w.HarmsDisks(context.Background()) {
		if count := w.Logs.DiskErrors(node); count > 0 {
			event.Activity = &history.Activity{Counts: map[history.Counter]int64{marks.DiskErrors: int64(count)}}
		}
		quoted = xslices.Filter(quoted, logwatch.IsAboutCrash) // The exit may be allowed, and must not hide a line that the target forbids.
	}
	w.supervise(&event)
	if layout := w.Topology; layout.IsDependency(node) && !layout.IsDriver(node) && !MayBeAllowed(event) {
		last := w.Secrets.Mask(strings.Join(append([]string{status}, told...), " | "))
		w.Lost(node, fmt.Sprintf("exited by itself (%s)%s; its role %s is a dependency, so that says nothing about the system under test",
			last, incident.StaysDown(event), layout.Roles[node]))
		return
	}
	if MayBeAllowed(event) {
		w.announceRestart(node, status)
	} else {
		w.crashes++
		w.quoted[node] = append(w.quoted[node], quoted...)
		w.Logf("%s exited by itself: %s", node, strings.Join(append([]string{status}, told...), " | "))
	}
	if w.record == nil {
		w.pending = append(w.pending, event)
		return
	}
	w.recordCrash(event)
}

func (w *Watch) recordCrash(event history.Event) {
	w.record(event)
	select {
	case w.recent <- struct{}{}:
	default:
	}
}

// SawCrash reports whether a crash has been recorded.
func (w *Watch) SawCrash() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.crashes > 0
}

// describeExit returns the status and the last output of a node that ended before the cluster served.
func (w *Watch) describeExit(node cluster.Node, status string) string {
	if w.seemsDaemonized(node, status) {
		status += " (a node must run in the foreground)"
	}
	return fmt.Sprintf("%s%s: %s", status, lastRefusal(w.Members.Cluster, node), w.Secrets.Mask(w.Logs.Excerpt(node)))
}

// tooEarly is the error of a node that ended before the cluster served. It begins with the first of its
// exits, because later ones may only be due to the files that the first left behind.
func tooEarly(node cluster.Node, exits []string, allExited bool) error {
	first, last := exits[0], exits[len(exits)-1]
	err := fmt.Errorf("%s exited before the cluster was ready: %s", node, first)
	if len(exits) == 1 {
		return err
	}
	if logwatch.MessageKind(last) != logwatch.MessageKind(first) {
		err = fmt.Errorf("%w; its last start ended with %s", err, last)
	}
	restarts := plural.Count(len(exits)-1, "restart")
	const setting = "start-restarts, or StartRestarts in Go"
	if allExited {
		return fmt.Errorf("%w; every node has exited again and again, so it got only %s (if they need more time, set %s)", err, restarts, setting)
	}
	return fmt.Errorf("%w; gave up after %s (if it only needs more time, raise %s)", err, restarts, setting)
}

// Begin says that the cluster serves now. It returns the error of a node that ended
// before.
func (w *Watch) Begin() error {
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

// RecordBy has crashes recorded from now on, and those since the beginning.
func (w *Watch) RecordBy(record func(history.Event)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.record = record
	for _, event := range w.pending {
		w.recordCrash(event)
	}
	w.pending = nil
}

// End returns when no crash is recorded any more.
func (w *Watch) End() {
	defer w.Supervisor.End()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.over = true
}

// Quotes returns whether a crash of the node has told that line.
func (w *Watch) Quotes(node cluster.Node, line string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Contains(w.quoted[node], line)
}

// hasFinishedDriving reports whether a node's exit is the regular end of its load.
func (w *Watch) hasFinishedDriving(node cluster.Node, status string) bool {
	return w.Topology.IsDriver(node) && status == commands.Exit(0).Error()
}
