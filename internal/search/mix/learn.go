package mix

import (
	"cmp"
	"context"
	"math/bits"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/search/triggers"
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
	const significantBits = 2
	dropped := bits.Len64(n) - significantBits
	return min(n>>dropped<<dropped, mostKnown)
}

func newLearner(findings *avoidance) *learner {
	l := &learner{
		stages:    map[uint64]*stage{},
		first:     knowledge{avoid: findings.kinds()},
		drawn:     map[uint64]plan{},
		pending:   map[uint64]observation{},
		states:    map[string]int32{},
		sites:     siteTable{},
		findings:  findings,
		reachable: map[string]bool{},
	}
	for n := uint64(leastKnown); n <= mostKnown; n *= 2 {
		l.stages[n] = &stage{ready: make(chan struct{})}
		l.stages[n+n/2] = &stage{ready: make(chan struct{})}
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
	failed := seen.AsClaimed == checker.NotAsClaimed
	cost := seen.cost(trial)
	l.yields = append(l.yields, yield{choices: trial.choices, states: l.number(seen.states), cost: cost})
	l.templates.Add(seen.templates)
	l.takeovers.Add(seen.takeovers)
	l.findings.add(seen.kinds, seen.sightings)
	l.sites.add(trial, seen.visits, cost, failed || len(seen.sightings) > 0)
	for _, row := range seen.Coverage {
		if row.Faults > 0 {
			l.reachable[row.Name] = l.reachable[row.Name] || row.Reach != counts.Unreachable
		}
	}
	l.latest.started = cmp.Or(l.latest.started, seen.started)
	if s := l.stages[uint64(len(l.yields))]; s != nil {
		s.knowledge = l.summarize()
		close(s.ready)
	}
}

// number returns the numbers of some states, without those beyond maxStates.
func (l *learner) number(states []string) (numbers []int32) {
	for _, state := range states {
		if _, known := l.states[state]; !known && len(l.states) < maxStates {
			l.states[state] = int32(len(l.states))
		}
		if number, known := l.states[state]; known {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// summarize returns what the trials so far have shown.
func (l *learner) summarize() knowledge {
	k := l.latest
	k.avoid = l.findings.kinds()
	k.takeover = l.takeovers.Lines()
	k.favor = favors(l.yields, len(l.states))
	k.triggers = l.templates.Triggers()
	k.sites = l.sites.weighted(l.yields)
	k.unreachable = map[string]bool{}
	for family, reachable := range l.reachable {
		k.unreachable[family] = !reachable
	}
	return k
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
