package workloads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"unicode"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Mix is what the transactions of a workload are like.
type Mix struct {
	Name string
	// Registers are read and written; else it is lists, which are read and appended to.
	Registers bool
	// Shapes are those of transactions, each as often as the others. A letter stands for a key,
	// which a small one reads, and a capital changes: "abA" reads two and then changes the first.
	// Consecutive letters stand for consecutive keys, from a random first one.
	// Without shapes, a transaction has one to six steps of any kind, on any keys, of which
	// some are much more popular than others.
	Shapes []string
}

// Mixes are the workloads of transactions, each named by what it is good at.
var Mixes = []Mix{
	{Name: "list-append"},
	{Name: "rw-register", Registers: true},
	{Name: "long-fork", Shapes: []string{"A", "abc"}},           // two see two changes in different orders
	{Name: "write-skew", Shapes: []string{"abA", "abB"}},        // two change what the other has read
	{Name: "txn-lock", Registers: true, Shapes: []string{"aA"}}, // two change what both have read: a lost update
	{Name: "monotonic", Shapes: []string{"A", "a"}},             // one sees less than before
	{Name: "txn-bank", Shapes: []string{"AB", "abcde"}},         // one sees half of a transfer, which both accounts' books have
}

// Transactions has clients run transactions, so that a checker can tell how well these were
// isolated from each other. Each value is written once, and all keys are read in the end.
//
// Keys rotate: when those in use have been changed WritesPerKey times on average, all clients
// go on with new ones. So lists stay short, however fast the system is. As the clients share
// this count, a *Transactions serves one trial at a time.
type Transactions struct {
	Mix          Mix // default list-append
	Keys         int // in use at the same time, at least as many as a shape has; default 6. Fewer mean more contention
	WritesPerKey int // default 32

	written atomic.Int64 // values so far; each is the number of one
}

const mostSteps = 6 // of a transaction

// Name implements harness.Workload.
func (t *Transactions) Name() string { return cmp.Or(t.Mix.Name, Mixes[0].Name) }

func (t *Transactions) keys() int {
	least := 1
	for _, shape := range t.Mix.Shapes {
		for _, letter := range shape {
			least = max(least, 1+keyOf(letter))
		}
	}
	return max(cmp.Or(t.Keys, 6), least)
}

// keyOf numbers the key that a letter of a shape stands for.
func keyOf(letter rune) int { return int(unicode.ToLower(letter) - 'a') }

// key names one that no other workload uses: a cluster may see several.
func (t *Transactions) key(generation, index int) string {
	if t.Mix.Registers {
		return fmt.Sprintf("y%d.%d", generation, index)
	}
	return fmt.Sprintf("x%d.%d", generation, index)
}

// generation is that of the keys in use.
func (t *Transactions) generation() int {
	return int(t.written.Load()) / (t.keys() * cmp.Or(t.WritesPerKey, 32))
}

// Generators implements harness.Workload.
func (t *Transactions) Generators(workers []harness.Worker) []harness.Generator {
	t.written.Store(0)
	return harness.PerWorker(func(worker harness.Worker) harness.Generator {
		hot := harness.Zipf(worker.Rand, t.keys(), 1)
		return harness.GeneratorFunc(func(*harness.Turn) (history.Operation, bool) {
			return transact(t.draw(worker.Rand, hot)), true
		})
	})(workers)
}

func transact(transaction []MicroOp) history.Operation {
	return history.Operation{Kind: history.Transact, Input: recorded(transaction, nil)}
}

// draw returns the next transaction.
func (t *Transactions) draw(random *rand.Rand, hot func() int) (transaction []MicroOp) {
	generation := t.generation()
	add := func(key int, changes bool) {
		step := MicroOp{Does: t.does(changes), Key: t.key(generation, key%t.keys())}
		if changes {
			step.Value = t.written.Add(1)
		}
		transaction = append(transaction, step)
	}
	if len(t.Mix.Shapes) == 0 {
		for range 1 + random.IntN(mostSteps) {
			add(hot(), random.IntN(2) == 0)
		}
		return transaction
	}
	first := random.IntN(t.keys())
	for _, letter := range t.Mix.Shapes[random.IntN(len(t.Mix.Shapes))] {
		add(first+keyOf(letter), unicode.IsUpper(letter))
	}
	return transaction
}

func (t *Transactions) does(changes bool) MicroKind {
	switch {
	case t.Mix.Registers && changes:
		return WriteRegister
	case t.Mix.Registers:
		return ReadRegister
	case changes:
		return AppendTo
	}
	return ReadList
}

