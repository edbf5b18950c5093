package checker

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// bare parses a history whose lines are separated by semicolons. A line "final N" starts the
// final phase without making the run a trial.
func bare(t *testing.T, text string) *history.Run {
	run := script.Parse(t, strings.NewReplacer(";", "\n", "final ", "final at ").Replace(text))
	run.Manifest = history.Manifest{}
	return run
}

func explanation(r Result) string {
	text := r.Reason + strings.Join(r.Notes, " ")
	for _, v := range r.Violations {
		text += " " + string(v.Anomaly) + ": " + v.Sentence
	}
	return text
}

func TestNamedModels(t *testing.T) {
	const (
		held     = "p0 n1 acquire l [0,1] ok;"
		enqueued = "p0 n1 enqueue q 7 [0,1] ok;"
		added    = "p0 n1 add s 1 [0,1] ok;"
		counted  = "p0 n1 increment c 3 [0,1] ok; p1 n1 increment c -5 [0,1] info;"
		deleted  = "p0 n1 write x 1 [0,1] ok; p0 n1 delete x [2,3] ok;"
	)
	for _, test := range []struct {
		model, history string
		verdict        Verdict
		says           string
	}{
		{"mutex", held + "p1 n2 acquire l [2,3] ok", Invalid, "lock held twice: p1 acquired lock l via n2 at 3.000 s, while p0 held it"},
		{"lock", held + "p1 n2 acquire l [2,3] ok", Valid, ""},
		{"mutex", held + "p0 n1 release l [2,3] info; p1 n2 acquire l [4,5] ok", Valid, ""},
		{"mutex", held + "p0 n1 release l [2,3] fail; p1 n2 acquire l [4,5] ok", Invalid, "lock held twice"},
		{"mutex", "p0 n1 release l [0,1] ok", Invalid, "lock not held: p0 released lock l via n1 at 1.000 s, although no client had acquired it"},
		{"mutex", held + "p0 n1 release l [2,3] ok; p1 n1 release l [4,5] ok", Invalid, "although p0 had released it"},
		{"mutex", "p0 n1 acquire l -> 2 [0,1] ok; p0 n1 release l [2,3] ok; p1 n1 acquire l -> 1 [4,5] ok", Invalid, "token went back"},

		{"total-queue", enqueued + "p1 n1 dequeue q -> 7 [2,3] ok; p1 n1 dequeue q -> 7 [4,5] ok", Valid, ""},
		{"total-queue", enqueued + "p1 n1 dequeue q [2,3] ok; p1 n1 dequeue q -> 7 [4,5] ok", Valid, ""},
		{"total-queue", enqueued + "p1 n1 dequeue q [2,3] ok", Invalid, "the element is lost"},
		{"total-queue", enqueued + "p0 n1 enqueue q 7 [2,3] ok; p1 n1 dequeue q -> 7 [4,5] ok", Invalid, "the element is lost"},
		{"total-queue", enqueued + "p1 n1 dequeue q [2,3] info", Unknown, "may have removed"},
		{"total-queue", enqueued + "p0 n1 enqueue q 8 [2,3] ok; p1 n1 dequeue q [2,3] info", Invalid, "at least 1 lost"},
		{"total-queue", enqueued + "torn", Unknown, "before the queue was drained"},
		{"total-queue", "p1 n1 dequeue q -> 7 [2,3] ok", Invalid, "no client ever enqueued 7"},

		{"set", added + "p1 n1 read-all s [2,3] fail", Unknown, "No successful read followed"},
		{"set", "p1 n1 read-all s [0,1] ok; p0 n1 add s 1 [2,3] ok", Unknown, "No successful read followed"},
		{"set", added + "p1 n1 read-all s -> 1 [0,2] ok; p0 n1 add s 2 [3,4] ok", Valid, ""},
		{"set", added + "p1 n1 read-all s [2,3] ok; p1 n1 read-all s -> 1 [4,5] ok", Invalid, "use --model g-set"},
		{"counter", counted, Unknown, "No successful read followed"},

		{"g-set", added + "p1 n1 read-all s [2,3] ok; p1 n1 read-all s -> 1 [4,5] ok", Valid, ""},
		{"g-set", added + "p1 n1 read-all s -> 1 [2,3] ok; p1 n1 read-all s [4,5] ok", Invalid, "the element is lost"},
		{"g-set", added + "final 2; p1 n1 read-all s [2,3] ok; p2 n2 read-all s -> 1 [4,5] ok", Invalid, "p1 read set s without 1"},
		{"g-set", added + "p1 n1 read-all s [2,3] ok; final 4; p1 n1 read-all s [4,5] fail", Unknown, "no final read succeeded"},
		{"g-set", added + "p1 n1 read-all s -> 1 2 [2,3] ok", Invalid, "no client ever added 2"},
		{"g-set", added + "p3 n1 add s 2 [0,1] info; final 2; p1 n1 read-all s -> 1 [2,3] ok; p2 n2 read-all s -> 1 2 [2,3] ok", Valid, ""},
		{"g-set", added, Unknown, "end the test with a read"},

		{"pn-counter", counted + "p2 n1 read c -> 0 [2,3] ok; final 4; p2 n1 read c -> -2 [4,5] ok; p3 n1 read c -> 3 [4,5] ok", Valid, ""},
		{"pn-counter", counted + "final 4; p2 n1 read c -> 0 [4,5] ok", Invalid, "the acknowledged increments sum to 3"},
		{"pn-counter", counted + "p2 n1 read c -> 4 [2,3] ok", Invalid, "allow only -5 to 3"},
		{"pn-counter", counted + "p2 n1 read c -> 0 [2,3] ok", Unknown, "may only be stale"},
		{"pn-counter", counted + "p2 n1 read c -> 3 [2,3] ok", Valid, ""},
		{"pn-counter", counted + "p2 n1 read c -> 3 [2,3] ok; final 4; p2 n1 read c [4,5] fail", Unknown, "no final read"},

		{"register", deleted + "p1 n1 read x [4,5] ok", Valid, ""},
		{"register", deleted + "p1 n1 read x -> 1 [4,5] ok", Invalid, "the delete of x had been acknowledged to p0"},
		{"register", deleted + "p1 n1 cas x 1 2 [4,5] ok", Invalid, "the delete of x"},
		{"register", deleted + "p0 n1 write x 2 [4,5] ok; p1 n1 read x [6,7] ok", Invalid, "p1 found no x"},
		{"register", "p0 n1 write x -9223372036854775808 [0,1] ok; p1 n1 read x [2,3] ok; p0 n1 delete x [4,5] ok", Invalid, "p1 found no x"},
	} {
		model, _ := Named(test.model)
		got := checkWithWitnesses(t, bare(t, test.history), model)
		if got.Verdict != test.verdict || !strings.Contains(explanation(got), test.says) {
			t.Errorf("%s: %s\ngot  %s: %s\nwant %s: %s", test.model, test.history, got.Verdict, explanation(got), test.verdict, test.says)
		}
	}
}

