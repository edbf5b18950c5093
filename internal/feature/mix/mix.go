// Package mix chooses the configuration of each seed of a hunt.
//
// No single configuration finds every bug, because a fault that is in all trials can hide a bug in
// all of them (Groce et al., "Swarm testing", ISSTA 2012). Each seed therefore has only a few kinds
// of faults, and its own workload, cluster size and settings. It chooses only among faults that a
// correct system must survive.
//
// Each such choice is a dimension with weighted options, and [deal] makes them all.
package mix

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
	"github.com/rashomon-io/rashomon/internal/world/aging"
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
	// TriesPOSIX lets seeds apply the POSIX rule for file names although the target does not claim it. See [Mix.OnExt4].
	TriesPOSIX bool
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
	nodes          []option[int]
	workloads      []option[string]
	deleting       []option[string] // the workloads in which seeds may delete
	ignoresDeletes bool
	request        request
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

	replaced [len(optionalSorts)]atomic.Pointer[error] // the first reason for each
	onExt4   sync.Map                                  // see OnExt4
	avoided  sync.Map                                  // see Avoided
}

// New returns the mix of a hunt.
func New(ctx context.Context, c Config) *Mix {
	m := &Mix{fixed: c.Fixed, target: c.Trial.Target, families: c.Families, run: c.Run, dealer: dealer{dealt: map[string]uint64{}}}
	if c.Fixed.Replay != "" {
		return m
	}
	c.Trial.World = cmp.Or(c.Trial.World, m.target.World)
	_, m.virtual = c.Trial.World.(cluster.Virtual)
	attached, isAttached := c.Trial.World.(cluster.Standing)
	if c.KeepTrial {
		m.kept = fieldsOf(c.Trial)
		m.fixed = m.fixed.Or(m.kept)
	}
	m.fixed.Age = cmp.Or(m.fixed.Age, c.Trial.Age) // even if it is kept, because the owner of the workers ages the cluster
	d := m.target.Defaults
	if isAttached {
		d.Nodes = 0
	}
	m.fixed = m.fixed.WithDefaults(d)
	size := cmp.Or(m.fixed.Nodes, len(m.target.Services.Names))
	if isAttached {
		size = cmp.Or(m.fixed.Nodes, attached.Size())
	}
	if size == 0 && len(m.target.Roles) == 0 {
		m.nodes = possibleSizes(ctx, c, m.fixed.Nemesis)
	}
	if m.fixed.Age > 0 { // or every seed would have to age a cluster
		m.fixed.Nodes, m.nodes = cmp.Or(m.fixed.Nodes, m.fewestNodes()), nil
	}
	if m.fixed.Workload == "" {
		m.workloads = servedWorkloads(ctx, c)
	}
	if m.isLeaderless() {
		m.workloads = xslices.Map(m.workloads, withOwnMerge)
	}
	m.deleting = m.deletingWorkloads(ctx, c)
	if m.fixed.Nemesis != "" {
		m.request = requestedFaults(c, m.fixed)
	}
	switch {
	case m.fixed.Nemesis == "" || m.request.asked.OnlyLimits:
		m.fixed.Nemesis, m.request.words = "", nil
		m.faults = newVocabulary(ctx, c, size).without(m.request.asked.Without)
	case len(m.request.words) > 0:
		m.faults = m.request.restrict(ctx, c, size)
	default:
		return m
	}
	m.learner = newLearner(newAvoidance(m.target.Claim, c.KeepsGoing))
	if m.virtual && len(m.nodes) > 0 && len(m.faults.forSize(outages, 1)) > 0 {
		m.nodes = append(slices.Clip(m.nodes), singleNode)
	}
	m.posix = m.faults != nil && (c.TriesPOSIX || policy.Of(m.target.Claim).POSIX()) && (!m.virtual || programs.Unmodified(m.target))
	m.freeServer = m.virtual && m.fixed.Interval == 0 && len(m.fixed.Waits) == 0 && programs.Unmodified(m.target)
	if m.freeServer {
		m.values = newValueSupport(ctx, c, m.fixed)
		f := m.fixed
		freeLoad := f.Rate == 0 && f.Duration == 0 && max(f.Operations, f.Concurrency, f.ValueSize, c.Trial.ValueSize, f.Age) == 0
		if freeLoad && len(m.target.Roles) == 0 && programs.UsesPackages(m.target) && m.agingWorkload() != "" {
			m.ages = c.Ages
		}
	}
	return m
}

