package checker_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A machine is a correct store. It returns operation number i with its output. If forgets is set, it acknowledges an update
// without applying it. It gets -1 for the final read.
type machine func(i int64, r *rand.Rand, forgets bool) history.Operation

func acknowledged(kind history.Kind, key string, input, output history.Value) history.Operation {
	return history.Operation{Kind: kind, Key: key, Input: input, Output: output, Outcome: history.OK}
}

var noValue history.Value

func registerMachine(versioned bool) machine {
	var value, version int64
	return func(i int64, r *rand.Rand, forgets bool) history.Operation {
		if i == 0 || i > 0 && r.IntN(2) == 0 {
			version++
			if !forgets {
				value = i
			}
			if versioned {
				return acknowledged(history.Write, "k", history.Ints(i), history.Ints(version))
			}
			return acknowledged(history.Write, "k", history.Ints(i), noValue)
		}
		if versioned {
			return acknowledged(history.Read, "k", noValue, history.Ints(version, value))
		}
		return acknowledged(history.Read, "k", noValue, history.Ints(value))
	}
}

// keyedMachine moves on to a new key and a new store now and then, as the workloads do.
func keyedMachine(fresh func() machine) func() machine {
	const perKey = 100
	return func() machine {
		var store machine
		var key string
		return func(i int64, r *rand.Rand, forgets bool) history.Operation {
			if i%perKey == 0 {
				store, key = fresh(), fmt.Sprint("k", i/perKey)
			}
			o := store(i%perKey, r, forgets && i%perKey != 0)
			o.Key = key
			return o
		}
	}
}

// setMachine reads at each power of two, so that the size of its history is linear.
func setMachine() machine {
	var elements []int64
	return func(i int64, _ *rand.Rand, forgets bool) history.Operation {
		if i < 0 || i&(i-1) == 0 {
			return acknowledged(history.ReadAll, "", noValue, history.Ints(slices.Clone(elements)...))
		}
		if !forgets {
			elements = append(elements, i)
		}
		return acknowledged(history.Add, "", history.Ints(i), noValue)
	}
}

func counterMachine() machine {
	var sum int64
	return func(i int64, r *rand.Rand, forgets bool) history.Operation {
		if i < 0 || r.IntN(2) == 0 {
			return acknowledged(history.Read, "", noValue, history.Ints(sum))
		}
		if !forgets {
			sum++
		}
		return acknowledged(history.Increment, "", history.Ints(1), noValue)
	}
}

func queueMachine() machine {
	var queue []int64
	return func(i int64, r *rand.Rand, forgets bool) history.Operation {
		switch {
		case i >= 0 && len(queue) < finalReads-1 && r.IntN(2) == 0:
			if !forgets {
				queue = append(queue, i)
			}
			return acknowledged(history.Enqueue, "q", history.Ints(i), noValue)
		case len(queue) == 0:
			return acknowledged(history.Dequeue, "q", noValue, noValue)
		}
		first := queue[0]
		queue = queue[1:]
		return acknowledged(history.Dequeue, "q", noValue, history.Ints(first))
	}
}

// lockMachine has one client acquire, use and release in turn. If it forgets a holder, the next one acquires too, with the same token.
func lockMachine(fenced bool) machine {
	var holder, token, turn int64
	return func(_ int64, _ *rand.Rand, forgets bool) (o history.Operation) {
		switch turn++; {
		case turn%3 == 1 || forgets:
			turn = 1
			holder++
			if !forgets {
				token++
			}
			o = acknowledged(history.Acquire, "l", noValue, noValue)
			if fenced {
				o.Output = history.Ints(token)
			}
		case turn%3 == 2 && fenced:
			o = acknowledged(history.Use, "l", history.Ints(token), noValue)
		default:
			turn = 0
			o = acknowledged(history.Release, "l", noValue, noValue)
		}
		o.Process = int(holder)
		return o
	}
}

const bankAccounts, bankBalance = 8, 1 << 30

