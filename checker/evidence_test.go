package checker

import (
	"fmt"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// An exercise tests one guarantee. Its operations end with the final phase, which begins at 90 s.
type exercise struct {
	model Model
	// script has {right|wrong} where a correct history and one with a violation differ.
	script string
	// exercises selects the operations without which nothing can break the guarantee.
	exercises func(history.Operation) bool
}

func ofKind(kinds ...history.Kind) func(history.Operation) bool {
	return func(o history.Operation) bool { return slices.Contains(kinds, o.Kind) }
}

func onNode(node string) func(history.Operation) bool {
	return func(o history.Operation) bool { return o.Node == node }
}

func exerciseOf(form string) (exercise, bool) {
	const (
		thrice = "p1 n1 write x 1 [1,2] ok; p1 n1 write x 2 [3,4] ok; p1 n1 write x 3 [5,6] ok; p1 n1 write x 4 [7,8] ok;"
		adds   = "p1 n1 add s 1 [1,2] ok; p1 n1 add s 2 [3,4] ok;"
		last   = "p1 n1 read x -> 4 [91,92] ok;"
	)
	var failingReads string // in the wrong history, for 20 s
	for at := 60; at <= 80; at++ {
		failingReads += fmt.Sprintf("p%d n2 read x {-> 4|} [%d,%d.1] {ok|info};", 100+at, at, at)
	}
	reads, observes := ofKind(history.Read, history.ReadAll), ofKind(history.Read, history.CompareAndSet)
	e, found := map[string]exercise{
		history.Linearizable:          {Register, thrice + "p2 n2 read x -> {4|3} [9,10] ok", observes},
		history.Sequential:            {Register, thrice + "p2 n2 read x -> 3 [9,10] ok; p2 n2 read x -> {4|2} [11,12] ok", observes},
		history.LinearizableWrites:    {Register, thrice + "p2 n2 cas x {4|3} 5 [9,10] ok", ofKind(history.CompareAndSet)},
		history.MonotonicReads:        {Register, thrice + "p2 n2 read x -> 3 [9,10] ok; p2 n2 read x -> {3|2} [11,12] ok", reads},
		history.ReadYourWrites:        {Register, thrice + "p1 n2 read x -> {4|3} [9,10] ok", reads},
		history.MonotonicWrites:       {Set, adds + "p2 n2 read-all s -> {1|} 2 [5,6] ok", reads},
		history.WritesFollowReads:     {Set, adds + "p2 n2 read-all s -> 1 [5,6] ok; p2 n2 add s 3 [7,8] ok; p3 n3 read-all s -> {1|} 3 [9,10] ok", reads},
		"stale by at most 500ms":      {Register, thrice + "p2 n2 read x -> {4|3} [9,10] ok", reads},
		"stale by at most 2 versions": {Register, thrice + "p2 n2 read x -> {2|1} [9,10] ok", reads},
		history.Converges:             {Register, thrice + last + "p2 n2 read x -> {4|3} [91,92] ok", onNode("n2")},
		"converges within 2s":         {Register, thrice + last + "p2 n2 read x -> {4|3} [11,12] ok; p2 n2 read x -> 4 [91,92] ok", onNode("n2")},
		history.CounterBounds:         {Counter, "p1 n1 increment c 5 [1,2] ok; p2 n2 read c -> {5|4} [3,4] ok", reads},
		history.LastWriterWins:        {Register, thrice + "p1 n1 read x -> {4|3} [91,92] ok", reads},
		"last writer wins within 1s":  {Register, thrice + "p1 n1 read x -> {3|2} [91,92] ok", reads},
		history.AddWins: {Set, adds + "p1 n1 remove s 2 [5,6] ok; p1 n1 read-all s -> 1 {|2} [91,92] ok",
			func(o history.Operation) bool { return o.Kind != history.ReadAll && o.Input.At(0) == 2 }},
		history.LinearizableWhenHealthy: {Register, thrice + "p2 n2 read x -> {4|3} [9,10] ok", observes},
		"unavailable for at most 10s":   {Register, thrice + "p2 n2 read x -> 4 [9,10] ok;" + failingReads + "p2 n2 read x -> 4 [81,81.1] ok", func(history.Operation) bool { return true }},
		"one leader":                    {Register, thrice + "led n1 from 1 to 10; led n2 from {11|9} to 20", ofKind()},
		"one leader within 5s":          {Register, thrice + "led n1 from 1 to 10; led n2 from {6|4} to 20", ofKind()},
		"at least once":                 {Set, adds + "p2 n2 read-all s -> {1 1|} 2 [191,192] ok", reads},
		"at least once within 1m":       {Set, adds + "p2 n2 read-all s -> {1 1|} 2 [191,192] ok", reads},
		"exactly once":                  {Set, adds + "p2 n2 read-all s -> {1|1 1} 2 [191,192] ok", reads},
		"exactly once within 1m":        {Set, adds + "p2 n2 read-all s -> {1|1 1} 2 [191,192] ok", reads},
		"lock lease of 2s":              {Lock, "p1 n1 acquire l [1,1.1] ok; p3 n3 acquire l [1.5,1.6] fail; p2 n2 acquire l {[3.1,3.2]|[2,2.1]} ok; p1 n1 release l [5,6] fail", ofKind(history.Acquire)},
		"loses at most 3s": {Set, adds + "partition n1 from 40 to 50; p1 n1 add s 3 [41,42] ok; p1 n1 read-all s -> {1|} 2 [91,92] ok",
			func(o history.Operation) bool { return o.Kind == history.Add && o.Input.At(0) < 3 }},
	}[form]
	return e, found
}

// noiseUntil returns the second until which other processes are active.
func (e exercise) noiseUntil() float64 {
	switch {
	case e.model.name == Lock.name:
		return 0
	case strings.Contains(e.script, "[191,"): // A bound on work must pass before the final phase.
		return 20
	}
	return 80
}

// history returns the exercise among random correct operations of other processes on another key.
func (e exercise) history(t *testing.T, seed uint64, wrong bool) *history.Run {
	text := e.script
	for {
		before, rest, found := strings.Cut(text, "{")
		if !found {
			break
		}
		choices, after, _ := strings.Cut(rest, "}")
		choice, other, _ := strings.Cut(choices, "|")
		if wrong {
			choice = other
		}
		text = before + choice + after
	}
	random := rand.New(rand.NewPCG(seed, 0))
	update := map[string]string{Register.name: "write", Set.name: "add", Counter.name: "increment"}[e.model.name]
	for i, at := 0, 0.0; at < e.noiseUntil(); i, at = i+1, at+0.2+8*random.Float64() {
		text += fmt.Sprintf("; p%d n%d %s other %d [%.2f,%.2f] ok", 10+random.IntN(3), 1+random.IntN(3), update, 100+i, at, at+0.1)
	}
	return script.Parse(t, strings.ReplaceAll(text+"; final at 90", ";", "\n"))
}

// transactionsWithRead returns random appends to a list, and a read of it. The wrong read has an element that was
// never committed.
func transactionsWithRead(seed uint64, wrong bool) *history.Run {
	random, run := rand.New(rand.NewPCG(seed, 0)), &history.Run{}
	add := func(input, output []any) {
		at := time.Duration(len(run.History.Operations)) * time.Second
		run.History.Operations = append(run.History.Operations, history.Operation{
			Process: random.IntN(3), Kind: history.Transact, Input: history.JSON([]any{input}), Output: history.JSON([]any{output}),
			Invoke: at + 1, Complete: at + time.Millisecond, Outcome: history.OK,
		})
	}
	var list []int
	for element := range 2 + random.IntN(8) {
		list = append(list, element)
		add([]any{"append", "x", element}, []any{"append", "x", element})
	}
	if wrong {
		list = slices.Insert(list, random.IntN(len(list)), 99)
	}
	add([]any{"r", "x", nil}, []any{"r", "x", list})
	return run
}

// forEachGuarantee calls test for every form of every guarantee and some seeds. Check returns the guarantee's promise in
// a run with or without the violation, and with or without the exercising operations.
func forEachGuarantee(t *testing.T, test func(t *testing.T, check func(wrong, exercised bool) (Promise, Conformance))) {
	for _, form := range guarantee.Forms() {
		t.Run(form, func(t *testing.T) {
			e, found := exerciseOf(form)
			if slices.Contains(history.Isolation, form) {
				e, found = exercise{Transactions, "", func(o history.Operation) bool { return history.Kinds(nil).OfOperation(&o).Reads }}, true
			}
			if !found {
				t.Fatal("add an exercise for this guarantee")
			}
			for seed := range uint64(10) {
				check := func(wrong, exercised bool) (Promise, Conformance) {
					run := transactionsWithRead(seed, wrong)
					if e.script != "" {
						run = e.history(t, seed, wrong)
					}
					if !exercised {
						run.History.Operations = slices.DeleteFunc(run.History.Operations, e.exercises)
						run.Events = slices.DeleteFunc(run.Events, func(e history.Event) bool { return e.Type == leadership.SpanEvent })
						for i, o := range run.History.Operations { // the reads of a set must not have what nobody added
							if o.Kind == history.ReadAll && form != history.AddWins {
								run.History.Operations[i].Output = history.Value{}
							}
						}
					}
					run.Manifest.Claim = guaranteeing(form)
					result := Check(t.Context(), run, e.model, Options{})
					return result.Promises[0], result.AsClaimed
				}
				if p, verdict := check(false, true); p.Status != Held || p.Evidence == 0 || verdict != AsClaimed {
					t.Fatalf("seed %d: the correct run is %s, with %+v", seed, verdict, p)
				}
				test(t, check)
			}
		})
	}
}

func TestPlantedViolationBreaksEachGuarantee(t *testing.T) {
	forEachGuarantee(t, func(t *testing.T, check func(wrong, exercised bool) (Promise, Conformance)) {
		if p, verdict := check(true, true); p.Status != Broken || verdict != NotAsClaimed {
			t.Fatalf("got %s, with %+v", verdict, p)
		}
	})
}

func TestUnexercisedGuaranteeIsNotChecked(t *testing.T) {
	forEachGuarantee(t, func(t *testing.T, check func(wrong, exercised bool) (Promise, Conformance)) {
		if p, verdict := check(false, false); p.Status != NotChecked || !p.Unexercised || p.Detail == "" || verdict == NotAsClaimed {
			t.Fatalf("got %s, with %+v", verdict, p)
		}
	})
}
