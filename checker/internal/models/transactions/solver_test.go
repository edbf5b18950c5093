package transactions

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var ample = court.Budget{Time: time.Hour, MemoryBytes: 1 << 30}

// tangled generates a history of mostly blind writes and read-only transactions, in which few
// write orders are known without a search.
func tangled(r *rand.Rand) small {
	s := small{registers: true, transactions: make([]transaction, 5+r.IntN(3))}
	var free [5]time.Duration
	var writers [keys][]int
	for i := range s.transactions {
		t := &s.transactions[i]
		t.process = r.IntN(len(free))
		t.call = free[t.process] + time.Duration(r.IntN(4))
		t.ret = t.call + time.Duration(r.IntN(12))
		free[t.process] = t.ret + 1
		for key := range keys {
			t.writes[key] = r.IntN(5) < 2
			if t.writes[key] {
				writers[key] = append(writers[key], i)
			}
		}
	}
	for i := range s.transactions {
		t := &s.transactions[i]
		for key, all := range writers {
			if len(all) == 0 || t.writes[key] && r.IntN(4) > 0 {
				continue
			}
			if from := all[r.IntN(len(all))]; from != i && (from < i || r.IntN(4) == 0) {
				t.reads[key], t.saw[key] = true, string(value(from))
			}
		}
	}
	return s
}

// windows are no pruning, windows that cover part of a small history, and the default.
var windows = []int32{0, 4, smallestWindow}

func solve(t *testing.T, operations []history.Operation, level target, window int32) *solver {
	t.Helper()
	h, err := observe(model.Pointers(operations))
	if err != nil {
		t.Fatal(err)
	}
	h.firstWindow = window
	s := h.solver(h.dependencies(), level)
	s.run(t.Context(), 1<<40)
	return s
}

// The solver alone, without the checks that precede it, agrees with trying every order.
func TestSolverAgreesWithBruteForce(t *testing.T) {
	known, outcomes := map[told]history.Value{}, map[outcome]int{}
	for seed := range uint64(script.Histories(t) / 4) {
		s := tangled(rand.New(rand.NewPCG(seed, 29)))
		run := &history.Run{History: history.History{Operations: s.operations(known)}}
		had, found := s.had(), judged(t, run, seed%10 == 0)
		for _, level := range targets {
			want := map[bool]outcome{true: ordered, false: impossible}[had[level.level()]]
			if slices.Contains(found.Held, level.level()) != (want == ordered) || len(found.Open) > 0 {
				t.Fatalf("seed %d: %s: held %q, open %q of\n%s", seed, level.level(), found.Held, found.Open, list(run))
			}
			for _, window := range windows {
				if got := solve(t, run.History.Operations, level, window).outcome; got != want {
					t.Fatalf("seed %d, %s, window %d: outcome %d, want %d, of\n%s", seed, level.level(), window, got, want, list(run))
				}
			}
			outcomes[want]++
		}
	}
	t.Log(outcomes)
	if outcomes[ordered] == 0 || outcomes[impossible] == 0 {
		t.Error("the histories are all alike")
	}
}