func bankMachine() machine {
	balances := slices.Repeat([]int64{bankBalance}, bankAccounts)
	return func(i int64, r *rand.Rand, forgets bool) history.Operation {
		if i < 0 || r.IntN(2) == 0 {
			return acknowledged(history.ReadAll, "", noValue, history.Ints(slices.Clone(balances)...))
		}
		from, amount := r.Int64N(bankAccounts), 1+r.Int64N(5)
		to := (from + 1 + r.Int64N(bankAccounts-1)) % bankAccounts
		if balances[from] -= amount; !forgets {
			balances[to] += amount
		}
		return acknowledged(history.Transfer, "", history.Ints(from, to, amount), noValue)
	}
}

func idMachine() machine {
	var id int64
	return func(_ int64, _ *rand.Rand, forgets bool) history.Operation {
		if !forgets {
			id++
		}
		return acknowledged(history.Generate, "", noValue, history.Ints(id))
	}
}

// logMachine has readers that follow the log, either by offset or as Kafka's consumers do.
func logMachine(kafka bool) machine {
	var values []int64
	var read int64
	return func(i int64, r *rand.Rand, forgets bool) history.Operation {
		if offset := int64(len(values)); i >= 0 && r.IntN(2) == 0 {
			if !forgets {
				values = append(values, i)
			}
			if kafka {
				return acknowledged(history.Send, "", history.JSON([][]any{{"a", nil, i}}), history.JSON([][]any{{"a", offset, i}}))
			}
			return acknowledged(history.Append, "", history.Ints(i), history.Ints(offset))
		}
		first := read
		var entries []int64
		messages := [][]any{}
		for ; read < int64(len(values)); read++ {
			entries = append(entries, read, values[read])
			messages = append(messages, []any{"a", read, values[read]})
		}
		if kafka {
			poll := acknowledged(history.Poll, "", noValue, history.JSON([]any{messages}))
			poll.Process = 1
			return poll
		}
		return acknowledged(history.ReadLog, "", history.Ints(first, 100), history.Ints(entries...))
	}
}

func commitMachine() machine {
	var decided []int64
	return func(i int64, _ *rand.Rand, forgets bool) history.Operation {
		if i < 0 || i&(i-1) == 0 {
			return acknowledged(history.Decisions, "b", noValue, history.Ints(slices.Clone(decided)...))
		}
		decision := int64(1)
		if forgets {
			decision = -1
		}
		decided = append(decided, i+1, decision, 900)
		return acknowledged(history.Commit, "b", history.Ints(i+1, 1, 2, 3), noValue)
	}
}

// txnMachine reads one key and changes another. New keys keep its lists short.
func txnMachine(lists bool) machine {
	values := map[int64][]int64{}
	var value int64
	return func(_ int64, r *rand.Rand, forgets bool) history.Operation {
		value++
		read, written := value/20+r.Int64N(5), value/20+r.Int64N(5)
		var seen any = append([]int64{}, values[read]...)
		change := "append"
		if !lists {
			seen, change = nil, "w"
			if all := values[read]; len(all) > 0 {
				seen = all[len(all)-1]
			}
		}
		if !forgets {
			values[written] = append(values[written], value)
		}
		input, output := [][]any{{"r", read, nil}, {change, written, value}}, [][]any{{"r", read, seen}, {change, written, value}}
		return acknowledged(history.Transact, "", history.JSON(input), history.JSON(output))
	}
}

type fields = map[string]any