func TestGuaranteesOfNamedModels(t *testing.T) {
	const stale = "p0 n1 add s 1 [0,1] ok; p1 n1 read-all s [2,3] ok;"
	const deleted = "p0 n1 write x 1 [0,1] ok; p0 n1 delete x [2,3] ok; p0 n1 read x [4,5] ok;"
	for _, test := range []struct {
		model              Model
		history, guarantee string
		want               guarantees.Verdict
	}{
		{EventualSet, stale + "p1 n1 read-all s -> 1 [4,5] ok", history.Linearizable, guarantees.Unknown},
		{EventualSet, stale + "p1 n1 read-all s -> 1 [4,5] ok", history.Converges, guarantees.Holds},
		{EventualSet, stale, history.Converges, guarantees.Broken},
		{Register, deleted, history.ReadYourWrites, guarantees.Holds},
		{Register, deleted + "p1 n2 read x -> 1 [6,7] ok", history.ReadYourWrites, guarantees.Holds},
		{Register, deleted + "p1 n2 read x -> 1 [6,7] ok; p0 n1 write x 2 [8,9] ok; p0 n1 cas x 2 3 [10,11] ok", history.LinearizableWrites, guarantees.Holds},
		{Register, "p0 n1 write x 1 [0,1] ok; p0 n1 delete x [2,3] info; recovery at 4; final 5; p1 n1 read x [6,7] ok; p2 n2 read x -> 1 [6,7] ok", history.Converges, guarantees.Holds},
	} {
		run := bare(t, test.history)
		run.Manifest.Claim.Guarantees = []string{test.guarantee}
		if got := checkWithWitnesses(t, run, test.model).Guarantees[0]; got.Verdict != test.want {
			t.Errorf("%s: %+v, want %s", test.history, got, test.want)
		}
	}
}

