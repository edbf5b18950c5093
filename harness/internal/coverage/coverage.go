// Package coverage measures what the faults of a trial affected. The checker derives the coverage of
// the trial from these counts.
package coverage

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// readingBudget bounds one reading of a cluster's counters. The nemesis waits for it.
	readingBudget = 5 * time.Second
	// maxListedPaths bounds the files and directories that a Coverage event names.
	maxListedPaths = 4
)

// A Meter counts what each fault affected, and what the system used during the whole run.
type Meter struct {
	cluster worlds.Metered // nil if the world counts nothing
	logf    func(format string, arguments ...any)

	mu     sync.Mutex
	first  *worlds.Activity // nil if that reading failed; likewise below
	latest *worlds.Activity
	active map[int]meteredFault // by fault number
}

type meteredFault struct {
	inject history.Event
	before *worlds.Activity
}

// Start takes the first reading. It must be called before the load starts. If c is nil, nothing is counted.
func Start(ctx context.Context, c worlds.Metered, logf func(string, ...any)) *Meter {
	m := &Meter{cluster: c, logf: logf, active: map[int]meteredFault{}}
	m.first = m.read(ctx)
	return m
}

func (m *Meter) read(ctx context.Context) *worlds.Activity {
	if m.cluster == nil || ctx.Err() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readingBudget)
	defer cancel()
	m.latest = nil
	if activity, err := m.cluster.Activity(ctx); err == nil {
		m.latest = &activity
	} else {
		m.logf("cannot read the counters for fault coverage: %v", err)
	}
	return m.latest
}

// Annotate adds to a Heal event what its fault affected.
func (m *Meter) Annotate(ctx context.Context, e *history.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if fault, active := m.active[e.Fault]; active && e.Type == history.Heal {
		delete(m.active, e.Fault)
		if after := m.read(ctx); after != nil && fault.before != nil {
			e.Activity = &history.Activity{Counts: affected(fault.inject, fault.before, after), Lost: lost(fault.inject, after)}
		}
	}
	family := e.Of()
	if e.Type != history.Inject || family.On != history.OnLinks && family.On != history.OnClocks && !family.OnDisks() {
		return
	}
	// The counters of effects stand still while no fault is active, so the latest reading
	// serves unless faults overlap. A fault that ends its nodes has had its effect already.
	if !family.Ends && (len(m.active) > 0 || m.latest == nil) {
		m.read(ctx)
	}
	m.active[e.Fault] = meteredFault{*e, m.latest}
}

// PowerLoss calls cut, which takes the power from some nodes outside the nemesis, and returns what that has discarded. The
// activity is nil if the world counts nothing.
func (m *Meter) PowerLoss(ctx context.Context, nodes []cluster.Node, cut func() error) (*history.Activity, error) {
	reading := func() *worlds.Activity {
		m.mu.Lock()
		defer m.mu.Unlock()
		return m.read(ctx)
	}
	before := reading()
	err := cut()
	after := reading()
	if before == nil || after == nil {
		return nil, err
	}
	loss := history.Event{Family: family.PowerLoss.Name, Nodes: nodes}
	return &history.Activity{Counts: affected(loss, before, after), Lost: lost(loss, after)}, err
}

// affected returns the effects of a fault on its victims between two readings.
func affected(inject history.Event, before, after *worlds.Activity) map[history.Counter]int64 {
	counts := map[history.Counter]int64{}
	for _, link := range inject.Directed() {
		if inject.Write != nil { // which left the link as it was
			counts[packetCounter(link)]++
		} else if usage, observed := after.Links[link]; observed {
			counts[packetCounter(link)] += usage.Faulted - before.Links[link].Faulted
		}
	}
	family := inject.Of()
	losesUnsynced := marks.RowOf(family).LosesUnsyncedData
	for _, node := range inject.Nodes {
		if usage, observed := after.Clocks[node]; observed && family.On == history.OnClocks {
			counts[history.ClockReads] += usage.Faulted - before.Clocks[node].Faulted
		}
		if usage, observed := after.Disks[node]; observed && family.DiskEffect() != "" {
			counts[family.DiskEffect()] += diskCounts(usage.Sub(before.Disks[node].DiskActivity))[family.DiskEffect()]
			if lost := usage.CommittedNamesLost - before.Disks[node].CommittedNamesLost; lost > 0 && losesUnsynced {
				counts[history.CommittedNamesLost] += lost
			}
		}
	}
	if family.DiskEffect() == history.FailedCalls && inject.Shape == sites.FailedCall { // which never reached the disk
		counts[history.FailedCalls]++
	}
	return counts
}

