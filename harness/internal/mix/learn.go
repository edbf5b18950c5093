package mix

import (
	"context"
	"encoding/json"
	"math/bits"
	"os"
	"path/filepath"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/triggers"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

const (
	firstStage = 2  // earlier stages know too little to be worth waiting for
	lastStage  = 10 // a hunt learns from its first 1,024 trials
)

// knowledge is what some trials have shown about the system.
type knowledge struct {
	triggers triggers.Set
	sites    siteSet
	// workloads are weighted by the code that only they reach.
	workloads []option[string]
	// unreachable has the families that were injected but never reached the system, such as clock
	// faults if no node reads its clock.
	unreachable map[string]bool
}

// An observation is what one trial has shown.
type observation struct {
	templates triggers.Counts
	coverage  []counts.Coverage
	visits    []sites.Visits
	failed    bool // it had a violation
}

// observe reads a run directory. A trial that failed may have left only a part of it.
func observe(runDir string) observation {
	if runDir == "" {
		return observation{}
	}
	var result struct {
		Coverage  []counts.Coverage   `json:"coverage"`
		AsClaimed checker.Conformance `json:"as_claimed"`
	}
	if text, err := os.ReadFile(filepath.Join(runDir, history.ResultFile)); err != nil || json.Unmarshal(text, &result) != nil {
		result.Coverage = nil
	}
	seen := observation{templates: triggers.Read(runDir), coverage: result.Coverage, failed: result.AsClaimed == checker.NotAsClaimed}
	seen.visits, _ = sites.ReadVisits(filepath.Join(runDir, history.LogsDir)) // only simulated packages have any
	return seen
}

// A learner adds up observations in the order of their seeds. Stage k is the knowledge from the first
// 2^k trials. Each trial uses a fixed stage, so what it does is independent of the order in which
// earlier trials finished.
type learner struct {
	stages [lastStage + 1]stage

	mu        sync.Mutex
	templates triggers.Table
	sites     siteTable
	reach     reachTable
	drawn     map[uint64]plan        // trials that have not been added, by index
	reachable map[string]bool        // by injected family
	added     uint64                 // number of trials so far
	pending   map[uint64]observation // finished trials that wait for earlier ones, by index
}

type stage struct {
	ready chan struct{} // closed once the knowledge is set
	knowledge
}

func newLearner() *learner {
	l := &learner{reachable: map[string]bool{}, pending: map[uint64]observation{}, sites: siteTable{sites: map[sites.Site]knownSite{}}, drawn: map[uint64]plan{}}
	l.reach = newReachTable()
	for i := range l.stages {
		l.stages[i].ready = make(chan struct{})
	}
	return l
}

// expect notes the configuration of the trial with the given index.
func (l *learner) expect(index uint64, trial plan) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.added <= index && index < 1<<lastStage {
		l.drawn[index] = trial
	}
}

// learn records the trial with the given index. An empty runDir means that it left nothing.
func (l *learner) learn(index uint64, runDir string) {
	if index >= 1<<lastStage {
		return
	}
	seen := observe(runDir)
	l.mu.Lock()
	defer l.mu.Unlock()
	if index >= l.added {
		l.pending[index] = seen
	}
	for {
		next, finished := l.pending[l.added]
		if !finished {
			return
		}
		delete(l.pending, l.added)
		l.add(next)
	}
}

// add adds the next trial, and publishes the stage that it completes.
func (l *learner) add(seen observation) {
	l.templates.Add(seen.templates)
	l.sites.add(l.drawn[l.added], seen.visits, seen.failed)
	l.reach.add(l.drawn[l.added].Workload, seen.visits)
	delete(l.drawn, l.added)
	for _, row := range seen.coverage {
		if row.Faults > 0 {
			l.reachable[row.Name] = l.reachable[row.Name] || row.Reach != counts.Unreachable
		}
	}
	if l.added++; bits.OnesCount64(l.added) > 1 {
		return
	}
	s := &l.stages[bits.TrailingZeros64(l.added)]
	s.triggers, s.sites, s.unreachable = l.templates.Triggers(), l.sites.set(), map[string]bool{}
	s.workloads = l.reach.weights()
	for family, reachable := range l.reachable {
		s.unreachable[family] = !reachable
	}
	close(s.ready)
}

// await returns the knowledge for the trial with the given index. It comes from at most the first
// half of the earlier trials, so that parallel workers seldom wait.
func (l *learner) await(ctx context.Context, index uint64) (knowledge, error) {
	k := min(bits.Len64(index)-2, lastStage)
	if k < firstStage {
		return knowledge{}, nil
	}
	select {
	case <-l.stages[k].ready:
		return l.stages[k].knowledge, nil
	case <-ctx.Done():
		return knowledge{}, ctx.Err()
	}
}
