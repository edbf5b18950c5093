package mix

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/episode"
	"github.com/rashomon-io/rashomon/internal/record/family"
	"github.com/rashomon-io/rashomon/internal/record/workloadtable"
)

const (
	// episodesPerTrial shares the cost of starting a cluster, and leaves the cause of a failure among few.
	episodesPerTrial = 5
	// episodeRate is that of the bursts. In between, the load is light.
	episodeRate = 200
	// episodeWarmup lets some keys come to rest before the first episode.
	episodeWarmup = 2500 * ms
)

// A trialSort says where a seed's faults come from.
type trialSort string

const (
	ofEpisodes    trialSort = "episodes"
	ofLostReplies trialSort = "lost replies"
	ofPatterns    trialSort = "patterns"
)

var (
	// While some pair of choices has not been drawn, most seeds have episodes.
	firstSorts = []option[trialSort]{{value: ofEpisodes, weight: 28}, {value: ofPatterns, weight: 17}, {value: ofLostReplies, weight: 3}}
	// Afterwards, the bugs that are left more likely need a race, which patterns try hundreds of times in a trial.
	laterSorts = []option[trialSort]{{value: ofPatterns, weight: 35}, {value: ofEpisodes, weight: 12}, {value: ofLostReplies, weight: 1}}
)

// drawEpisodes returns a trial of episodes, or false if the seed has a pattern instead.
func (m *Mix) drawEpisodes(d *draw) (p plan, ok bool) {
	if m.episodes == nil {
		return p, false
	}
	lost, others := m.episodesFor(d)
	dimension, sorts := "sort", firstSorts
	if m.episodes.drawn.hasPairsOf(others) {
		dimension, sorts = "later sort", laterSorts
	}
	sorts = xslices.Filter(sorts, func(o option[trialSort]) bool { return o.value != ofLostReplies || len(lost) > 0 })
	sort := deal(d, dimension, sorts)
	delete(d.choices, dimension) // so that no favor changes the shares
	if sort == ofPatterns || len(others) == 0 {
		return p, false
	}
	p.Trial = m.fixed.Or(spec.Trial{Rate: episodeRate, Recovery: m.recovery(), Nodes: m.fewestNodes()})
	if sort == ofLostReplies {
		m.planLostReplies(d, &p, lost)
	} else {
		m.planEpisodes(d, &p, others)
	}
	return p, true
}

// episodesFor returns the episodes that a seed may have: those with a lost reply, and the others.
func (m *Mix) episodesFor(d *draw) (lost, others []*candidate) {
	avoids := func(name string) bool {
		return len(d.avoided) > 0 && name != "" && !m.allows(d, newFault(name, anyShape))
	}
	avoidsCuts := avoids(family.Partition.Name)
	hasTriggers := newTriggerSource(m.target, d.learned).available()
	for _, c := range m.episodes.all {
		switch {
		case avoids(c.Outage) || avoids(c.second.Name):
		case c.CutsLinks() && avoidsCuts:
		case c.Moment == episode.Trigger && !hasTriggers:
		case c.second.LosesReply:
			lost = append(lost, c)
		case !d.learned.unreachable[c.second.Name]:
			others = append(others, c)
		}
	}
	return lost, others
}

// planEpisodes gives a trial its episodes, and the workload and the settings that suit them.
func (m *Mix) planEpisodes(d *draw, p *plan, possible []*candidate) {
	triggers := newTriggerSource(m.target, d.learned)
	for i := range episodesPerTrial {
		failsSyncs, losesData := p.faults.has(fault.failsSyncs), p.faults.has(fault.losesUnsyncedData) // see faults.allow
		candidates := xslices.Filter(possible, func(c *candidate) bool {
			return (!c.second.FailsSyncs || !losesData) && (!c.outage.LosesUnsyncedData || !failsSyncs)
		})
		if i == 0 { // Rare lines follow other faults.
			candidates = preferring(candidates, func(c *candidate) bool { return c.Moment != episode.Trigger })
		}
		if i == episodesPerTrial-1 { // so that no victim stays unread
			candidates = preferring(candidates, func(c *candidate) bool { return c.Return == episode.Leads })
		}
		f := m.episodes.drawn.take(d.random, candidates).word()
		if f.episode.Moment == episode.Trigger {
			f = f.waiting(0, triggers.choose(d.random, usualMoments))
		}
		p.faults = append(p.faults, f)
	}
	if latency := latency("all"); either(d.random) && m.faults.contains(p.Nodes, latency) && m.allows(d, latency) {
		latency.Delay = span{ms, 8 * ms}.choose(d.random) // enough for a fault to come between two steps of a protocol
		p.faults.add(latency.lasting())
	}
	if m.fixed.Nodes == 0 && len(m.nodes) > 0 {
		p.Nodes = deal(d, "nodes of episodes", xslices.Filter(m.nodes, func(size option[int]) bool { return size.value > 1 }))
	}
	p.Workload = m.drawWorkload(d, m.fixed.Workload, workloadtable.Register.Name)
	if p.Deletes == 0 && m.drawsDeletes(p.Workload) {
		p.Deletes = usualDeletes
	}
	settings := m.demandingSettings() // A snapshot may need a low threshold.
	if !deal(d, "settings of episodes", mostSeeds) {
		settings = m.drawSettings(d)
	}
	p.Trial = p.Or(spec.Trial{
		Settings: settings,
		Warmup:   episodeWarmup,
		SyncTime: deal(d, "sync time of episodes", syncTimes),
		Timeout:  m.episodeTimeout(),
	})
}

// episodeTimeout lets a request wait for most of a failover, if the time of that is known.
func (m *Mix) episodeTimeout() time.Duration {
	return max(usualTimeout, rounded(m.failover.median*3/4))
}

// planLostReplies gives a trial patient clients, an operation that must not be applied twice, and no other faults.
func (m *Mix) planLostReplies(d *draw, p *plan, lost []*candidate) {
	for _, c := range lost {
		m.episodes.drawn.note(c)
		p.faults = append(p.faults, c.word())
	}
	p.Workload = cmp.Or(m.fixed.Workload, deal(d, "workload of lost replies", m.duplicateWorkloads()))
	p.Trial = p.Or(spec.Trial{Warmup: warmup, Timeout: veryPatient, Settings: m.drawSettings(d)})
}

// duplicateWorkloads returns the hunt's workloads in which an update that is applied twice shows.
func (m *Mix) duplicateWorkloads() []option[string] {
	return xslices.Filter(repeatableUpdates(), func(w option[string]) bool { return m.serves(w.value) })
}

func (c *candidate) word() fault {
	f := newFault(c.Outage, anyShape)
	f.episode = c.Episode
	return f
}