func TestExceptionsOfNamedModels(t *testing.T) {
	const redelivered = "p0 n1 enqueue q 7 [0,1] ok; p1 n1 dequeue q -> 7 [2,3] ok; p1 n1 dequeue q -> 7 [4,5] ok"
	const heldTwice = "p0 n1 acquire l [0,1] ok; p1 n1 acquire l [2,3] ok"
	for _, test := range []struct {
		model   Model
		history string
		claim   history.Claim
		want    Conformance
	}{
		{AtLeastOnceQueue, redelivered, history.Claim{Forbid: []string{"dequeued twice"}}, NotAsClaimed},
		{AtLeastOnceQueue, redelivered, history.Claim{Forbid: []string{"out of order"}}, Undecided},
		{Mutex, heldTwice, history.Claim{Allow: []string{"lock held twice"}}, Undecided},
		{Mutex, heldTwice, history.Claim{Allow: []string{"lock held twice", "lock not held"}}, AsClaimed},
	} {
		run := bare(t, test.history)
		run.Manifest.Claim = test.claim
		if got := Check(t.Context(), run, test.model, Options{}); got.AsClaimed != test.want {
			t.Errorf("%s, %+v: %s, want %s", test.model, test.claim, got.AsClaimed, test.want)
		}
	}
}

// drawEffects returns a history of one object. Each operation takes effect, through apply, at a
// point inside its interval; some get an unknown outcome instead.
func drawEffects(r *rand.Rand, apply func(o *history.Operation)) []history.Operation {
	operations := make([]history.Operation, 2+r.IntN(9))
	for i := range operations {
		at := time.Duration(10 + 2*i)
		o := &operations[i]
		*o = history.Operation{Process: i, Invoke: at - time.Duration(r.IntN(6)), Complete: at + time.Duration(r.IntN(6)), Outcome: history.OK}
		apply(o)
		if r.IntN(6) == 0 {
			o.Outcome, o.Output = history.Info, history.Value{}
		}
	}
	slices.SortStableFunc(operations, func(a, b history.Operation) int { return int(a.Invoke - b.Invoke) })
	return operations
}

// agreeWithPorcupine compares verdicts on random histories, of which both kinds must occur.
func agreeWithPorcupine(t *testing.T, model Model, step func(state int64, call Call, answer Answer) (bool, int64), draw func(*rand.Rand) []history.Operation) {
	reference := porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, output any) (bool, any) { return step(state.(int64), input.(Call), output.(Answer)) },
	}
	r, seen := rand.New(rand.NewPCG(29, 1)), map[Verdict]int{}
	for range script.Histories(t) / 2 {
		operations, want := draw(r), Invalid
		if porcupine.CheckOperations(ForPorcupine(reference, operations)) {
			want = Valid
		}
		got := Check(t.Context(), &history.Run{History: history.History{Operations: operations}}, model, Options{})
		seen[want]++
		if got.Verdict != want || strings.Contains(explanation(got), "92233720") {
			t.Fatalf("got %s (%s), want %s:\n%s", got.Verdict, explanation(got), want, script.List(operations))
		}
		if want == Valid && slices.ContainsFunc(got.Decisions, func(d Decision) bool { return strings.Contains(d.Why, "delete") }) && got.StaleReads.Possible > 0 {
			t.Fatalf("a valid history has stale reads:\n%s", script.List(operations))
		}
		for _, v := range got.Violations {
			for _, o := range v.Witness {
				if !slices.ContainsFunc(operations, func(p history.Operation) bool { return p.Process == o.Process && script.Brief(p) == script.Brief(o) }) {
					t.Fatalf("the witness has %+v, which is not in the history:\n%s", o, script.List(operations))
				}
			}
		}
	}
	if min(seen[Valid], seen[Invalid]) < script.Histories(t)/20 {
		t.Errorf("the verdicts are one-sided: %v", seen)
	}
}