// fieldsOf returns the settings of t that every seed keeps.
func fieldsOf(t harness.Trial) spec.Trial {
	fields := spec.Trial(settings.Of(settings.InTrial(&t)))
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
	if m.freeServer && index == 0 {
		m.failover = m.measureFailover(seed)
		if m.failover.matters {
			return m.finish(d, m.failover.plan), nil
		}
	}
	if p, ok := m.drawLossBound(d); ok {
		return m.finish(d, p), nil
	}
	d.drawAvoided()
	p := m.drawWithSites(d)
	if len(d.avoided) > 0 {
		p.faults = m.withoutAvoided(d, p.faults)
		m.avoided.Store(seed, d.avoided)
	}
	m.keepTombstones(&p)
	m.outlastStaleness(d, &p)
	p.posix = m.posix && p.faults.has(fault.losesUnsyncedData) && (m.policy(p.Workload).POSIX() || !learned.failsPOSIX) && deal(d, "posix", []option[bool]{{true, 3}, {false, 1}})
	return m.finish(d, p), nil
}

// finish turns a drawn trial into the one that Draw returns.
func (m *Mix) finish(d *draw, p plan) spec.Trial {
	p.Seed, p.choices = d.firstSeed+d.index, d.choices
	if m.learner == nil {
		return m.withoutKept(p.Trial)
	}
	m.learner.expect(d.index, p)
	p.faults = xslices.Map(p.faults, func(f fault) fault {
		f.IfSupported = slices.Contains(m.request.optional, f.Family)
		return f
	})
	if p.faults.has(fault.skewsClocks) {
		p.faults = append(p.faults, m.request.skewLimit()...)
	}
	p.Nemesis = p.faults.String()
	if p.posix {
		onExt4 := p.Nemesis
		p.Nemesis = faults(xslices.Map(p.faults, func(f fault) fault {
			if f.losesUnsyncedData() {
				f.Mode = string(cluster.POSIX)
			}
			return f
		})).String()
		m.onExt4.Store(d.index, onExt4)
	}
	return m.withoutKept(p.Trial)
}

// OnExt4 returns the trial of an index under ext4's rule for file names, if Draw has given it the stricter one of POSIX
// although the target does not claim that. Most users need not care about a failure that ext4 would have prevented.
func (m *Mix) OnExt4(index uint64, drawn spec.Trial) (spec.Trial, bool) {
	expression, ok := m.onExt4.LoadAndDelete(index)
	drawn.Nemesis, _ = expression.(string)
	return drawn, ok && !m.policy(cmp.Or(drawn.Workload, m.fixed.Workload)).POSIX()
}

// Not every system can run these sorts of seed, and a hunt must not fail because it tried.
const (
	oldClusterSeeds = iota
	singleNodeSeeds
	largeValueSeeds
	pacedSeeds
)

var optionalSorts = [...]string{"start from an old cluster", "run on a single node", "use large values", "fit their faults to the failover time"}

// Replace returns another trial for a seed whose first one could not be run, or false if the failure stands.
func (m *Mix) Replace(index uint64, failed spec.Trial, reason error) (spec.Trial, bool) {
	sort := slices.Index([]bool{failed.Age > 0 && m.ages != nil, failed.Nodes == 1 && len(m.nodes) > 0, failed.ValueSize > 0 && m.values != nil}, true)
	if sort < 0 {
		return failed, false
	}
	m.replaced[sort].CompareAndSwap(nil, &reason)
	m.onExt4.Delete(index)
	m.avoided.Delete(failed.Seed)
	d := newDraw(index, failed.Seed, knowledge{}, map[string]uint64{}) // out of turn, so with decks of its own
	p := m.draw(d, m.fixed.Or(spec.Trial{Nodes: m.fewestNodes()}), 0)
	p.ValueSize = m.fixed.ValueSize
	m.keepTombstones(&p)
	return m.finish(d, p), true
}

// Replaced returns an error for each sort of seed that had to be replaced by an ordinary one.
func (m *Mix) Replaced() (reasons []error) {
	for sort, action := range optionalSorts {
		if err := m.replaced[sort].Load(); err != nil {
			reasons = append(reasons, fmt.Errorf("some seeds could not %s: %w", action, *err))
		}
	}
	return reasons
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
	longest := cmp.Or(m.fixed.Warmup, warmup) + cmp.Or(m.fixed.Duration, longestStretched+opening) + cmp.Or(m.fixed.Recovery, max(m.recovery(), m.longStaleness()))
	if len(m.deleting) > 0 {
		longest += 2 * m.longestAbsence() // with its warm-up and recovery
	}
	return longest
}

// withoutKept clears the fields of t that come from Config.Trial.
func (m *Mix) withoutKept(t spec.Trial) spec.Trial {
	fields, kept := reflect.ValueOf(&t).Elem(), reflect.ValueOf(m.kept)
	for i := range fields.NumField() {
		if field := fields.Field(i); field.Comparable() && field.Equal(kept.Field(i)) {
			field.SetZero()
		}
	}
	t.Settings = maps.Clone(t.Settings) // so that callers do not share a map
	return t
}