// Final implements harness.Workload: every key ever used is read through several nodes.
func (t *Transactions) Final(worker harness.Worker) harness.Generator {
	var reads []history.Operation
	keys := (t.generation() + 1) * t.keys()
	for i := 0; i*mostSteps < keys; i++ {
		if !readsFinally(worker, i) {
			continue
		}
		var transaction []MicroOp
		for key := i * mostSteps; key < min((i+1)*mostSteps, keys); key++ {
			transaction = append(transaction, MicroOp{Does: t.does(false), Key: t.key(key/t.keys(), key%t.keys())})
		}
		reads = append(reads, transact(transaction))
	}
	shuffle(worker.Rand, reads)
	return harness.Each(reads)
}

// Samples implements harness.Sampler.
func (t *Transactions) Samples(turn int) []history.Operation {
	read := MicroOp{Does: t.does(false), Key: t.key(0, 0)}
	change := MicroOp{Does: t.does(true), Key: read.Key, Value: int64(turn)}
	return []history.Operation{transact([]MicroOp{read, change, read})}
}

// Bind implements harness.Workload.
func (t *Transactions) Bind(client harness.Client) (harness.Invoke, error) {
	invoke, err := bindOwn(t.Name(), client, func(ctx context.Context, client TxnClient, operation history.Operation) (history.Value, error) {
		transaction, err := t.asked(operation.Input)
		if err != nil {
			return history.Value{}, harness.Definite(err)
		}
		seen, err := client.Transact(ctx, transaction)
		if err == nil && len(seen) != len(transaction) {
			err = fmt.Errorf("the client returned %d results for %d micro-operations", len(seen), len(transaction))
		}
		if err != nil {
			return history.Value{}, err
		}
		return recorded(transaction, seen), nil
	})
	if _, ok := client.(AnyClient); !ok || err != nil {
		return invoke, err
	}
	return func(ctx context.Context, operation history.Operation) (history.Value, error) {
		output, err := invoke(ctx, operation)
		switch {
		case errors.Is(err, harness.ErrPrecondition):
			return history.Value{}, err
		case err == nil && t.answered().ReplaceAllString(output.String(), "${1}null]") != operation.Input.String():
			want := fmt.Sprintf("%.100s with the read values filled in", operation.Input)
			return history.Value{}, malformed(operation, output, want, history.Kinds(nil).OfOperation(&operation).Reads)
		}
		return output, err
	}, nil
}

// Check implements harness.Workload.
func (*Transactions) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Transactions, options)
}

// words are those of a history, by what a micro-operation does.
var words = [...]string{ReadList: "r", AppendTo: "append", ReadRegister: "r", WriteRegister: "w"}

// recorded is a transaction as history.Transact has it, with what its reads saw, if that is
// known.
func recorded(transaction []MicroOp, seen [][]int64) history.Value {
	text := []byte{'['}
	for i, step := range transaction {
		text = append(text, `["`...)
		text = append(text, words[step.Does]...)
		text = append(text, `","`...)
		text = append(text, step.Key...)
		text = append(text, `",`...)
		switch {
		case step.Does == AppendTo || step.Does == WriteRegister:
			text = strconv.AppendInt(text, step.Value, 10)
		case seen == nil || len(seen[i]) == 0:
			text = append(text, "null"...)
		case step.Does == ReadRegister:
			text = strconv.AppendInt(text, seen[i][0], 10)
		default:
			text = append(text, history.Ints(seen[i]...).String()...)
		}
		text = append(text, "],"...)
	}
	text[len(text)-1] = ']'
	var value history.Value
	if err := value.UnmarshalJSON(text); err != nil {
		panic(err) // its keys are this package's
	}
	return value
}

// asked reads what recorded has written of a transaction that is to be carried out.
func (t *Transactions) asked(value history.Value) (transaction []MicroOp, err error) {
	for step := range strings.SplitSeq(strings.Trim(value.String(), "[]"), "],[") {
		parts := strings.Split(step, ",")
		if len(parts) != 3 {
			return nil, fmt.Errorf("%.100s is not a valid transaction for this workload", value)
		}
		changes := parts[0] != `"r"`
		op := MicroOp{Does: t.does(changes), Key: strings.Trim(parts[1], `"`)}
		if changes {
			if op.Value, err = strconv.ParseInt(parts[2], 10, 64); err != nil {
				return nil, err
			}
		}
		transaction = append(transaction, op)
	}
	return transaction, nil
}

// answered finds the reads in what a client has answered.
func (t *Transactions) answered() *regexp.Regexp {
	if t.Mix.Registers {
		return readOfRegister
	}
	return readOfList
}

var (
	readOfRegister = regexp.MustCompile(`(\["r","[^"]*",)-?\d+\]`)
	readOfList     = regexp.MustCompile(`(\["r","[^"]*",)\[(?:-?\d+,?)*\]\]`)
)
