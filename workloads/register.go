package workloads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// A RegisterClient serves integers under keys. It is all that a store needs to
// be tried with the register workload.
type RegisterClient interface {
	// Read returns the key's value, or false if there is none.
	Read(ctx context.Context, key string) (value int64, found bool, err error)
	// Write sets the key's value.
	Write(ctx context.Context, key string, value int64) error
	// CompareAndSet sets the key's value to new if it is old. If it is not,
	// the answer is false with a nil error or, where the system tells what
	// there was instead, with a *Mismatch. False is evidence that the key did not
	// have the value old at some moment of the call: whoever does not know returns
	// an error, which is no evidence (see harness.Definite). It is never called if
	// harness.Target.Lacks has history.CompareAndSet. A client may also leave the method out.
	CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error)
	Close() error
}

// A RegisterDeleter is a RegisterClient that can also remove keys. It may leave CompareAndSet out.
//
// Rashomon does not choose to call a Delete that the client only inherits from an embedded value, such as a library's
// client, while it declares both Read and Write itself.
type RegisterDeleter interface {
	RegisterClient
	// Delete removes the key, so that Read finds nothing. Deleting a missing key succeeds.
	Delete(ctx context.Context, key string) error
}

// A Mismatch is what a compare-and-set that did not swap, or a refused create, saw instead.
type Mismatch struct {
	Value int64
	Found bool
}

func (m *Mismatch) Error() string {
	if !m.Found {
		return "key not found"
	}
	return fmt.Sprintf("saw %d", m.Value)
}

// Register is the workload of linearizability's textbook: clients read, write
// and compare-and-set keys, and every key must look like one register.
//
// No value is written twice, so that every stale read is a violation and the
// check is near-linear. Keys rotate: a new generation of Keys is written every
// KeyLife, and old ones are only read. So each key's history stays small, a
// value that a failover loses is not covered up by later writes, and replicas
// that lag far behind are still asked about what they missed. One compare-and-set
// in each generation goes to a key that has no known value, and must not swap. A
// RegisterCreator also gets a few creates in each generation.
type Register struct {
	Keys    int           // written at the same time; default 5
	KeyLife time.Duration // default 2 s, or twice a tolerance of 1 to 10 s for "last writer wins"
	// ReadPercent and CompareAndSetPercent are of all operations, and at most 100
	// together; the rest are writes. Defaults: 50, and 30 % of what is not read. A
	// negative one means none, as for systems without a compare-and-set. Without
	// compare-and-sets there are no creates either.
	ReadPercent, CompareAndSetPercent int
	// DeletePercent is the share of all operations that are deletes instead of writes. By
	// default, only one further key of each generation is deleted. Deletes need a RegisterDeleter. Keys that are deleted are checked by a
	// search, which is slower, and only after the run.
	DeletePercent int
}

// The register workload's limits.
const (
	oldReadPercent = 15 // reads of the last generations' keys
	oldGenerations = 4
	finalReaders   = 5 // the fewest workers that read each key at the end
)

func (r Register) defaults() Register {
	r.Keys = cmp.Or(r.Keys, 5)
	r.KeyLife = cmp.Or(r.KeyLife, 2*time.Second)
	r.ReadPercent = cmp.Or(r.ReadPercent, 50)
	r.ReadPercent = max(r.ReadPercent, 0)
	r.CompareAndSetPercent = max(cmp.Or(r.CompareAndSetPercent, (100-r.ReadPercent)*3/10), 0)
	r.DeletePercent = max(min(r.DeletePercent, 100-r.ReadPercent-r.CompareAndSetPercent), 0)
	return r
}

// Name implements harness.Workload.
func (Register) Name() string { return checker.Register.String() }

func registerKey(generation, index int) string { return fmt.Sprintf("k%d.%d", generation, index) }

// Generators implements harness.Workload.
func (r Register) Generators(workers []harness.Worker) []harness.Generator {
	known := new(registerKnowledge)
	known.races.nodes = xslices.Distinct(xslices.Map(workers, func(worker harness.Worker) string { return worker.Node }))
	return harness.PerWorker(func(worker harness.Worker) harness.Generator { return r.generator(worker, known) })(workers)
}

