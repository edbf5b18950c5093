package mix

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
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
	p := plan{Trial: fixed.Or(spec.Trial{Quiet: warmup, Recovery: m.recovery()})}
	chosen, interval := m.drawPace(d, &p)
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
	p.Workload = m.drawWorkload(d, fixed.Workload, s.prefer.workload)
	m.drawDeletes(d, &p)
	m.dropUnclaimedLiveness(&p)
	p.Timeout = cmp.Or(fixed.Timeout, s.prefer.timeout, p.Timeout)
	m.applyLoad(&p, chosen, s)

	tempo := 1.0
	if m.freeServer && len(p.faults) > 0 {
		tempo = drawTempo(d, m.failover.median)
		p.stretch(tempo, fixed)
	}
	p.outwaitLatency(fixed)
	if m.virtual {
		p.SyncTime = cmp.Or(fixed.SyncTime, s.prefer.syncTimeAt(tempo, p.SyncTime))
	}
	p.raiseRateFor(ahead)
	m.drawValueSize(d, &p.Trial)
	return p
}

// drawPace chooses the load and the interval between faults, which a pattern may still change. In simulation, it also
// sets the time of a sync and the clients' timeout.
func (m *Mix) drawPace(d *draw, p *plan) (chosen load, interval time.Duration) {
	chosen = choose(d.random, realLoads)
	interval = choose(d.random, realIntervals)
	if m.virtual {
		chosen = deal(d, "load", loads)
		interval = choose(d.random, intervals)
		p.Trial = p.Or(spec.Trial{SyncTime: deal(d, "sync time", syncTimes), Timeout: deal(d, "timeout", clientTimeouts)})
	}
	return chosen, interval
}

// drawWorkload returns the fixed workload, or chooses one. Each has its turn before any is preferred, because it may
// reach code that no other does.
func (m *Mix) drawWorkload(d *draw, fixed, preferred string) string {
	const dimension = "workload"
	dealt := deal(d, dimension, m.workloads)
	if fixed != "" {
		return fixed
	}
	allHadATurn := d.dealt[dimension] > uint64(len(m.workloads))
	if allHadATurn && m.serves(preferred) && usually(d.random) {
		d.choices[dimension] = preferred
		return preferred
	}
	return dealt
}

// dropUnclaimedLiveness removes the liveness check if the workload's claim promises no service, unless the user wants it.
func (m *Mix) dropUnclaimedLiveness(p *plan) {
	if m.policy(p.Workload).Available() == "" && !slices.Contains(m.request.modifiers, livenessCheck) {
		p.faults = xslices.Filter(p.faults, func(f fault) bool { return f != livenessCheck })
	}
}

// applyLoad gives a trial the chosen load, as its pattern prefers it.
func (m *Mix) applyLoad(p *plan, chosen load, s *schedule) {
	chosen = chosen.prefer(s.prefer, m.virtual)
	p.Trial = p.Or(spec.Trial{Duration: chosen.duration, Rate: chosen.rate})
	variesClients := m.freeServer || s.prefer.clientsPerNode > 0
	if variesClients && workloadtable.Of(p.Workload).HasClients() {
		p.Concurrency = cmp.Or(p.Concurrency, chosen.clients(p.Workload, cmp.Or(p.Nodes, s.nodes)))
	}
}

// outwaitLatency raises the clients' timeout above the delays of the links. A request tests little if it times out.
func (p *plan) outwaitLatency(fixed spec.Trial) {
	const linksPerRequest = 10 // if it is forwarded and replicated
	for _, f := range p.faults {
		if least := linksPerRequest * f.Delay; least > cmp.Or(p.Timeout, usualTimeout) {
			p.Timeout = cmp.Or(fixed.Timeout, least)
		}
	}
}

// raiseRateFor makes a trial fast enough to cross a threshold that is some writes ahead.
func (p *plan) raiseRateFor(writes int) {
	// Under faults, about one operation in five is a write that succeeds. Some faults should follow the threshold.
	const operationsPerWrite = 7
	if p.Rate >= 0 { // A negative rate has no limit.
		p.Rate = max(p.Rate, math.Ceil(operationsPerWrite*float64(writes)/p.Duration.Seconds()))
	}
}

// drawFaults chooses the faults of a trial, unless they are fixed.
func (m *Mix) drawFaults(d *draw, t spec.Trial) *schedule {
	s := m.newSchedule(d, t)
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

// newSchedule returns a schedule for a trial, without any faults yet.
func (m *Mix) newSchedule(d *draw, t spec.Trial) *schedule {
	nodes := cmp.Or(t.Nodes, len(m.target.Services.Names))
	fixedTiming := hasFixedTiming(t)
	fitsAbsence := !fixedTiming && m.fixed.Duration <= m.longestAbsence()
	return &schedule{
		vocabulary:    m.vocabularyFor(d, t),
		triggers:      newTriggerSource(m.target, d.learned),
		random:        d.random,
		nodes:         nodes,
		tested:        testedNodes(m.target, nodes),
		duration:      t.Duration,
		untimed:       !m.virtual || fixedTiming,
		fixedTiming:   fixedTiming,
		aged:          t.Age > 0,
		knowsLeader:   m.knowsLeader(),
		elects:        m.mayElect(),
		leaderless:    m.isLeaderless(),
		ordersByClock: m.needs(guarantee.SmallClockErrors),
		serves:        m.serves,
		allowsAbsence: fitsAbsence && m.deletesIn(t.Workload),
	}
}

// vocabularyFor returns the words that one trial may have.
func (m *Mix) vocabularyFor(d *draw, t spec.Trial) vocabulary {
	v := vocabulary{}
	for g, words := range m.faults {
		v[g] = xslices.Filter(words, func(w option[word]) bool { return m.allows(d, w.value.fault) })
	}
	if t.Age > 0 || t.Nodes == 1 { // the nodes stay as they were aged, or as few
		delete(v, members)
		delete(v, upgrades)
	}
	return v
}
