package mix

import (
	"cmp"
	"math"
	"slices"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/record/workloadtable"
)

// A plan is a drawn trial. Its Nemesis is printed from its faults, unless that is fixed.
type plan struct {
	spec.Trial
	faults  faults
	posix   bool // its power losses have that mode
	absence bool // its only outage is one long absence
	choices map[string]string
}

// draw returns a trial with the fixed fields. Ahead is as in aging.Start.
func (m *Mix) draw(d *draw, fixed spec.Trial, ahead int) plan {
	p := plan{Trial: fixed.Or(spec.Trial{Warmup: warmup, Recovery: m.recovery()})}
	chosen, interval := choose(d.random, realLoads), choose(d.random, realIntervals)
	if m.virtual {
		chosen, interval = deal(d, "load", loads), choose(d.random, intervals)
		p.Trial = p.Or(spec.Trial{SyncTime: deal(d, "sync time", syncTimes), Timeout: deal(d, "timeout", clientTimeouts)})
	}
	if p.Age == 0 {
		p.Trial = p.Or(spec.Trial{Nodes: deal(d, "nodes", m.nodes), Settings: m.drawSettings(d)})
	}
	s := m.drawFaults(d, p.Or(spec.Trial{Duration: chosen.duration}))
	p.faults = s.words
	if s.prefer.fewestNodes && fixed.Nodes == 0 && p.Nodes > 1 {
		p.Nodes = m.fewestNodes()
	}
	if s.usesInterval && len(p.Waits) == 0 {
		p.Interval = cmp.Or(p.Interval, s.prefer.interval, interval)
	}
	if s.prefer.absence {
		return m.planAbsence(d, p, fixed)
	}
	// Each workload has its turn before any is preferred, because it may reach code that no other does.
	p.Workload = cmp.Or(p.Workload, deal(d, "workload", m.workloads))
	if fixed.Workload == "" && d.dealt["workload"] > uint64(len(m.workloads)) && m.serves(s.prefer.workload) && usually(d.random) {
		p.Workload, d.choices["workload"] = s.prefer.workload, s.prefer.workload
	}
	m.drawDeletes(d, &p)
	if m.policy(p.Workload).Available() == "" && !slices.Contains(m.request.modifiers, livenessCheck) {
		p.faults = xslices.Filter(p.faults, func(f fault) bool { return f != livenessCheck })
	}
	p.Timeout = cmp.Or(fixed.Timeout, s.prefer.timeout, p.Timeout)
	chosen = chosen.prefer(s.prefer, m.virtual)
	p.Trial = p.Or(spec.Trial{Duration: chosen.duration, Rate: chosen.rate})
	if workloadtable.Of(p.Workload).HasClients() && (m.freeServer || s.prefer.clientsPerNode > 0) {
		p.Concurrency = cmp.Or(p.Concurrency, chosen.clients(p.Workload, cmp.Or(p.Nodes, s.nodes)))
	}
	tempo := 1.0
	if m.freeServer && len(p.faults) > 0 {
		tempo = drawTempo(d, m.failover.median)
		p.stretch(tempo, fixed)
	}
	for _, f := range p.faults { // A request that is forwarded and replicated crosses several links, and tests little if it times out.
		if least := 10 * f.Delay; least > cmp.Or(p.Timeout, usualTimeout) {
			p.Timeout = cmp.Or(fixed.Timeout, least)
		}
	}
	if s.prefer.clientsPerNode > 0 && p.SyncTime > 5*ms { // or a store that syncs each write alone would answer almost nothing
		s.prefer.syncTime = ms
	}
	if m.virtual { // The tempo stretches long syncs too, so that as many requests overlap one.
		p.SyncTime = cmp.Or(fixed.SyncTime, min(stretched(s.prefer.syncTime, tempo), longestSync), p.SyncTime)
	}
	// Under faults, about one operation in five is a write that succeeds. Some faults should follow the threshold.
	if p.Rate >= 0 { // A negative rate has no limit.
		p.Rate = max(p.Rate, math.Ceil(7*float64(ahead)/p.Duration.Seconds()))
	}
	m.drawValueSize(d, &p.Trial)
	return p
}

// drawFaults chooses the faults of a trial, unless they are fixed.
func (m *Mix) drawFaults(d *draw, t spec.Trial) *schedule {
	target := &m.target
	s := &schedule{
		vocabulary: vocabulary{}, triggers: triggerSource{target.Moments, target.Elected, d.learned.triggers, d.learned.started, d.learned.takeover}, random: d.random,
		nodes: cmp.Or(t.Nodes, len(target.Services.Names)), duration: t.Duration, untimed: !m.virtual || t.Interval != 0 || len(t.Waits) > 0,
		aged: t.Age > 0, knowsLeader: m.knowsLeader(),
		fixedTiming: t.Interval != 0 || len(t.Waits) > 0, elects: m.mayElect(), serves: m.serves,
		leaderless:    m.isLeaderless(),
		ordersByClock: m.needs(guarantee.SmallClockErrors),
		allowsAbsence: m.deletesIn(t.Workload) && m.fixed.Duration <= m.longestAbsence() && t.Interval == 0 && len(t.Waits) == 0,
	}
	s.tested = testedNodes(m.target, s.nodes)
	for g, words := range m.faults {
		s.vocabulary[g] = xslices.Filter(words, func(w option[word]) bool { return m.allows(d, w.value.fault) })
	}
	if t.Age > 0 || t.Nodes == 1 { // the nodes stay as they were aged, or as few
		s.vocabulary[members], s.vocabulary[upgrades] = nil, nil
	}
	switch {
	case t.Nemesis == "":
		s.draw(d)
	case m.request.mixed:
		s.drawMixed(d, m.request)
	case len(m.request.words) > 0:
		s.drawRequested(d, m.request)
	default:
		s.usesInterval = true
	}
	for _, modifier := range m.request.modifiers {
		s.words.add(modifier)
	}
	return s
}