// concurrent generates a strictly serializable history on registers. Transaction i takes effect at
// time i, and is invoked and acknowledged up to spread away from it.
func concurrent(r *rand.Rand, n, registers, spread int) (operations []history.Operation) {
	held := slices.Repeat([]string{nothing}, registers)
	var free []time.Duration
	for i := range n {
		var steps []string
		for _, key := range r.Perm(registers)[:1+r.IntN(3)] {
			does := reads
			if r.IntN(2) == 0 {
				does, held[key] = writes, fmt.Sprint(i)
			}
			steps = append(steps, fmt.Sprintf("[%s,%d,%s]", does, key, held[key]))
		}
		o := answered(i, steps...)
		o.Invoke, o.Complete = time.Duration(spread+i-r.IntN(spread)), time.Duration(spread+i+r.IntN(spread))
		o.Process = slices.IndexFunc(free, func(at time.Duration) bool { return at < o.Invoke })
		if o.Process < 0 {
			o.Process, free = len(free), append(free, 0)
		}
		free[o.Process] = o.Complete
		operations = append(operations, o)
	}
	slices.SortStableFunc(operations, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
	return operations
}

// Histories beyond brute force make the solver learn clauses. It must order each valid one. With
// times shortened at random, its answer must not depend on pruning, and Porcupine must agree.
func TestSolverOnLongerHistories(t *testing.T) {
	clauses, outcomes := 0, map[outcome]int{}
	for seed := range uint64(script.Histories(t) / 25) {
		r := rand.New(rand.NewPCG(seed, 30))
		operations := concurrent(r, 80, 4, 20)
		for _, level := range targets {
			s := solve(t, operations, level, windows[seed%3])
			clauses += len(s.clauses)
			if s.outcome != ordered {
				t.Fatalf("seed %d, %s: outcome %d", seed, level.level(), s.outcome)
			}
		}
		operations = concurrent(r, 24, 3, 6)
		for i := range operations {
			if o := &operations[i]; r.IntN(4) == 0 {
				o.Complete = o.Invoke + (o.Complete-o.Invoke)/3
			}
		}
		explained, err := court.Linearizable[situation](t.Context(), court.NewMemory(1<<30), retell(operations, realTimes))
		for _, window := range windows {
			got := solve(t, operations, targets[0], window).outcome
			outcomes[got]++
			if err != nil || got != map[bool]outcome{true: ordered, false: impossible}[explained] {
				t.Fatalf("seed %d, window %d: outcome %d, but Porcupine says %t, %v", seed, window, got, explained, err)
			}
		}
	}
	t.Log(clauses, outcomes)
	if clauses == 0 || len(outcomes) != 2 {
		t.Error("the histories are too easy")
	}
}

func TestLongRegisterHistory(t *testing.T) {
	testtier.Full(t, "checks long histories")
	operations := concurrent(rand.New(rand.NewPCG(1, 31)), shortHistory+2000, 10, 15)
	run := &history.Run{History: history.History{Operations: operations}}
	if answer, found := Decide(t.Context(), run, ample); !slices.Contains(found.Held, history.StrictSerializable) {
		t.Fatalf("open %q, refuted %q: %s", found.Open, found.Refuted, answer.Reason)
	}

	// A stale read that only the real-time order of two writes reveals.
	for i, step := range []string{`["w","x",1]`, `["w","x",2]`, `["r","x",1]`} {
		o := answered(1000*(i+1), step)
		run.History.Operations = append(run.History.Operations, o)
	}
	answer, found := Decide(t.Context(), run, ample)
	if len(answer.Violations) != 1 || answer.Violations[0].Anomaly != anomaly.GSingle.InRealTime() || len(answer.Violations[0].Witness) != 3 ||
		!slices.Contains(found.Held, history.StrongSessionSerializable) {
		t.Fatalf("held %q, %v: %s", found.Held, answer.Violations, answer.Reason)
	}
	for _, process := range []string{"p1000", "p2000", "p3000"} {
		if text := answer.Violations[0].Sentence; !strings.Contains(text, process) {
			t.Errorf("%s is missing from %q", process, text)
		}
	}

	for _, level := range history.Isolation {
		run.Manifest.Claim.Guarantees = []string{level}
		answer, found := Decide(t.Context(), run, ample)
		want := level != history.StrictSerializable && level != history.StrongSnapshot
		if slices.Contains(found.Held, level) != want || slices.Contains(found.Refuted, level) == want || answer.KeysUnknown > 0 || slices.Contains(found.Held, history.StrongSnapshot) {
			t.Errorf("claim %s: held %q, refuted %q: %s", level, found.Held, found.Refuted, answer.Reason)
		}
	}
}

// Checking only what a claim needs decides the claim as the full check does, and proves nothing false.
func TestClaimsNeedNoOtherLevels(t *testing.T) {
	known := [2]map[told]history.Value{{}, {}}
	for seed := range uint64(script.Histories(t) / 4) {
		s := draw(rand.New(rand.NewPCG(seed, 32)), seed%2 == 0)
		operations, had := s.operations(known[seed%2]), s.had()
		for i, claim := range history.Isolation {
			if claim == history.RepeatableRead { // see demand
				continue
			}
			h, err := observe(model.Pointers(operations))
			if err != nil {
				t.Fatal(err)
			}
			h.claimed, h.needed = 1<<i, implied[i]
			found := &levels{}
			if err := h.judge(t.Context(), found); err != nil || found.unknown(claim) {
				t.Fatalf("seed %d: %s is undecided: %v", seed, claim, err)
			}
			for _, level := range history.Isolation {
				if !found.unknown(level) && found.holds(level) != had[level] {
					t.Fatalf("seed %d, claim %s: %s is %t by its definition", seed, claim, level, had[level])
				}
			}
		}
	}
}

func TestReplayRejectsWrongOrders(t *testing.T) {
	write, other, read := answered(0, `["w","x",1]`), answered(1, `["w","x",2]`), answered(2, `["r","x",1]`)
	other.Process = write.Process
	h, err := observe([]*history.Operation{&write, &other, &read})
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		target
		order []int32
		want  bool
	}{
		"serial":             {target{false, sessions}, []int32{0, 2, 1}, true},
		"snapshot":           {target{true, sessions}, []int32{0, 1, 4, 2, 3, 5}, true},
		"wrong value":        {target{false, anyOrder}, []int32{0, 1, 2}, false},
		"missing":            {target{false, anyOrder}, []int32{0, 2}, false},
		"against the clock":  {target{false, realTimes}, []int32{0, 2, 1}, false},
		"against a session":  {target{false, sessions}, []int32{1, 0, 2}, false},
		"overlapping writes": {target{true, anyOrder}, []int32{0, 2, 3, 1, 4, 5}, false},
	} {
		if got := h.replay(test.target, test.order); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestSolverStopsAndResumes(t *testing.T) {
	h, err := observe(model.Pointers(concurrent(rand.New(rand.NewPCG(1, 33)), 500, 4, 10)))
	if err != nil {
		t.Fatal(err)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	s := h.solver(h.dependencies(), targets[0])
	if s.run(over, s.turn()) != undecided || s.run(t.Context(), 1) != undecided || s.run(t.Context(), 1<<40) != ordered {
		t.Errorf("outcome %d after %d steps", s.outcome, s.work)
	}
}