// kvMachine has revisions, and may have a watcher.
func kvMachine(watched bool) machine {
	entries, revision := map[string][]any{}, int64(1)
	var events [][][]any
	return func(i int64, r *rand.Rand, forgets bool) (o history.Operation) {
		key := fmt.Sprint("a", r.IntN(10))
		switch {
		case watched && i == 0:
			o = acknowledged(kv.Watch, "", history.JSON(fields{"prefix": "a", "revision": 2}), history.JSON(fields{}))
			o.Process = 1
		case watched && (i < 0 || i%10 == 0):
			o = acknowledged(kv.Events, "", history.JSON(fields{}), history.JSON(append([][][]any{}, events...)))
			o.Process, events = 1, nil
		case i < 0 || r.IntN(2) == 0:
			found := [][]any{}
			if entries[key] != nil {
				found = append(found, entries[key])
			}
			o = acknowledged(kv.Get, "", history.JSON(fields{"key": key}), history.JSON(fields{"revision": revision, "entries": found}))
		default:
			revision++
			if !forgets {
				entries[key] = []any{key, i, revision}
				events = append(events, [][]any{entries[key]})
			}
			o = acknowledged(kv.Put, "", history.JSON(fields{"key": key, "value": i}), history.JSON(fields{"revision": revision}))
		}
		return o
	}
}

// leaseMachine grants a lease and reads its key.
func leaseMachine() machine {
	var lease int64
	entries := [][]any{}
	return func(i int64, _ *rand.Rand, forgets bool) history.Operation {
		if i%2 != 0 {
			return acknowledged(kv.Get, "", history.JSON(fields{"key": fmt.Sprint("l", lease)}), history.JSON(fields{"entries": entries}))
		}
		lease = i
		entries = [][]any{}
		if !forgets {
			entries = append(entries, []any{fmt.Sprint("l", lease), 1})
		}
		return acknowledged(kv.Grant, "", history.JSON(fields{"key": fmt.Sprint("l", lease), "value": 1, "ttl_ms": 500}), history.JSON(fields{"ttl_ms": 500}))
	}
}

type modelCase struct {
	model   checker.Model
	machine func() machine
}

func machineWith(choice bool, build func(bool) machine) func() machine {
	return func() machine { return build(choice) }
}

var modelCases = map[string]modelCase{
	"register":           {checker.Register, machineWith(false, registerMachine)},
	"registers":          {checker.Register, keyedMachine(machineWith(false, registerMachine))},
	"sets":               {checker.Set, keyedMachine(setMachine)},
	"versioned-register": {checker.VersionedRegister, machineWith(true, registerMachine)},
	"set":                {checker.Set, setMachine},
	"g-set":              {checker.EventualSet, setMachine},
	"counter":            {checker.Counter, counterMachine},
	"g-counter":          {checker.EventualCounter, counterMachine},
	"queue":              {checker.Queue, queueMachine},
	"unordered-queue":    {checker.TotalQueue, queueMachine},
	"total-queue":        {checker.AtLeastOnceQueue, queueMachine},
	"lock":               {checker.Lock, machineWith(true, lockMachine)},
	"reentrant-lock":     {checker.ReentrantLock, machineWith(true, lockMachine)},
	"mutex":              {checker.Mutex, machineWith(false, lockMachine)},
	"bank":               {checker.Bank(bankAccounts, bankBalance), bankMachine},
	"unique-ids":         {checker.IDs, idMachine},
	"log":                {checker.Log, machineWith(false, logMachine)},
	"kafka":              {checker.Kafka, machineWith(true, logMachine)},
	"atomic-commit":      {checker.AtomicCommit, commitMachine},
	"txn-append":         {checker.Transactions, machineWith(true, txnMachine)},
	"txn-register":       {checker.Transactions, machineWith(false, txnMachine)},
	"kv":                 {checker.KV, machineWith(false, kvMachine)},
	"watch":              {checker.Watch, machineWith(true, kvMachine)},
	"lease":              {checker.Lease, leaseMachine},
}

// claimCases are model cases with weaker guarantees, which have checks of their own.
var claimCases = map[string]struct {
	model      string
	guarantees []string
}{
	"sessions":   {"registers", []string{history.MonotonicReads, "read your writes"}},
	"bounded":    {"registers", []string{"stale by at most 50ms", history.Converges}},
	"convergent": {"set", []string{history.Converges, "loses at most 3s"}},
}

