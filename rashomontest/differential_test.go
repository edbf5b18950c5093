package rashomontest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A message has the layout of a generated protobuf message.
type (
	message struct {
		state MessageState
		Value int
	}
	MessageState struct {
		_    [0]func()
		info func()
	}
)

func (*message) ProtoMessage() {}

// A valueKind makes the values of a register. It is restorable if a saved run must get a verdict.
type valueKind struct {
	make       func(n int) any
	equal      func(a, b any) bool
	restorable bool
}

func valueKinds() map[string]valueKind {
	type row struct{ updated time.Time }
	type ring struct{ next *ring }
	newRing := func() any { r := &ring{}; r.next = r; return r }
	oneOf := func(values ...any) func(int) any { return func(n int) any { return values[n%len(values)] } }
	same := func(a, b any) bool { return a == b }
	sameBits := func(a, b any) bool { return math.Float64bits(a.(float64)) == math.Float64bits(b.(float64)) }
	now := time.Now()
	return map[string]valueKind{
		"times":      {oneOf(row{now}, row{now.Round(0)}, row{now.UTC()}), same, true},
		"zones":      {oneOf(now.In(time.FixedZone("a", 60)), now.In(time.FixedZone("a", 60))), same, false},
		"interfaces": {oneOf(nil, 1, int8(1), "1", 1i, (*int)(nil)), same, true},
		"floats":     {oneOf(0.0, math.Copysign(0, -1), math.NaN(), math.Inf(1)), sameBits, true},
		"sentinels":  {oneOf(new(1), new(1)), same, false},
		"errors":     {oneOf(nil, io.EOF, errors.New("EOF")), same, false},
		"cycles":     {oneOf(newRing(), newRing(), make(chan int)), same, false},
		"pointers":   {func(n int) any { return &n }, func(a, b any) bool { return *a.(*int) == *b.(*int) }, true},
		"messages": {
			func(n int) any { return &message{state: MessageState{info: func() {}}, Value: n} },
			func(a, b any) bool { return a.(*message).Value == b.(*message).Value }, true,
		},
	}
}

// A batch writes one of two registers, or reads both. An access is what the model sees of one register.
type (
	batch struct {
		write       bool
		register, n int
		value       any
	}
	access struct{ batch }
)

func splitBatches(operations []porcupine.Operation) [][]porcupine.Operation {
	parts := make([][]porcupine.Operation, 2)
	for _, o := range operations {
		in := o.Input.(batch)
		for i := range parts {
			if !in.write || in.register == i {
				parts[i] = append(parts[i], porcupine.Operation{Input: access{in}, Output: o.Output.([]any)[i], Call: o.Call, Return: o.Return})
			}
		}
	}
	return parts
}

var partitions = []func([]porcupine.Operation) [][]porcupine.Operation{
	splitBatches,
	func(all []porcupine.Operation) [][]porcupine.Operation { return splitBatches(all)[:1] },
	func(all []porcupine.Operation) [][]porcupine.Operation { // allows slightly stale reads
		all = slices.Clone(all)
		for i := range all {
			all[i].Call -= 15
		}
		return splitBatches(all)
	},
}

// recordHistory runs overlapping operations of one generator. It returns them as they are read from a file.
func recordHistory(t *testing.T, workload harness.Workload, random *rand.Rand, count int) *history.Run {
	t.Helper()
	invoke, err := workload.Bind(&memory{})
	if err != nil {
		t.Fatal(err)
	}
	generator := workload.Generators([]harness.Worker{{Of: 1, Rand: random}})[0]
	var operations []history.Operation
	var previous *history.Operation
	for i := range count {
		o, _ := generator.Next(&harness.Turn{Previous: previous})
		o.Process, o.Outcome = i, history.OK
		o.Invoke, o.Complete = time.Duration(100+10*i-random.IntN(8)), time.Duration(100+10*i+random.IntN(8))
		o.Output, err = invoke(t.Context(), o)
		if err != nil {
			o.Outcome = history.Info
		}
		operations, previous = append(operations, o), &o
	}
	run := &history.Run{}
	text, err := json.Marshal(operations)
	if err := errors.Join(err, json.Unmarshal(text, &run.History.Operations)); err != nil {
		t.Fatal(err)
	}
	return run
}