func (r Register) generator(worker harness.Worker, known *registerKnowledge) harness.Generator {
	byCount := r.rotatesByCount(worker)
	deletesApart := r.deletesApart(worker)
	r = r.forClaim(worker).defaults().withDeletes(worker.Deletes)
	creates := worker.CanCreate && r.CompareAndSetPercent > 0
	random := worker.Rand
	next := int64(worker.Index) // unique: a worker writes its own residue class
	fresh := func() int64 {
		next += int64(worker.Of)
		return next
	}
	generation := func(turn *harness.Turn) int { return r.generation(byCount, turn.Now, turn.Count) }
	active := func(turn *harness.Turn) string { return registerKey(generation(turn), random.IntN(r.Keys)) }

	read := harness.OnKeys(func(turn *harness.Turn) string {
		old := generation(turn)
		if random.IntN(100) < oldReadPercent {
			old = max(0, old-1-random.IntN(oldGenerations))
		}
		return registerKey(old, random.IntN(r.Keys))
	}, harness.GeneratorFunc(func(*harness.Turn) (history.Operation, bool) {
		return history.Operation{Kind: history.Read}, true
	}))
	write := harness.OnKeys(active, harness.GeneratorFunc(func(*harness.Turn) (history.Operation, bool) {
		return history.Operation{Kind: history.Write, Input: history.Ints(fresh())}, true
	}))
	compareAndSet := harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		key := active(turn)
		old, ok := known.expected(key, worker.CanSwap)
		if !ok {
			return history.Operation{Kind: history.Read, Key: key}, true // to have something to expect
		}
		if old == marks.NeverWritten {
			turn.At = turn.Now // before a write gets there
		} else if creates && known.races.takeExisting(generation(turn)) {
			return create(key, fresh()), true
		}
		return history.Operation{Kind: history.CompareAndSet, Key: key, Input: history.Ints(old, fresh())}, true
	})
	toDelete := func(turn *harness.Turn) string {
		if key, ok := known.rotation.takeRetired(); ok {
			return key
		}
		return active(turn)
	}
	remove := harness.OnKeys(toDelete, harness.GeneratorFunc(func(*harness.Turn) (history.Operation, bool) {
		return history.Operation{Kind: history.Delete}, true
	}))
	weighted := []harness.Weighted{
		{Weight: r.ReadPercent, Generator: read},
		{Weight: r.CompareAndSetPercent, Generator: compareAndSet},
		{Weight: 100 - r.ReadPercent - r.CompareAndSetPercent - r.DeletePercent, Generator: write},
	}
	if r.DeletePercent > 0 {
		weighted = append(weighted, harness.Weighted{Weight: r.DeletePercent, Generator: remove})
	}
	mix := harness.Mix(random, weighted...)
	if creates {
		mix = r.racing(worker, byCount, &known.races, fresh, mix)
	}
	if deletesApart {
		mix = known.deletes.before(mix, generation, fresh)
	}

	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if byCount {
			known.rotation.advance(generation(turn), r.Keys, registerKey)
		}
		known.learn(turn.Previous, generation(turn))
		return mix.Next(turn)
	})
}

// Final implements harness.Workload: every key ever written is read through
// every node.
func (r Register) Final(worker harness.Worker) harness.Generator {
	byCount := r.rotatesByCount(worker)
	deletesApart := r.deletesApart(worker)
	r = r.forClaim(worker).defaults()
	var reads harness.Generator
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if reads == nil {
			reads = harness.Each(r.finalReads(worker, r.generation(byCount, cmp.Or(worker.LoadEnd, turn.Now), turn.Count), deletesApart))
		}
		return reads.Next(turn)
	})
}

func (r Register) finalReads(worker harness.Worker, generations int, deletesApart bool) []history.Operation {
	var reads []history.Operation
	for i := range (generations + 1) * r.Keys {
		if readsFinally(worker, i) {
			reads = append(reads, history.Operation{Kind: history.Read, Key: registerKey(i/r.Keys, i%r.Keys)})
		}
	}
	for generation := range generations + 1 {
		if deletesApart && readsFinally(worker, generation) {
			reads = append(reads, history.Operation{Kind: history.Read, Key: deletedKey(generation)})
		}
	}
	shuffle(worker.Rand, reads)
	return reads
}