func TestMutexAgreesWithPorcupine(t *testing.T) {
	agreeWithPorcupine(t, Mutex, func(held int64, call Call, _ Answer) (bool, int64) {
		return (held == 0) == (call.Kind == history.Acquire), 1 - held
	}, func(r *rand.Rand) []history.Operation {
		held := false
		return drawEffects(r, func(o *history.Operation) {
			if r.IntN(4) > 0 {
				held = !held
			}
			o.Kind = history.Release
			if held {
				o.Kind = history.Acquire
			}
		})
	})
}

func TestDeletesAgreeWithPorcupine(t *testing.T) {
	agreeWithPorcupine(t, Register, func(value int64, call Call, answer Answer) (bool, int64) {
		switch {
		case call.Kind == history.Delete:
			return true, 0
		case call.Kind == history.Write:
			return true, call.Input.At(0)
		case call.Kind == history.Read:
			return answer.Outcome == history.Info || value == slices.Concat(answer.Output.Ints(), []int64{0})[0], value
		case answer.Outcome == history.Fail:
			return value != call.Input.At(0), value
		}
		return value == call.Input.At(0), call.Input.At(1)
	}, func(r *rand.Rand) []history.Operation {
		var value, fresh int64
		return drawEffects(r, func(o *history.Operation) {
			if r.IntN(4) == 0 {
				value = r.Int64N(fresh + 1)
			}
			switch r.IntN(6) {
			case 0:
				o.Kind, value = history.Delete, 0
			case 1, 2:
				fresh++
				o.Kind, o.Input, value = history.Write, history.Ints(fresh), fresh
			case 3:
				fresh++
				o.Kind, o.Input = history.CompareAndSet, history.Ints(max(1, fresh-1), fresh+1)
				if value == o.Input.At(0) {
					value = fresh + 1
				} else {
					o.Outcome = history.Fail
				}
			default:
				o.Kind = history.Read
				if value != 0 {
					o.Output = history.Ints(value)
				}
			}
		})
	})
}

func TestEventualCounterAgreesWithBruteForce(t *testing.T) {
	r := rand.New(rand.NewPCG(29, 2))
	for range 300 {
		run, sums := bare(t, "final 1"), []int64{0}
		for p := range r.IntN(7) {
			amount, outcome := r.Int64N(19)-9, history.Outcome(r.IntN(3))
			run.History.Operations = append(run.History.Operations, history.Operation{Process: p, Kind: history.Increment, Input: history.Ints(amount), Outcome: outcome})
			for i, sum := range sums {
				if outcome == history.OK {
					sums[i] += amount
				} else if outcome == history.Info {
					sums = append(sums, sum+amount)
				}
			}
		}
		read := sums[r.IntN(len(sums))] + r.Int64N(3) - 1
		run.History.Operations = append(run.History.Operations, history.Operation{Kind: history.Read, Output: history.Ints(read), Invoke: time.Second, Complete: time.Second, Outcome: history.OK})
		want := map[bool]Verdict{true: Valid, false: Invalid}[slices.Contains(sums, read)]
		if got := Check(t.Context(), run, EventualCounter, Options{}); got.Verdict != want {
			t.Fatalf("got %s, want %s:\n%s", got.Verdict, want, script.List(run.History.Operations))
		}
	}
}

func TestStreamIgnoresDeletedKeys(t *testing.T) {
	s := NewStream()
	for _, o := range bare(t, "p0 n1 write x 1 [0,1] ok; p0 n1 delete x [2,3] ok; p0 n1 read x [4,5] ok").History.Operations {
		s.Invoke(&o)
		s.Complete(&o)
	}
	if s.Alarm() != nil || s.Off() != `off for key "x": it is deleted` {
		t.Errorf("alarm %v, %q", s.Alarm(), s.Off())
	}
}
