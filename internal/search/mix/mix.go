// Package mix chooses the configuration of each seed of a hunt.
//
// No single configuration finds every bug, because a fault that is in all trials can hide a bug in
// all of them (Groce et al., "Swarm testing", ISSTA 2012). Each seed therefore has only a few kinds
// of faults, and its own workload, cluster size and settings. It chooses only among faults that a
// correct system must survive.
//
// Each such choice is a dimension with weighted options, and [deal] makes them all.
//
// # Adding an option
//
// Add it to a dimension, never as a share of the seeds. What the search learns must depend neither on real time nor on
// the order in which trials finish. A pattern of faults describes a class of bugs; the schedule of one known bug
// belongs in a regression test.
//
// Every option takes seeds from the others, so it must earn its place with a bug that hunts miss, or find less often,
// without it. To test that, remove it and compare hunts from several seeds, on these bugs:
//
//   - Episodes (two faults at one node, reads through a new leader, crashes during a catch-up, a single node):
//     lease-wall-clock in benchmarks/unseen; ignored-snapshot, commit-before-snapshot and lone-voter-read in
//     benchmarks/reported.
//   - Links that keep stalling: b8 in benchmarks/unseen.
//   - Faults at sites, large values and full disks: overwrite-in-place, long-record-dropped and short-write in
//     benchmarks/classicbugs.
//   - Old clusters, the POSIX rule and wrong clocks: install-not-saved and snapshot-index-race, wal-no-dir-sync, and
//     lease-wall-clock in benchmarks/unseen.
//   - Delayed goroutines (delayLevels in package sim): late-fill in harness/cluster/sim/testdata/cachedstore.
//   - Workloads favored for the code they reach: the half "develop" of benchmarks/reported.
//   - Delayed lock holders in a Main (HolderGap in package sim): shared-lock and other-lock in
//     rashomontest/holders_test.go.
//   - All settings changed together, few or many clients, and a single node: etcd's bugs 19179, 17780 and 14370 in
//     docs/results/published-bugs.md.
//
// The search does not schedule the messages of an election, because that is not known to find more bugs.
package mix

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

const ms = time.Millisecond

// Config says what a hunt tests and what its seeds may vary.
type Config struct {
	// Trial has the target and the world.
	Trial harness.Trial
	// Fixed has the fields that every seed keeps. The target's Defaults are kept too. A Nemesis
	// without explicit timing only limits the faults that seeds choose from.
	Fixed spec.Trial
	// KeepTrial also keeps the non-zero fields of Trial. Draw leaves them unset.
	KeepTrial bool
	// Workloads are those that a seed may name. If there are none, it names no workload.
	Workloads []harness.Workload
	// Families are custom faults. Those that set ByName are left out.
	Families []nemesis.Family
	// Repeats means that trials run on the deterministic runtime, which can pause simulated nodes.
	Repeats bool
	// Ages, if not nil, ages the trial's cluster once, and returns the ages to start from. It stops after the given
	// number of writes or, if that is 0, when the coverage stops growing.
	Ages func(t spec.Trial, writes int) ([]aging.Start, error)
	// KeepsGoing means that the hunt continues after a finding, which most later seeds should then avoid.
	KeepsGoing bool
	// Run, if not nil, runs a trial that is none of the seeds. Without it, no seed chooses a value size, and
	// the failover time stays unknown.
	Run func(spec.Trial) (checker.Result, error)
}

// A Mix chooses the trials of one hunt. It is safe for concurrent use.
type Mix struct {
	fixed          spec.Trial // including what KeepTrial keeps
	kept           spec.Trial // what KeepTrial keeps
	target         harness.Target
	virtual        bool
	attached       bool // the cluster is one that the user runs
	nodes          []option[int]
	workloads      []option[string]
	deleting       []option[string] // the workloads in which seeds may delete
	ignoresDeletes bool
	request        request
	wholeFamilies  []string // of the fixed faults
	families       []nemesis.Family
	dealer         dealer
	faults         vocabulary
	posix          bool                                         // power losses may have that mode
	values         *valueSupport                                // nil if no seed chooses a value size
	learner        *learner                                     // nil if the faults are fixed
	ages           func(spec.Trial, int) ([]aging.Start, error) // nil if no seed starts from an old cluster

	// freeServer means that the target is an unmodified server in simulation, and that seeds choose
	// its faults and their timing. Only then do they vary the tempo, the values and the sites.
	freeServer bool
	run        func(spec.Trial) (checker.Result, error)
	failover   failoverTrial
	episodes   *episodeSpace // nil if no seed has any

	replaced [len(optionalSorts)]atomic.Pointer[error] // the first reason for each
	avoided  sync.Map                                  // see Avoided
}