// readsFinally reports whether the worker is one of those that read the given item at the end.
// They include one at each node.
func readsFinally(worker harness.Worker, item int) bool {
	return (item+worker.Index)%worker.Of < max(finalReaders, worker.Stride)
}

func shuffle(r *rand.Rand, operations []history.Operation) {
	r.Shuffle(len(operations), func(i, j int) { operations[i], operations[j] = operations[j], operations[i] })
}

// Samples implements harness.Sampler.
func (r Register) Samples(turn int) []history.Operation {
	key, written := registerKey(0, 0), int64(2*turn)
	samples := []history.Operation{
		{Kind: history.Write, Key: key, Input: history.Ints(written)},
		{Kind: history.Read, Key: key},
		{Kind: history.CompareAndSet, Key: key, Input: history.Ints(written, written+1)},
	}
	created := registerKey(0, 1+turn) // the second create must be refused
	samples = append(samples, create(created, written), create(created, written+1))
	if r.DeletePercent > 0 {
		key = registerKey(0, 1) // the other keeps its value, to be read back
		samples = append(samples, history.Operation{Kind: history.Write, Key: key, Input: history.Ints(written)},
			history.Operation{Kind: history.Delete, Key: key}, history.Operation{Kind: history.Read, Key: key})
	}
	return samples
}

// Bind implements harness.Workload.
func (r Register) Bind(client harness.Client) (harness.Invoke, error) {
	deleter, deletes := client.(capability.Deleter)
	if r.DeletePercent > 0 && !deletes {
		if _, err := bindOwn[RegisterDeleter](r.Name(), client, nil); err != nil {
			return nil, err
		}
	}
	creator, creates := client.(capability.Creator)
	if partial, ok := capability.OnlyReadsAndWrites(client); ok {
		client = withoutSwap{partial}
	}
	invoke, err := bind(Register{}.Name(), client, func(ctx context.Context, register RegisterClient, operation history.Operation) (history.Value, error) {
		switch operation.Kind {
		case history.Read:
			value, found, err := register.Read(ctx, operation.Key)
			if err != nil || !found {
				return history.Value{}, err
			}
			return history.Ints(value), nil
		case history.Write:
			return history.Value{}, register.Write(ctx, operation.Key, operation.Input.At(0))
		case history.Delete:
			if deletes {
				return history.Value{}, deleter.Delete(ctx, operation.Key)
			}
		case history.CreateIfAbsent:
			if creates {
				return compared(creator.CreateRegisterIfAbsent(ctx, operation.Key, operation.Input.At(0)))
			}
		case history.CompareAndSet:
			return compared(register.CompareAndSet(ctx, operation.Key, operation.Input.At(0), operation.Input.At(1)))
		}
		return history.Value{}, noOperation(operation)
	})
	if err != nil {
		return nil, err
	}
	return withoutProbeOutputs(invoke), nil
}

// compared converts a client's answer to a conditional update.
func compared(written bool, err error) (history.Value, error) {
	var mismatch *Mismatch
	switch {
	case errors.As(err, &mismatch) && mismatch.Found:
		return history.Ints(mismatch.Value), harness.ErrPrecondition
	case err == nil && !written, errors.As(err, &mismatch):
		return history.Value{}, harness.ErrPrecondition
	}
	return history.Value{}, err
}

// withoutProbeOutputs drops what a refused probe claims to have seen. Servers describe a missing key in many ways, such
// as 0 or "none", which a client may pass on as if it were a value.
func withoutProbeOutputs(invoke harness.Invoke) harness.Invoke {
	return func(ctx context.Context, operation history.Operation) (history.Value, error) {
		output, err := invoke(ctx, operation)
		if !marks.IsProbe(&operation) {
			return output, err
		}
		if unparsed, ok := errors.AsType[*corrupt.Error](err); ok {
			err = errors.New(unparsed.Detail)
		}
		return history.Value{}, err
	}
}

// withoutSwap completes a client that has no CompareAndSet. The harness issues none for it.
type withoutSwap struct{ capability.ReadWriter }

func (withoutSwap) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	return false, harness.Definite(errors.New("the client has no CompareAndSet method"))
}

// Stream implements harness.Streamer.
func (Register) Stream() *checker.Stream { return checker.NewStream() }

// Check implements harness.Workload.
func (Register) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Register, options)
}
