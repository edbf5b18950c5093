package mix

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// New returns the mix of a hunt.
func New(ctx context.Context, c Config) *Mix {
	m := &Mix{
		fixed:    c.Fixed,
		target:   c.Trial.Target,
		families: c.Families,
		run:      c.Run,
		dealer:   dealer{dealt: map[string]uint64{}},
	}
	if c.Fixed.Replay != "" {
		return m
	}
	c.Trial.World = cmp.Or(c.Trial.World, m.target.World)
	_, m.virtual = c.Trial.World.(worlds.Virtual)
	_, m.attached = c.Trial.World.(worlds.Standing)
	m.setFixedFields(c)
	size := m.setClusterSizes(ctx, c)
	m.setWorkloads(ctx, c)
	if varies := m.setFaults(ctx, c, size); varies {
		m.learner = newLearner(newAvoidance(m.target.Claim, c.KeepsGoing))
		m.allowOptionalSeeds(ctx, c)
		m.episodes = m.newEpisodeSpace()
	}
	return m
}

// setFixedFields adds what the trial and the target have set to the fields that every seed keeps.
func (m *Mix) setFixedFields(c Config) {
	if c.KeepTrial {
		m.kept = fieldsOf(c.Trial)
		m.fixed = m.fixed.Or(m.kept)
	}
	m.fixed.Age = cmp.Or(m.fixed.Age, c.Trial.Age) // even if it is kept, because the owner of the workers ages the cluster
	defaults := m.target.Defaults
	if m.attached {
		defaults.Nodes = 0
	}
	m.fixed = m.fixed.WithDefaults(defaults)
}

// setClusterSizes finds the sizes that seeds choose from. It returns the size that the user, the target or the world has
// set, or 0.
func (m *Mix) setClusterSizes(ctx context.Context, c Config) (size int) {
	size = cmp.Or(m.fixed.Nodes, len(m.target.Services.Names))
	if attached, ok := c.Trial.World.(worlds.Standing); ok {
		size = cmp.Or(m.fixed.Nodes, attached.Size())
	}
	if size == 0 && len(m.target.Roles) == 0 {
		m.nodes = possibleSizes(ctx, c, m.fixed.Nemesis)
	}
	if m.fixed.Age > 0 { // or every seed would have to age a cluster
		m.fixed.Nodes = cmp.Or(m.fixed.Nodes, m.fewestNodes())
		m.nodes = nil
	}
	return size
}

// setWorkloads finds the workloads that seeds choose from.
func (m *Mix) setWorkloads(ctx context.Context, c Config) {
	if m.fixed.Workload == "" {
		m.workloads = servedWorkloads(ctx, c)
	}
	if m.isLeaderless() {
		m.workloads = xslices.Map(m.workloads, withOwnMerge)
	}
	m.deleting = m.deletingWorkloads(ctx, c)
}

// setFaults finds the faults that seeds choose from. It returns false if they may vary neither those nor their timing.
func (m *Mix) setFaults(ctx context.Context, c Config, size int) (varies bool) {
	if m.fixed.Nemesis != "" {
		m.request = requestedFaults(c, m.fixed)
		m.wholeFamilies = wholeFamilies(c, m.fixed.Nemesis)
	}
	switch {
	case m.fixed.Nemesis == "" || m.request.asked.OnlyDefaults:
		m.fixed.Nemesis = ""
		m.request.words = nil
		m.faults = newVocabulary(ctx, c, size).without(m.request.asked.Without).without(uncovered(m.target.Claim))
	case len(m.request.words) > 0:
		m.faults = m.request.restrict(ctx, c, size)
	default:
		return false
	}
	return true
}

// allowOptionalSeeds decides whether seeds may have a single node, the POSIX rule, large values or an old cluster.
func (m *Mix) allowOptionalSeeds(ctx context.Context, c Config) {
	choosesSize := len(m.nodes) > 0
	if m.virtual && choosesSize && len(m.faults.forSize(outages, singleNode.value)) > 0 {
		m.nodes = append(slices.Clip(m.nodes), singleNode)
	}

	usesRealFiles := !m.virtual || programs.Unmodified(m.target)
	m.posix = m.ChoosesVictims() && policy.Of(m.target.Claim).POSIX() && usesRealFiles

	m.freeServer = m.virtual && !hasFixedTiming(m.fixed) && programs.Unmodified(m.target)
	if !m.freeServer {
		return
	}
	m.values = newValueSupport(ctx, c, m.fixed)
	if m.canAge(c) {
		m.ages = c.Ages
	}
}

// canAge reports whether the target can be aged, and seeds are free to choose the load that takes it across a threshold.
func (m *Mix) canAge(c Config) bool {
	fixed := m.fixed
	switch {
	case !policy.Of(m.target.Claim).SurvivesRestart():
		return false
	case fixed.Rate != 0 || fixed.Duration != 0:
		return false
	case max(fixed.Operations, fixed.Concurrency, fixed.ValueSize, c.Trial.ValueSize, fixed.Age) != 0:
		return false
	}
	return len(m.target.Roles) == 0 && programs.UsesPackages(m.target) && m.agingWorkload() != ""
}

// hasFixedTiming reports whether the user has said when a trial's faults come.
func hasFixedTiming(t spec.Trial) bool { return t.Interval != 0 || len(t.Waits) > 0 }
