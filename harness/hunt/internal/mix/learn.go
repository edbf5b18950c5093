package mix

import (
	"context"
	"math/bits"
	"sync"

	"github.com/rashomon-io/rashomon/harness/hunt/internal/triggers"
)

// A hunt learns from its first 2^maxStage trials.
const maxStage = 10

// A learner collects the log templates of finished trials in the order of their seeds. Stage k is
// what the first 2^k trials showed. Each trial uses a fixed stage, so what it does is independent of
// the order in which earlier trials finished.
type learner struct {
	stages [maxStage + 1]stage

	mu      sync.Mutex
	table   triggers.Table
	added   uint64                     // number of trials in table
	pending map[uint64]triggers.Counts // finished trials that wait for earlier ones, by index
}

type stage struct {
	ready    chan struct{} // closed once triggers is set
	triggers triggers.Set
}

func newLearner() *learner {
	l := &learner{pending: map[uint64]triggers.Counts{}}
	for i := range l.stages {
		l.stages[i].ready = make(chan struct{})
	}
	return l
}

// learn records the logs of the trial with the given index. An empty runDir means that there are none.
func (l *learner) learn(index uint64, runDir string) {
	if index >= 1<<maxStage {
		return
	}
	counts := triggers.Counts{}
	if runDir != "" {
		counts = triggers.Read(runDir)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if index >= l.added {
		l.pending[index] = counts
	}
	for l.pending[l.added] != nil {
		l.table.Add(l.pending[l.added])
		delete(l.pending, l.added)
		if l.added++; bits.OnesCount64(l.added) == 1 {
			s := &l.stages[bits.TrailingZeros64(l.added)]
			s.triggers = l.table.Triggers()
			close(s.ready)
		}
	}
}

// await returns the triggers for the trial with the given index. They come from at most the first
// half of the earlier trials, so that parallel workers seldom wait.
func (l *learner) await(ctx context.Context, index uint64) (triggers.Set, error) {
	k := min(bits.Len64(index)-2, maxStage)
	if k < 2 {
		return triggers.Set{}, nil
	}
	select {
	case <-l.stages[k].ready:
		return l.stages[k].triggers, nil
	case <-ctx.Done():
		return triggers.Set{}, ctx.Err()
	}
}