func TestVerdictIsPorcupines(t *testing.T) {
	testtier.Full(t, "checks 54 histories three times")
	for name, kind := range valueKinds() {
		verdicts := map[checker.Verdict]int{}
		for seed := range 6 {
			t.Log(name, "with seed", seed)
			verdicts[compareWithPorcupine(t, kind, seed)]++
		}
		if len(verdicts) != 2 {
			t.Errorf("%s: the verdicts are %v, want both", name, verdicts)
		}
	}
}

// compareWithPorcupine returns Porcupine's verdict. With an odd seed, the store ignores some writes.
func compareWithPorcupine(t *testing.T, kind valueKind, seed int) checker.Verdict {
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	plain := porcupine.Model{
		Partition: partitions[seed%len(partitions)], Init: func() any { return kind.make(0) }, Equal: kind.equal,
		Step: func(state, input, output any) (bool, any) {
			if in := input.(access); in.write {
				return true, in.value
			}
			return kind.equal(state, output), state
		},
	}
	var own []porcupine.Operation
	var stored [2]int
	var drawn batch
	model := rashomontest.Porcupine[*memory, batch, []any]{
		Model: plain,
		Input: func(d rashomontest.Draw) batch {
			drawn = batch{d.IntN(2) == 0, d.IntN(2), d.Unique, kind.make(d.Unique)}
			return drawn
		},
		Run: func(_ context.Context, _ *memory, in batch) ([]any, error) {
			if in.write && (seed%2 == 0 || random.IntN(2) == 0) {
				stored[in.register] = in.n
			}
			out := []any{kind.make(stored[0]), kind.make(stored[1])}
			own = append(own, porcupine.Operation{Input: drawn, Output: out})
			return out, nil
		},
	}
	workload := trialWith(t, model, nil).Workload
	run := recordHistory(t, workload, random, 30)
	for i, o := range run.History.Operations {
		own[i].Call, own[i].Return = int64(o.Invoke), int64(o.Complete)
	}
	want := checker.Invalid
	if porcupine.CheckOperations(plain, own) {
		want = checker.Valid
	}
	got := workload.Check(t.Context(), run, checker.Options{})
	if got.Verdict != want {
		t.Errorf("got %s (%s), but Porcupine says %s", got.Verdict, got.Reason, want)
	}

	later := trialWith(t, model, nil).Workload.(*typedmodel.Workload)
	got = later.Recheck(t.Context(), run, checker.Options{}, want)
	if got.Verdict != want && (kind.restorable || got.Verdict != checker.Unknown) {
		t.Errorf("the saved run is %s (%s), but Porcupine says %s", got.Verdict, got.Reason, want)
	}
	replay, _ := later.Bind(&memory{})
	stored = [2]int{}
	for i, o := range run.History.Operations {
		run.History.Operations[i].Output, _ = replay(t.Context(), o)
	}
	got = later.Check(t.Context(), run, checker.Options{})
	if seed%2 == 0 && got.Verdict != checker.Valid {
		t.Errorf("a replay on a correct store is %s (%s)", got.Verdict, got.Reason)
	}
	return want
}

func TestReusedOutputKeepsItsVerdict(t *testing.T) {
	model, reused := counter(), &reply{}
	model.Run = func(ctx context.Context, m *memory, r request) (*reply, error) {
		out, err := m.do(ctx, r.key, r.add)
		if err == nil {
			*reused = *out
		}
		return reused, err
	}
	for forgetAt, want := range map[int]checker.Verdict{0: checker.Valid, 100: checker.Invalid} {
		r := play(t, model, &memory{forgetAt: forgetAt}, "")
		if r.Verdict != want || !strings.Contains(fmt.Sprint(r.Notes), "modified after") {
			t.Errorf("got %s (%s) with the warnings %q, want %s", r.Verdict, r.Reason, r.Notes, want)
		}
	}
}

func TestPartitionThatDropsOperations(t *testing.T) {
	model := changed(func(_ *counters, m *porcupine.Model) {
		m.Partition = func(all []porcupine.Operation) [][]porcupine.Operation {
			return byKey(slices.DeleteFunc(all, func(o porcupine.Operation) bool { return o.Output.(*reply).sum == 0 || o.Input.(request).key == "k0" }))
		}
	})
	r := play(t, model, &memory{}, "")
	if r.AsClaimed != checker.Undecided || !strings.Contains(r.Why(), "left out") {
		t.Errorf("got %s (%s)", r.AsClaimed, r.Why())
	}
}
