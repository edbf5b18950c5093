package mix

import (
	"cmp"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

const (
	// episodesPerTrial shares the cost of starting a cluster, and leaves the cause of a failure among few.
	episodesPerTrial = 5
	// episodesInRealTime take about as long as a pattern does.
	episodesInRealTime = 2
	// realTimeRate is lower than episodeRate, because the load is steady in real time.
	realTimeRate = 100
	// loneEpisodesWeight takes the place of the weight of singleNode.
	loneEpisodesWeight = 9
	// episodeRate is that of the bursts. In between, the load is light.
	episodeRate = 200
	// episodeWarmup lets some keys come to rest before the first episode.
	episodeWarmup = 2500 * ms
)

// episodeRates has a higher one, which reaches higher thresholds and narrower races.
var episodeRates = []option[float64]{{value: episodeRate, weight: 4}, {value: 3 * episodeRate, weight: 1}}

// episodeSyncTimes are mostly long. An episode has one try at each race, and many last as long as a sync does.
var episodeSyncTimes = []option[time.Duration]{{value: 10 * ms, weight: 4}, {value: 20 * ms, weight: 2}, {value: 0, weight: 2}}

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
	// A system with several groups has patterns of its own, which also lose replies.
	sortsWithRoles = []option[trialSort]{{value: ofPatterns, weight: 2}, {value: ofEpisodes, weight: 1}}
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
	switch {
	case programs.Groups(m.target) != 1:
		sorts = sortsWithRoles
	case m.episodes.drawn.hasPairsOf(others):
		dimension, sorts = "later sort", laterSorts
	}
	sorts = xslices.Filter(sorts, func(o option[trialSort]) bool { return o.value != ofLostReplies || len(lost) > 0 })
	sort := deal(d, dimension, sorts)
	delete(d.choices, dimension) // so that no favor changes the shares
	if sort == ofPatterns || len(others) == 0 {
		return p, false
	}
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
	hasTriggers := newTriggerSource(m.target, d.learned).available() || len(rareSteps(d)) > 0
	for _, c := range m.episodes.all {
		switch {
		case avoids(c.Outage) || avoids(c.second.Name) || avoids(c.crash.Name):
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

// planEpisodes gives a trial its episodes, and the cluster, the workload and the settings that suit them.
func (m *Mix) planEpisodes(d *draw, p *plan, possible []*candidate) {
	alone := xslices.Filter(possible, (*candidate).suitsOneNode)
	m.drawSetupOfEpisodes(d, p, len(alone) > 0)
	drawn := m.episodes.drawn
	if p.Nodes == 1 {
		possible, drawn = alone, m.episodes.drawnAlone
	}
	if p.Deletes == 0 && m.drawsDeletes(p.Workload) {
		p.Deletes = usualDeletes
	}
	count := episodesInRealTime
	if m.virtual {
		count = episodesPerTrial
	}
	for i := range count {
		f := drawn.take(d.random, p.Workload, p.candidatesAt(i, count, possible)).word()
		if f.episode.Moment == episode.Trigger {
			f = m.withTrigger(d, f)
		}
		p.faults = append(p.faults, f)
	}
	p.Trial = p.Or(spec.Trial{Quiet: episodeWarmup, Recovery: m.recovery(), Timeout: m.episodeTimeout()})
	if !m.virtual {
		return
	}
	m.drawValueSizeOfEpisodes(d, &p.Trial)
	p.SyncTime = cmp.Or(p.SyncTime, deal(d, "sync time of episodes", episodeSyncTimes))
	if latency := latency("all"); either(d.random) && m.faults.contains(p.Nodes, latency) && m.allows(d, latency) {
		latency.Delay = span{ms, 8 * ms}.choose(d.random) // enough for a fault to come between two steps of a protocol
		p.faults.add(latency.lasting())
	}
}

// candidatesAt returns the episodes that suit a position among those of a trial, given the earlier ones.
func (p *plan) candidatesAt(position, count int, possible []*candidate) []*candidate {
	failsSyncs, losesData := p.faults.has(fault.failsSyncs), p.faults.has(fault.losesUnsyncedData) // see faults.allow
	candidates := xslices.Filter(possible, func(c *candidate) bool {
		if c.second.FailsSyncs {
			return !losesData
		}
		return !failsSyncs || !c.outage.LosesUnsyncedData && !c.crash.LosesUnsyncedData
	})
	switch {
	case position == 0 && p.Nodes == 1: // No replica has what it loses.
		return preferring(candidates, func(c *candidate) bool { return c.outage.LosesUnsyncedData })
	case position == 0: // Rare steps follow other faults.
		return preferring(candidates, func(c *candidate) bool { return c.Moment != episode.Trigger })
	case position == count-1: // so that no victim stays unread
		return preferring(candidates, func(c *candidate) bool { return c.Return == episode.Leads })
	}
	return candidates
}

// drawSetupOfEpisodes chooses a workload, and a cluster in which a burst of its updates can cause a snapshot. That needs a
// demanding setting or an old cluster.
func (m *Mix) drawSetupOfEpisodes(d *draw, p *plan, mayBeAlone bool) {
	// About this many updates succeed in the first half of a trial, at episodeRate.
	const earlyUpdates, mostRate = 200, 10 * episodeRate
	var ahead int
	p.Trial, ahead = m.drawAge(d, "age of episodes")
	p.Workload = cmp.Or(p.Workload, deal(d, "workload of episodes", m.episodeWorkloads()))
	// Each workload has decks of its own, so that its first trial has the options that matter most.
	ofWorkload := " of episodes with " + p.Workload
	rate := float64(realTimeRate)
	if m.virtual {
		crossingRate := min(float64(episodeRate*ahead/earlyUpdates), mostRate)
		rate = max(deal(d, "rate"+ofWorkload, episodeRates), crossingRate)
	}
	p.Rate = cmp.Or(p.Rate, rate)
	if p.Age > 0 {
		return
	}
	settings := m.extremeSettings()
	if !deal(d, "settings"+ofWorkload, mostSeeds) {
		settings = m.drawSettings(d)
	}
	sizes := xslices.FilterMap(m.nodes, func(size option[int]) (option[int], bool) {
		if size.value == 1 { // Its trials cost little, and nothing else covers their episodes.
			size.weight = loneEpisodesWeight
		}
		return size, size.value > 1 || mayBeAlone
	})
	p.Trial = p.Or(spec.Trial{Settings: settings, Nodes: deal(d, "nodes"+ofWorkload, sizes)})
}

// episodeWorkloads returns the hunt's workloads with weights that differ less. What a replica stores and restores is often
// written separately for each type of data.
func (m *Mix) episodeWorkloads() []option[string] {
	const scale = 10 // so that little is lost in rounding
	return xslices.FilterMap(m.workloads, func(w option[string]) (option[string], bool) {
		w.weight = int(scale * math.Sqrt(float64(w.weight)))
		return w, workloadtable.Of(w.value).HasClients()
	})
}

// withTrigger gives an episode a rare line or a rare step on the disk to wait for.
func (m *Mix) withTrigger(d *draw, f fault) fault {
	lines, steps := newTriggerSource(m.target, d.learned), rareSteps(d)
	if len(steps) == 0 || lines.available() && either(d.random) {
		return f.waiting(0, lines.choose(d.random, usualMoments))
	}
	point := pointAt(choose(d.random, steps).Site)
	point.After = either(d.random)
	f.Trigger.Site = point.String()
	return f
}

// rareSteps returns the sites at which running nodes have changed or synced a file only a few times in a trial.
func rareSteps(d *draw) []option[knownSite] {
	const fewVisits = 100
	return xslices.Filter(d.learned.sites, func(k option[knownSite]) bool {
		site := k.value
		stores := site.Kind == sites.Write || site.Kind == sites.Sync
		isRare := site.Running > 0 && site.Running < fewVisits
		return stores && isRare && site.trial.Age == 0
	})
}

// episodeTimeout lets a request wait for most of a failover, if the time of that is known. Otherwise the trial derives one.
func (m *Mix) episodeTimeout() time.Duration {
	if m.failover.median == 0 {
		return 0
	}
	return max(usualTimeout, rounded(m.failover.median*3/4))
}

// planLostReplies gives a trial patient clients, an operation that must not be applied twice, and no other faults.
func (m *Mix) planLostReplies(d *draw, p *plan, lost []*candidate) {
	for _, c := range lost {
		m.episodes.drawn.note(c)
		p.faults = append(p.faults, c.word())
	}
	p.Trial = m.fixed.Or(spec.Trial{
		Workload: deal(d, "workload of lost replies", m.duplicateWorkloads()),
		Nodes:    m.fewestNodes(),
		Rate:     episodeRate,
		Quiet:    warmup,
		Recovery: m.recovery(),
		Timeout:  veryPatient,
	})
	if p.Age == 0 { // An old cluster keeps its settings.
		p.Trial = p.Or(spec.Trial{Settings: m.drawSettings(d)})
	}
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
