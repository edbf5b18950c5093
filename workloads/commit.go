package workloads

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A CommitClient has several nodes carry out transactions, all or none of them.
type CommitClient interface {
	// Commit has the participants carry out a transaction, and returns what they decided.
	// Participants are numbered from 1, in the order of cluster.Cluster.Nodes; those that
	// are refusing, too, must vote no. A number is unique. No time-out after which the
	// system aborts is shorter than checker.LeastCommitTimeout.
	Commit(ctx context.Context, batch string, number int64, participants, refusing []int) (committed bool, err error)
	// Decisions returns what the client's own node has written down of the transactions of
	// a batch for which it has voted, decided or not. It asks no other node.
	Decisions(ctx context.Context, batch string) ([]Decision, error)
	Close() error
}

// A Decision is what a participant knows of a transaction.
type Decision struct {
	Transaction        int64
	Decided, Committed bool
	// Held is for how long it locked what the transaction changes, until now if it has not
	// decided.
	Held time.Duration
}

// AtomicCommit has two or more nodes commit transactions. In a quarter of them, one must
// vote no. Now and then, and in the end until all have decided, each node is asked for its
// decisions. All nodes must be alike, and there must be at least one client for each.
type AtomicCommit struct{}

const (
	batchLife       = time.Second // transactions that begin in one are asked for together
	oldBatches      = 4           // of these, the last ones are asked for during the load
	decisionPercent = 5           // of operations
	refusedPercent  = 25          // of transactions
	askAgain        = 250 * time.Millisecond
)

// Name implements harness.Workload.
func (AtomicCommit) Name() string { return checker.AtomicCommit.String() }

func batchKey(batch int) string { return fmt.Sprintf("b%d", batch) }

// Generators implements harness.Workload.
func (AtomicCommit) Generators(workers []harness.Worker) []harness.Generator {
	nodes := map[string]bool{}
	for _, worker := range workers {
		nodes[worker.Node] = true
	}
	return harness.PerWorker(func(worker harness.Worker) harness.Generator { return transactions(worker, len(nodes)) })(workers)
}

// transactions are of one worker, and of so many nodes.
func transactions(worker harness.Worker, nodes int) harness.Generator {
	random, next := worker.Rand, int64(worker.Index) // unique: a worker has its own residue class
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		batch := int(turn.Now / batchLife)
		if random.IntN(100) < decisionPercent {
			return history.Operation{Kind: history.Decisions, Key: batchKey(max(0, batch-random.IntN(oldBatches)))}, true
		}
		next += int64(worker.Of)
		participants := random.Perm(nodes)[:min(nodes, 2+random.IntN(max(1, nodes-1)))]
		slices.Sort(participants)
		input := []int64{next}
		for _, participant := range participants {
			input = append(input, int64(participant)+1)
		}
		if random.IntN(100) < refusedPercent {
			input[1+random.IntN(len(participants))] *= -1
		}
		return history.Operation{Kind: history.Commit, Key: batchKey(batch), Input: history.Ints(input...)}, true
	})
}

// Final implements harness.Workload: each node is asked for all of its decisions, and
// again while it has not decided all, for as long as it may take.
func (AtomicCommit) Final(harness.Worker) harness.Generator {
	batch, batches := 0, 0
	var patience time.Duration
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		switch {
		case batches == 0:
			batches, patience = int(turn.Now/batchLife)+1, turn.Now+checker.CommitBound+askAgain
		case turn.Now < patience && hasUndecided(turn.Previous):
			turn.At = turn.Now + askAgain
		default:
			batch++
		}
		return history.Operation{Kind: history.Decisions, Key: batchKey(batch)}, batch < batches
	})
}

func hasUndecided(decisions *history.Operation) bool {
	for i := 1; i < decisions.Output.Len(); i += 3 {
		if decisions.Output.At(i) == history.NotDecided {
			return true
		}
	}
	return false
}

// Samples implements harness.Sampler.
func (AtomicCommit) Samples(turn int) []history.Operation {
	return []history.Operation{
		{Kind: history.Commit, Key: batchKey(0), Input: history.Ints(int64(turn), 1, 2)},
		{Kind: history.Decisions, Key: batchKey(0)},
	}
}

// Bind implements harness.Workload.
func (AtomicCommit) Bind(client harness.Client) (harness.Invoke, error) {
	return bind(AtomicCommit{}.Name(), client, func(ctx context.Context, client CommitClient, operation history.Operation) (history.Value, error) {
		switch operation.Kind {
		case history.Commit:
			var participants, refusing []int
			for _, participant := range operation.Input.Ints()[1:] {
				if participant < 0 {
					participant = -participant
					refusing = append(refusing, int(participant))
				}
				participants = append(participants, int(participant))
			}
			return history.Value{}, precondition(client.Commit(ctx, operation.Key, operation.Input.At(0), participants, refusing))
		case history.Decisions:
			decisions, err := client.Decisions(ctx, operation.Key)
			var output []int64
			for _, d := range decisions {
				decision := int64(history.NotDecided)
				switch {
				case d.Committed:
					decision = history.DecidedCommit
				case d.Decided:
					decision = history.DecidedAbort
				}
				output = append(output, d.Transaction, decision, d.Held.Microseconds())
			}
			return history.Ints(output...), err
		}
		return history.Value{}, noOperation(operation)
	})
}

// Check implements harness.Workload.
func (AtomicCommit) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.AtomicCommit, options)
}
