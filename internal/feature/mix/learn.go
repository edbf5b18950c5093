package mix

import (
	"cmp"
	"context"
	"math/bits"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/internal/execution/triggers"
	"github.com/rashomon-io/rashomon/internal/record/identity"
)

// A hunt learns from at least and at most this many of its first trials. Fewer are not worth waiting for.
const leastKnown, mostKnown = 4, 1024

// maxStates limits the states that a learner distinguishes. It ignores further ones.
const maxStates = 1 << 16

// knowledge is what some trials have shown about the system.
type knowledge struct {
	favor    map[choice]float64
	triggers triggers.Set
	started  string   // as in triggerSource
	takeover []string // likewise
	sites    []option[knownSite]
	// unreachable has the families that were injected but never reached the system.
	unreachable map[string]bool
	// failsPOSIX means that a trial with the POSIX rule for names has failed.
	failsPOSIX bool
	// avoid has kinds of events without which the findings so far do not occur.
	avoid []identity.Kind
}

// A learner adds up observations in the order of their seeds, and publishes its knowledge in stages. Each trial uses
// a fixed stage, so what it does is independent of the order in which earlier trials finished.
type learner struct {
	stages map[uint64]*stage // by their number of trials
	first  knowledge         // before any stage

	mu        sync.Mutex
	drawn     map[uint64]plan        // trials that have not been added, by index
	pending   map[uint64]observation // finished trials that wait for earlier ones, by index
	latest    knowledge              // the fields that need no other state
	yields    []yield                // of the trials so far
	states    map[string]int32
	templates triggers.Table
	takeovers triggers.Takeovers
	sites     siteTable
	findings  *avoidance
	reachable map[string]bool // by injected family
}

type stage struct {
	ready chan struct{} // closed once the knowledge is set
	knowledge
}

// knownAt returns the number of trials that the one with the given index learns from. That is at most three quarters of
// the earlier ones, so that parallel workers seldom wait, and one of 4, 6, 8, 12, 16 and so on.
func knownAt(index uint64) uint64 {
	n := min(index, 2*mostKnown) * 3 / 4
	if n < leastKnown {
		return 0
	}
	low := bits.Len64(n) - 2
	return min(n>>low<<low, mostKnown)
}

func newLearner(findings *avoidance) *learner {
	l := &learner{
		stages: map[uint64]*stage{}, drawn: map[uint64]plan{}, pending: map[uint64]observation{},
		states: map[string]int32{}, sites: siteTable{}, reachable: map[string]bool{},
		findings: findings, first: knowledge{avoid: findings.kinds()},
	}
	for n := uint64(leastKnown); n <= mostKnown; n *= 2 {
		l.stages[n], l.stages[n+n/2] = &stage{ready: make(chan struct{})}, &stage{ready: make(chan struct{})}
	}
	return l
}

// expect notes the configuration of the trial with the given index.
func (l *learner) expect(index uint64, trial plan) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if index < mostKnown {
		l.drawn[index] = trial
	}
}

// learn records the trial with the given index. An empty runDir means that it left nothing.
func (l *learner) learn(index uint64, runDir string) {
	if index >= mostKnown {
		return
	}
	seen := observe(runDir)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending[index] = seen
	for next := uint64(len(l.yields)); ; next++ {
		seen, finished := l.pending[next]
		if !finished {
			return
		}
		l.add(l.drawn[next], seen)
		delete(l.pending, next)
		delete(l.drawn, next)
	}
}

// add adds the next trial, and publishes the stage that it completes.
func (l *learner) add(trial plan, seen observation) {
	failed, result := seen.AsClaimed == checker.NotAsClaimed, yield{choices: trial.choices, cost: seen.cost(trial)}
	for _, state := range seen.states {
		if _, known := l.states[state]; !known && len(l.states) < maxStates {
			l.states[state] = int32(len(l.states))
		}
		if number, known := l.states[state]; known {
			result.states = append(result.states, number)
		}
	}
	l.yields = append(l.yields, result)
	l.templates.Add(seen.templates)
	l.takeovers.Add(seen.takeovers)
	l.findings.add(seen.kinds, seen.sightings)
	l.sites.add(trial, seen.visits, result.cost, failed || len(seen.sightings) > 0)
	for _, row := range seen.Coverage {
		if row.Faults > 0 {
			l.reachable[row.Name] = l.reachable[row.Name] || row.Reach != counts.Unreachable
		}
	}
	l.latest.failsPOSIX, l.latest.started = l.latest.failsPOSIX || failed && trial.posix, cmp.Or(l.latest.started, seen.started)
	s := l.stages[uint64(len(l.yields))]
	if s == nil {
		return
	}
	s.knowledge = l.latest
	s.avoid = l.findings.kinds()
	s.takeover = l.takeovers.Lines()
	s.favor, s.triggers, s.sites, s.unreachable = favors(l.yields, len(l.states)), l.templates.Triggers(), l.sites.weighted(l.yields), map[string]bool{}
	for family, reachable := range l.reachable {
		s.unreachable[family] = !reachable
	}
	close(s.ready)
}

// await returns the knowledge for the trial with the given index.
func (l *learner) await(ctx context.Context, index uint64) (knowledge, error) {
	s := l.stages[knownAt(index)]
	if s == nil {
		return l.first, nil
	}
	select {
	case <-s.ready:
		return s.knowledge, nil
	case <-ctx.Done():
		return knowledge{}, ctx.Err()
	}
}