// fieldsOf returns the settings of t that every seed keeps.
func fieldsOf(t harness.Trial) spec.Trial {
	fields := spec.Of(t)
	fields.Seed, fields.Age = 0, 0 // Every drawn trial names these itself.
	if t.Workload != nil {
		fields.Workload = t.Workload.Name()
	}
	if t.Nemesis != nil {
		fields.Nemesis = t.Nemesis.Name()
	}
	if schedule, ok := t.Nemesis.(nemesis.Schedule); ok {
		fields.Interval = schedule.Interval
	}
	return fields
}

// Draw returns the trial of a seed. Index counts the hunt's trials from 0. Draw waits until the earlier ones have
// been drawn, and Learn has been called for those that this one learns from: at most the first three quarters.
// It fails only if ctx ends.
func (m *Mix) Draw(ctx context.Context, index, seed uint64) (spec.Trial, error) {
	done, err := m.dealer.await(ctx, index)
	if err != nil {
		return spec.Trial{}, err
	}
	defer done()
	var learned knowledge
	if m.learner != nil {
		if learned, err = m.learner.await(ctx, index); err != nil {
			return spec.Trial{}, err
		}
	}
	if t := m.fixed; t.Replay != "" {
		t.Seed = seed
		return t, nil
	}
	d := newDraw(index, seed, learned, m.dealer.dealt)
	return m.finish(d, m.drawSeed(d)), nil
}

// drawSeed makes all choices of a seed.
func (m *Mix) drawSeed(d *draw) plan {
	if m.freeServer && d.index == 0 {
		m.failover = m.measureFailover(d.seed())
		if m.failover.matters {
			return m.failover.plan
		}
	}
	if p, ok := m.drawLossBound(d); ok {
		return p
	}
	d.drawAvoided()
	if len(d.avoided) > 0 {
		m.avoided.Store(d.seed(), d.avoided)
	}
	p, hasEpisodes := m.drawEpisodes(d)
	if !hasEpisodes {
		p = m.drawWithSites(d)
		if len(d.avoided) > 0 {
			p.faults = m.withoutAvoided(d, p.faults)
		}
		m.keepTombstones(&p)
	}
	m.outlastStaleness(d, &p)
	p.posix = m.drawPOSIX(d, p)
	return p
}

// finish turns a drawn trial into the one that Draw returns.
func (m *Mix) finish(d *draw, p plan) spec.Trial {
	p.Seed = d.seed()
	p.choices = d.choices
	if p.Deletes == 0 && m.drawsDeletes(p.Workload) {
		p.Deletes = noDeletes
	}
	if m.learner == nil {
		return m.withoutKept(p.Trial)
	}
	m.learner.expect(d.index, p)
	words := m.request.appliedTo(p.faults)
	if p.posix {
		words = xslices.Map(words, underPOSIX)
	}
	p.Nemesis = words.String()
	return m.withoutKept(p.Trial)
}

// Learn reads the logs and the result of a finished trial. It must be called for every index that was drawn, with an
// empty runDir if the trial left none.
func (m *Mix) Learn(index uint64, runDir string) {
	if m.learner != nil {
		m.learner.learn(index, runDir)
	}
}

// Longest returns the largest sum of warm-up, faults phase and recovery that Draw can return.
func (m *Mix) Longest() time.Duration {
	_, opening := m.lossBoundFaults()
	longest := cmp.Or(m.fixed.Quiet, warmup)
	longest += cmp.Or(m.fixed.Duration, longestStretched+opening)
	longest += cmp.Or(m.fixed.Recovery, max(m.recovery(), m.longStaleness()))
	if len(m.deleting) > 0 {
		longest += 2 * m.longestAbsence() // with its warm-up and recovery
	}
	return longest
}

// withoutKept clears the fields of t that come from Config.Trial.
func (m *Mix) withoutKept(t spec.Trial) spec.Trial {
	kept := m.kept.Fields()
	for i, field := range t.Fields() {
		if field.Flag != "set" && slices.Equal(field.Words(), kept[i].Words()) {
			field.Clear()
		}
	}
	t.Settings = maps.Clone(t.Settings) // so that callers do not share a map
	return t
}
