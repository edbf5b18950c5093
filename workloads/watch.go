package workloads

import (
	"context"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// Watch runs the operations of [KV] on half of each node's workers, while the others watch a key or a prefix with a
// [WatchClient]. They start now, in the past or in the future, read quickly or slowly, and resume the watches that
// workers on other nodes have left. In the end each must catch up. A *Watch serves one trial at a time.
type Watch struct {
	// Weights are those of [KV].
	Weights map[history.Kind]int

	known    kvKnowledge
	left     leftWatches
	watchers map[int]*watcher // by worker
}

const watchNamespace = "watch."

// Name implements harness.Workload.
func (*Watch) Name() string { return checker.Watch.String() }

// Kinds implements harness.OwnKinds.
func (*Watch) Kinds() history.Kinds { return kvop.Kinds }

// Generators implements harness.Workload.
func (w *Watch) Generators(workers []harness.Worker) []harness.Generator {
	w.known.reset()
	w.left.queries, w.watchers = nil, map[int]*watcher{}
	mix, atNode := drawKVMix(w.Weights, workers), map[cluster.Node]int{}
	generators := make([]harness.Generator, len(workers))
	for i, worker := range workers {
		updates := newKVGenerator(worker, watchNamespace, &w.known, mix)
		generators[i] = updates
		atNode[worker.Node]++
		if atNode[worker.Node]%2 == 0 || i == len(workers)-1 && len(w.watchers) == 0 {
			w.watchers[worker.Index] = &watcher{random: worker.Rand, known: &w.known, left: &w.left}
			generators[i] = w.watchers[worker.Index]
		}
		if len(workers) == 1 {
			generators[i] = alternate(updates, w.watchers[worker.Index])
		}
	}
	return generators
}

// alternate is for a single worker, which must make the changes that it watches.
func alternate(updates harness.Generator, watcher *watcher) harness.Generator {
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if previous := turn.Previous; previous != nil && (previous.Kind == kv.Events || previous.Kind == kv.Watch) {
			watcher.note(previous)
			return updates.Next(turn)
		}
		return watcher.Next(turn)
	})
}

// Final implements harness.Workload: watchers catch up, and other workers read every key.
func (w *Watch) Final(worker harness.Worker) harness.Generator {
	reads := w.known.finalReads(watchNamespace, worker)
	if watcher := w.watchers[worker.Index]; watcher != nil {
		return harness.Then(&catchUp{watcher: watcher}, reads)
	}
	return reads
}

// Bind implements harness.Workload.
func (w *Watch) Bind(client harness.Client) (harness.Invoke, error) {
	if err := validateKVWeights(w.Weights); err != nil {
		return nil, err
	}
	return bindKV[WatchClient](w.Name(), client, &w.known)
}

// Check implements harness.Workload.
func (*Watch) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Watch, options)
}

// leftWatches are those that wait for a worker to resume them, oldest first.
type leftWatches struct {
	mu      sync.Mutex
	queries []kv.Query
}

// exchange adds a watch, unless it cannot be resumed, and returns one that was left before, if there is any.
func (l *leftWatches) exchange(left kv.Query) (resumed kv.Query, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if ok = len(l.queries) > 0; ok {
		resumed, l.queries = l.queries[0], l.queries[1:]
	}
	if left.Revision != 0 {
		l.queries = append(l.queries, left)
	}
	return resumed, ok
}
