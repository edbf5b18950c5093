// Package mix chooses the configuration of each seed of a hunt.
//
// No single configuration finds every bug, because a fault that is in all trials can hide a bug in
// all of them (Groce et al., "Swarm testing", ISSTA 2012). Each seed therefore has only a few kinds
// of faults, and its own workload, cluster size and settings. It chooses only among faults that a
// correct system must survive.
package mix

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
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
	// Ages, if not nil, ages the trial's cluster once, and returns the ages to start from in ascending order.
	Ages func(spec.Trial) ([]int, error)
	// Run, if not nil, runs a trial that is none of the seeds. Without it, no seed chooses a value size.
	Run func(spec.Trial) (checker.Result, error)
}

// A Mix chooses the trials of one hunt. It is safe for concurrent use.
type Mix struct {
	fixed     spec.Trial // including what KeepTrial keeps
	kept      spec.Trial // what KeepTrial keeps
	target    harness.Target
	virtual   bool
	nodes     []option[int]
	workloads []option[string]
	request   request
	faults    vocabulary
	heavy     []option[string]                // empty if no seed is heavy
	values    *valueSupport                   // nil if no seed chooses a value size
	learner   *learner                        // nil if no seed uses triggers
	ages      func(spec.Trial) ([]int, error) // nil if no seed starts from an old cluster

	// freeServer means that the target is an unmodified server in simulation, and that seeds choose
	// its faults and their timing. Only then do they vary the tempo, the clients and the sites.
	freeServer bool

	agingErr, oneNodeErr atomic.Pointer[error] // the first reasons for which such seeds were replaced
}

var (
	clusterSizes = []option[int]{{3, 52}, {4, 14}, {5, 31}, {6, 2}, {7, 1}}
	syncTimes    = []option[time.Duration]{{0, 3}, {time.Microsecond, 2}, {200 * time.Microsecond, 1}, {5 * ms, 3}, {20 * ms, 2}}
	// A longer timeout lets clients see the replies that a fault has held back.
	clientTimeouts = []option[time.Duration]{{0, 3}, {time.Second, 1}}
	intervals      = []option[time.Duration]{{150 * ms, 1}, {300 * ms, 2}, {600 * ms, 3}, {1200 * ms, 2}}
	// Real nodes take seconds to start and to elect a leader.
	realIntervals = []option[time.Duration]{{600 * ms, 1}, {1200 * ms, 2}, {2400 * ms, 2}}
)

// A load is the length of the faults phase and the request rate. Expensive ones are rare.
type load struct {
	duration time.Duration
	rate     float64
}

var (
	loads = []option[load]{
		{load{4 * time.Second, 20}, 8}, {load{4 * time.Second, 50}, 28}, {load{4 * time.Second, 150}, 34},
		{load{3 * time.Second, 400}, 10}, {load{2 * time.Second, 1000}, 2},
		{load{10 * time.Second, 30}, 12}, {load{10 * time.Second, 150}, 4}, {load{30 * time.Second, 20}, 2},
	}
	realLoads = []option[load]{
		{load{10 * time.Second, 50}, 4}, {load{10 * time.Second, 150}, 4}, {load{10 * time.Second, 500}, 1}, {load{longestDuration, 50}, 1},
	}
)

const (
	warmup          = 500 * ms
	recovery        = 500 * ms
	longestDuration = 30 * time.Second
	mostOperations  = 1000 // a long trial is shortened to this many if a scenario raises its rate
)

// New returns the mix of a hunt.
func New(ctx context.Context, c Config) *Mix {
	m := &Mix{fixed: c.Fixed, target: c.Trial.Target}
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
		m.fixed.Nodes, m.nodes, m.target.Settings = cmp.Or(m.fixed.Nodes, m.fewestNodes()), nil, nil
	} else if len(m.target.Roles) == 0 && programs.UsesPackages(m.target) {
		m.ages = c.Ages
	}
	if m.fixed.Workload == "" {
		m.workloads = servedWorkloads(ctx, c)
	}
	if m.fixed.Nemesis == "" {
		m.faults = newVocabulary(ctx, c, size)
	} else if m.request = requestedFaults(c, m.fixed); len(m.request.words) > 0 {
		m.faults = m.request.restrict(ctx, c, size)
	}
	if m.virtual && !isUnmodified(m.target) { // they would change the recorded seeds
		m.faults.disks = nil
	}
	if m.fixed.Nemesis == "" || len(m.request.words) > 0 {
		m.learner = newLearner()
		if m.virtual && m.fixed.Interval == 0 && len(m.fixed.Waits) == 0 && isUnmodified(m.target) {
			m.freeServer, m.values = true, newValueSupport(ctx, c, m.fixed)
			m.heavy = heavyWorkloads(c, m.fixed, m.workloads)
		}
	}
	return m
}