// The defects, each of which affects a tenth of the operations.
const (
	forgetful = "lost"  // an update is not applied
	dirty     = "dirty" // an update is applied, and reported as failed
	late      = "stale" // an operation has the output that it would have had much earlier
)

const finalReads = 4

// defectiveRun returns a history with a fault now and then, and final reads.
func defectiveRun(store machine, operations int, defect string) *history.Run {
	const step, overlap, lateness, faultEvery = time.Millisecond, 3, 200, 2_000
	r, nodes := rand.New(rand.NewPCG(1, 2)), []string{"n1", "n2", "n3"}
	run := &history.Run{Manifest: history.Manifest{Nodes: nodes}}
	add := func(o history.Operation, number int) {
		o.Node, o.Invoke = nodes[number%len(nodes)], time.Duration(number+1)*step
		o.Complete = o.Invoke + step/2
		if o.Process == 0 { // Others have chosen a client that does one thing at a time.
			o.Process = 2*operations + number%(2*overlap)
			o.Complete += time.Duration(r.Int64N(int64(overlap * step)))
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	for i := range operations {
		hit := i > 0 && r.IntN(10) == 0
		o, number := store(int64(i), r, hit && defect == forgetful), i
		switch kind := history.Kinds(nil).Of(o.Kind); {
		case hit && defect == dirty && (kind.Updates || o.Kind == kv.Put || o.Kind == history.Send):
			o.Outcome, o.Output, o.Error = history.Fail, noValue, "refused"
		case hit && defect == late && o.Process == 0:
			o.Process, number = 3*operations+i, i+lateness
		}
		add(o, number)
		if fault := i / faultEvery; i%faultEvery == 0 && fault > 0 {
			inject := history.Event{Type: history.Inject, Fault: fault, Family: "kill", Nodes: nodes[:1], Time: time.Duration(i) * step}
			heal := inject
			heal.Type, heal.Time = history.Heal, inject.Time+lateness*step
			run.Events = append(run.Events, inject, heal)
		}
	}
	end := operations + 2*lateness
	run.Events = append(run.Events, history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: time.Duration(end) * step})
	for i := range finalReads {
		add(store(-1, r, false), end+10*i)
	}
	slices.SortStableFunc(run.History.Operations, func(a, b history.Operation) int { return int(a.Invoke - b.Invoke) })
	return run
}

// BenchmarkFailing checks failing histories of every built-in model at two sizes. The time for each operation should hardly grow.
func BenchmarkFailing(b *testing.B) {
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(modelCases)), slices.Sorted(maps.Keys(claimCases))) {
		for _, defect := range []string{forgetful, dirty, late} {
			for _, operations := range []int{100_000, 1_000_000} {
				b.Run(fmt.Sprintf("%s/%s/%d", name, defect, operations), func(b *testing.B) {
					c := modelCases[cmp.Or(claimCases[name].model, name)]
					run := defectiveRun(c.machine(), operations, defect)
					run.Manifest.Claim.Guarantees = claimCases[name].guarantees
					var result checker.Result
					for b.Loop() {
						result = checker.Check(b.Context(), run, c.model, checker.Options{})
					}
					b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*operations), "µs/operation")
					b.ReportMetric(float64(len(result.Violations)), string(result.Verdict)+"-violations")
				})
			}
		}
	}
}

// The benchmark's stores must be correct until they forget.
func TestMachinesFailOnlyByTheirDefect(t *testing.T) {
	isAny := func(anomaly.Violation) bool { return true }
	for name, c := range modelCases {
		for defect, want := range map[string]bool{"": false, forgetful: true} {
			result := checker.Check(t.Context(), defectiveRun(c.machine(), 600, defect), c.model, checker.Options{})
			if (result.Verdict == checker.Invalid) != want {
				t.Errorf("%s with the defect %q: %s", name, defect, result.Why()+xslices.Find(result.Violations, isAny).Sentence)
			}
		}
	}
}