// lost describes what a fault has discarded, if it is a power loss.
func lost(inject history.Event, after *worlds.Activity) (sentences []string) {
	if !marks.RowOf(inject.Of()).LosesUnsyncedData {
		return nil
	}
	for _, node := range inject.Nodes {
		for _, sentence := range after.Disks[node].Lost {
			sentences = append(sentences, marks.AtNode(node, sentence))
		}
	}
	return sentences
}

func packetCounter(link cluster.Link) history.Counter {
	if link.OfClients() {
		return history.ClientPackets
	}
	return history.Packets
}

func diskCounts(a worlds.DiskActivity) map[history.Counter]int64 {
	return map[history.Counter]int64{
		history.DiskWrites: a.Writes, history.DiskSyncs: a.Syncs, history.BytesDropped: a.BytesDropped,
		history.BitsFlipped: a.BitsFlipped, history.FailedCalls: a.Failed, history.DelayedSyncs: a.Delayed,
	}
}

// Finish takes the last reading and returns the Coverage event. unlinked is the result of the cluster's
// Linked, and logFiles are the patterns of files that do not count as data.
func (m *Meter) Finish(ctx context.Context, unlinked error, logFiles []string) history.Event {
	activity := &history.Activity{Counts: map[history.Counter]int64{}}
	m.mu.Lock()
	if last := m.read(ctx); last != nil && m.first != nil {
		activity.Counts = totals(m.first, last)
		describeFiles(activity, last.Disks, logFiles)
	}
	m.mu.Unlock()
	if bypass, ok := errors.AsType[*worlds.Bypass](unlinked); ok {
		activity.Bypass, activity.BypassAddress = bypass.Link.String(), bypass.Address
	} else if unlinked != nil {
		activity.Counts[history.Packets] = 0
	}
	return history.Event{Type: history.Coverage, Activity: activity}
}

// totals returns what all nodes did between two readings.
func totals(first, last *worlds.Activity) map[history.Counter]int64 {
	counts := map[history.Counter]int64{}
	for link, usage := range last.Links {
		counts[packetCounter(link)] += usage.Total - first.Links[link].Total
	}
	for node, usage := range last.Clocks {
		counts[history.ClockReads] += usage.Total - first.Clocks[node].Total
	}
	for node, usage := range last.Disks {
		for counter, n := range diskCounts(usage.Sub(first.Disks[node].DiskActivity)) {
			counts[counter] += n
		}
	}
	return counts
}

// describeFiles sets the fields of activity that say whether the disks held the system's data.
func describeFiles(activity *history.Activity, disks map[cluster.Node]worlds.DiskUsage, logFiles []string) {
	mayHaveData, hasLogs := false, false
	others, outside := map[string]bool{}, map[string]bool{}
	for _, disk := range disks {
		mayHaveData = mayHaveData || disk.Changed == nil
		for name, size := range disk.Changed {
			switch {
			case path.Ext(name) == ".pid" || strings.HasSuffix(name, cluster.EvidenceSuffix) || paths.MatchAny(logFiles, name):
				others[name], hasLogs = true, true
			case size == 0:
				others[name] = true
			default:
				mayHaveData = true
			}
		}
		for _, dir := range disk.Outside {
			outside[dir] = true
		}
	}
	// A power loss may have removed or emptied a file before any reading found its data.
	mayHaveData = mayHaveData || !hasLogs && activity.Counts[history.BytesDropped] > 0
	if activity.Counts[history.DiskWrites] > 0 && !mayHaveData {
		activity.NoData, activity.OtherFiles = true, firstPaths(others)
	}
	activity.Outside = firstPaths(outside)
}

func firstPaths(set map[string]bool) []string {
	return slices.Sorted(maps.Keys(set))[:min(len(set), maxListedPaths)]
}