// fieldsOf returns the fields of t that a seed could vary.
func fieldsOf(t harness.Trial) spec.Trial {
	fields := spec.Trial{
		Nodes: t.Nodes, Concurrency: t.Concurrency, Rate: t.Rate, Warmup: t.Quiet, Duration: t.Duration, Recovery: t.Recovery,
		Timeout: t.Timeout, Settings: t.Settings, SyncTime: t.SyncTime,
	}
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

// possibleSizes returns the cluster sizes with which the user's faults, if any, can be injected.
func possibleSizes(ctx context.Context, c Config, expression string) []option[int] {
	faults := c.Trial.Nemesis
	if c.Fixed.Nemesis != "" || !c.KeepTrial || faults == nil {
		var err error
		if faults, err = nemesis.Parse(expression, 0, c.Families...); err != nil {
			return clusterSizes
		}
	}
	sizes := slices.DeleteFunc(slices.Clone(clusterSizes), func(size option[int]) bool {
		return faults.Possible(ctx, trialWorld{c.Trial.World, c}, cluster.Names(size.value), nil) != nil
	})
	if len(sizes) == 0 {
		return clusterSizes // the trial reports the reason
	}
	return sizes
}

// Draw returns the trial of a seed. Index counts the hunt's trials from 0. Draw waits until Learn has been called for
// the trials that this one learns from, which are at most the first half of the earlier ones. It fails only if ctx ends.
func (m *Mix) Draw(ctx context.Context, index, seed uint64) (spec.Trial, error) {
	var learned knowledge
	if m.learner != nil {
		var err error
		if learned, err = m.learner.await(ctx, index); err != nil {
			return spec.Trial{}, err
		}
	}
	if t := m.fixed; t.Replay != "" {
		t.Seed = seed
		return t, nil
	}
	t, drawn := m.drawWorkload(index, seed, learned)
	if !drawn {
		t, drawn = m.drawAtSite(seed, learned)
	}
	if !drawn {
		t, drawn = m.drawHeavy(heavyStream.of(seed))
	}
	if !drawn {
		t, drawn = m.drawAged(index, seed, learned)
	}
	if !drawn && m.drawsOneNode(seed) {
		t = m.varyLoad(seed, m.draw(seed, learned, m.faults.forOneNode(), 1))
	} else if !drawn {
		t = m.varyLoad(seed, m.draw(seed, learned, m.faults, 0))
	}
	return m.finish(index, seed, t), nil
}

// drawWorkload makes some of the first trials of an unmodified server run each of its workloads once. Each may reach
// code that no other does, and later seeds aim only at sites that have been visited.
func (m *Mix) drawWorkload(index, seed uint64, learned knowledge) (plan, bool) {
	const spacing = 2
	if !m.freeServer || index%spacing != spacing-1 || index/spacing >= uint64(len(m.workloads)) {
		return plan{}, false
	}
	t := m.draw(seed, learned, m.faults, 0)
	ranked := slices.SortedStableFunc(slices.Values(m.workloads), func(a, b option[string]) int { return cmp.Compare(b.weight, a.weight) })
	t.Workload, t.Concurrency = ranked[index/spacing].value, m.fixed.Concurrency
	return t, true
}

// finish turns a drawn trial into the one that Draw returns.
func (m *Mix) finish(index, seed uint64, t plan) spec.Trial {
	if t.Seed = seed; m.learner != nil {
		m.learner.expect(index, t)
	}
	return m.withoutKept(t.Trial)
}

// Replace returns another trial for a seed whose first one could not be run, or false if the failure stands. Not
// every system can run on a single node, start from saved disks or store large values, and a hunt must not fail because it tried.
func (m *Mix) Replace(index uint64, failed spec.Trial, reason error) (spec.Trial, bool) {
	switch {
	case failed.Age > 0 && m.ages != nil:
		m.agingErr.CompareAndSwap(nil, &reason)
	case failed.Nodes == 1 && len(m.nodes) > 0:
		m.oneNodeErr.CompareAndSwap(nil, &reason)
	case failed.ValueSize > 0 && m.values != nil:
		m.values.reason.CompareAndSwap(nil, &reason)
	default:
		return failed, false
	}
	return m.finish(index, failed.Seed, m.draw(failed.Seed, knowledge{}, m.faults, 0)), true
}

// Replaced returns an error for each sort of seed that had to be replaced by an ordinary one.
func (m *Mix) Replaced() (reasons []error) {
	if err := m.agingErr.Load(); err != nil {
		reasons = append(reasons, fmt.Errorf("some seeds could not start from an old cluster: %w", *err))
	}
	if err := m.oneNodeErr.Load(); err != nil {
		reasons = append(reasons, fmt.Errorf("some seeds could not run on a single node: %w", *err))
	}
	if m.values != nil && m.values.reason.Load() != nil {
		reasons = append(reasons, fmt.Errorf("some seeds could not use large values: %w", *m.values.reason.Load()))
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
	longest := longestDuration
	if len(m.heavy) > 0 {
		longest = longestHeavy
	} else if m.freeServer {
		longest = longestStretched
	}
	return cmp.Or(m.fixed.Warmup, warmup) + cmp.Or(m.fixed.Duration, longest) + cmp.Or(m.fixed.Recovery, m.recovery())
}

// draw returns an ordinary trial with some of the faults. It chooses the number of nodes if that is 0.
func (m *Mix) draw(seed uint64, learned knowledge, faults vocabulary, nodes int) plan {
	random := ordinaryStream.of(seed)
	t := spec.Trial{Nodes: choose(random, m.nodes), Settings: m.drawSettings(random), Warmup: warmup, Recovery: m.recovery()}
	chosen, interval := choose(random, realLoads), choose(random, realIntervals)
	if m.virtual {
		chosen, interval = choose(random, loads), choose(random, intervals)
		t.SyncTime, t.Timeout = choose(random, syncTimes), choose(random, clientTimeouts)
	}
	t.Duration, t.Rate = chosen.duration, chosen.rate
	t = m.fixed.Or(t)
	t.Nodes = cmp.Or(nodes, t.Nodes)

	s := schedule{vocabulary: faults, triggers: triggerSource{m.target.Moments, m.target.Elected, learned.triggers}, random: random, nodes: t.Nodes, duration: t.Duration}
	if percent(random, 85) { // the rest keep trying, because another workload may use the clock or the disk
		s.degraders = slices.DeleteFunc(slices.Clone(s.degraders), func(w option[word]) bool { return learned.unreachable[w.value.family] })
	}
	onlyInterval := t.Interval != 0 || len(t.Waits) > 0
	switch {
	case t.Nemesis == "" && s.testsDisks(diskStream.of(seed), learned):
		s.drawDiskFaults(cluster.Names(cmp.Or(t.Nodes, len(m.target.Services.Names))), m.virtual && !onlyInterval)
	case t.Nemesis == "":
		s.draw(m.virtual, onlyInterval)
	case m.request.mixed:
		s.drawMixed(m.request, m.virtual)
	case len(m.request.words) > 0:
		s.drawRequested(m.request)
	default:
		s.usesInterval = true
	}
	if t.Nemesis == "" {
		s.addMaintenance(maintenanceStream.of(seed), m.virtual && !onlyInterval)
	}
	for _, modifier := range m.request.modifiers {
		s.add(named(modifier))
	}
	if t.Nemesis == "" || len(m.request.words) > 0 {
		t.Nemesis = expression(s.words, 1)
	}
	if s.prefer.fewestNodes && len(m.nodes) > 0 && nodes == 0 {
		t.Nodes = m.nodes[0].value
	}
	if len(t.Waits) == 0 && s.usesInterval {
		t.Interval = cmp.Or(t.Interval, s.prefer.interval, interval)
	}
	t.Workload = cmp.Or(t.Workload, m.workloadByReach(seed, learned), chooseWorkload(random, m.workloads, s.prefer.workload))
	if s.prefer.clientsPerNode > 0 && t.SyncTime > 5*ms { // or a store that syncs each write alone would answer almost nothing
		t.SyncTime = ms
	}
	t.SyncTime = cmp.Or(m.fixed.SyncTime, s.prefer.syncTime, t.SyncTime)
	if t.Workload == s.prefer.workload { // other checkers may be slow with many clients
		t.Concurrency = cmp.Or(t.Concurrency, s.prefer.clientsPerNode*t.Nodes)
	}
	if m.fixed.Rate == 0 && t.Rate < s.prefer.leastRate {
		t.Rate = s.prefer.leastRate
		t.Duration = cmp.Or(m.fixed.Duration, min(t.Duration, max(4*time.Second, time.Duration(mostOperations/t.Rate)*time.Second)))
	}
	if m.freeServer {
		factor := choose(random, tempos)
		if t = factor.stretch(t, s.words, m.fixed); s.prefer.longSyncs { // so that as many requests overlap a sync
			t.SyncTime = cmp.Or(m.fixed.SyncTime, min(t.SyncTime*time.Duration(factor), longestSync))
		}
	}
	return plan{t, s.words}
}

// recovery returns a recovery phase that is long enough to check a claim of convergence.
func (m *Mix) recovery() time.Duration {
	length := recovery
	for _, text := range m.target.Claim.Guarantees {
		if g, _ := history.ParseGuarantee(text); g.Name == history.Converges {
			length = max(length, g.Time)
		}
	}
	return length
}

// withoutKept clears the fields of t that come from Config.Trial.
func (m *Mix) withoutKept(t spec.Trial) spec.Trial {
	k := m.kept
	unset(&t.Workload, k.Workload)
	unset(&t.Nemesis, k.Nemesis)
	unset(&t.Interval, k.Interval)
	unset(&t.Nodes, k.Nodes)
	unset(&t.Concurrency, k.Concurrency)
	unset(&t.Rate, k.Rate)
	unset(&t.Warmup, k.Warmup)
	unset(&t.Duration, k.Duration)
	unset(&t.Recovery, k.Recovery)
	unset(&t.Timeout, k.Timeout)
	unset(&t.SyncTime, k.SyncTime)
	t.Settings = maps.Clone(t.Settings) // so that callers do not share a map
	return t
}

func unset[T comparable](field *T, kept T) {
	if *field == kept {
		*field = *new(T)
	}
}
