package checker

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

func TestCheckLog(t *testing.T) {
	for _, test := range []struct {
		name    string
		history string
		verdict Verdict
		log     counts.Log
		anomaly anomaly.Name
		witness []string
		says    string
	}{
		{
			name: "in order, with unknown and failed appends, read in parts",
			history: `p1 n1 append l 10 -> 1 [0,1] ok
			          p2 n2 append l 11 [0,1] info
			          p3 n2 append l 12 [0,1] info
			          p4 n2 append l 13 [0,1] fail
			          p1 n1 append l 14 -> 3 [2,5] ok
			          p5 n3 read-log l 0 9 -> 1 10 2 11 [3,4] ok
			          p5 n3 read-log l 2 2 -> 2 11 3 14 [4,5] ok
			          p5 n3 read-log l 4 9 [6,7] ok`,
			verdict: Valid,
			log:     counts.Log{Acknowledged: 2, Recovered: 1},
		},
		{
			name: "lost",
			history: `p1 n1 append l 10 -> 1 [0,1] ok
			          p1 n1 append l 11 -> 2 [2,3] ok
			          p1 n1 append l 12 -> 3 [4,5] ok
			          p2 n2 read-log l 0 9 -> 1 10 [6,7] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 3, Lost: 2},
			anomaly: anomaly.LostCommit,
			witness: []string{"append 11 -> 2", "read-log 0 9"},
			says:    "11 at offset 2 had been acknowledged to p1 via n1 at 3.000 s, yet p2 read log l without 11 via n2 at 6.000 s: the entry is lost; the read also missed 1 more.",
		},
		{
			name: "lost in the middle, of a read that did not come to the end",
			history: `p1 n1 append l 10 -> 1 [0,1] ok
			          p1 n1 append l 11 -> 2 [2,3] ok
			          p1 n1 append l 12 -> 3 [4,5] ok
			          p2 n2 read-log l 0 2 -> 1 10 3 12 [6,7] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 3, Lost: 1},
			anomaly: anomaly.LostCommit,
			witness: []string{"append 11 -> 2", "append 12 -> 3", "read-log 0 2 -> 3 12"},
			says:    "11 at offset 2 had been acknowledged to p1 via n1 at 3.000 s, yet p2 read log l without 11 via n2 at 6.000 s: the entry is lost.",
		},
		{
			name: "stale",
			history: `p1 n1 append l 10 -> 1 [0,1] ok
			          p2 n2 read-log l 0 9 [3,4] ok
			          p2 n2 read-log l 0 9 -> 1 10 [5,6] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 1, Stale: 1},
			anomaly: anomaly.StaleRead,
			witness: []string{"append 10 -> 1", "read-log 0 9"},
			says:    "p2 read log l without 10 via n2 at 3.000 s, 2.000 s after 10 at offset 1 had been acknowledged to p1 via n1.",
		},
		{
			name: "missed by a follower, and not looked for in the end",
			history: `p1 n1 append l 10 -> 1 [0,1] ok
			          p1 n1 append l 11 -> 2 [1,2] ok
			          p3 n3 read-log l 0 9 -> 1 10 2 11 [2,3] ok
			          p2 n2 read-log l 2 9 [4,5] ok
			          final at 7
			          p3 n3 read-log l 0 1 -> 1 10 [8,9] ok
			          p3 n3 read-log l 2 1 [9,10] info
			          done at 11`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 2, Stale: 1},
			anomaly: anomaly.StaleRead,
			witness: []string{"append 11 -> 2", "read-log 2 9"},
			says:    "p2 read log l without 11 via n2 at 4.000 s, 2.000 s after 11 at offset 2 had been acknowledged to p1 via n1; no fault was active.",
		},
		{
			name: "what stands behind was there already",
			history: `p1 n1 append l 10 -> 1 [0,9] ok
			          p1 n1 append l 11 -> 2 [0,9] ok
			          p2 n2 read-log l 0 9 -> 2 11 [3,4] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 2},
			anomaly: anomaly.StaleRead,
			witness: []string{"append 10 -> 1", "append 11 -> 2", "read-log 0 9 -> 2 11"},
			says:    "p2 read log l with 11 but without 10 via n2 at 4.000 s, although the missing 10 is at offset 1, before offset 2.",
		},
		{
			name: "never appended",
			history: `p1 n1 append l 10 [0,1] fail
			          p2 n2 read-log l 0 9 -> 1 10 [3,4] ok`,
			verdict: Invalid,
			log:     counts.Log{Unexpected: 1},
			anomaly: anomaly.PhantomRead,
			witness: []string{"read-log 0 9 -> 1 10"},
			says:    "p2 read log l with 10 via n2 at 4.000 s, but p1's append of 10 via n1 had failed at 1.000 s.",
		},
		{
			name: "never appended, and no read's number",
			history: `p1 n1 read-log l 0 10 [0,1] fail
			          p2 n2 read-log l 0 9 -> 1 10 [3,4] ok`,
			verdict: Invalid,
			log:     counts.Log{Unexpected: 1},
			anomaly: anomaly.PhantomRead,
			witness: []string{"read-log 0 9 -> 1 10"},
			says:    "p2 read log l with 10 via n2 at 4.000 s, but no client ever appended 10.",
		},
		{
			name: "two values at one offset",
			history: `p1 n1 append l 10 -> 1 [0,9] ok
			          p2 n2 append l 11 -> 1 [0,8] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 2, Reused: 1},
			anomaly: anomaly.OffsetReused,
			witness: []string{"append 10 -> 1", "append 11 -> 1"},
			says: "p2 appended 11 to log l at offset 1 via n2 (invoked at 0.000 s, returned at 8.000 s), and " +
				"p1 appended 10 to log l at offset 1 via n1 (invoked at 0.000 s, returned at 9.000 s): offset 1 has two values.",
		},
		{
			name: "one value at two offsets",
			history: `p1 n1 append l 10 [0,1] info
			          p2 n2 read-log l 0 9 -> 1 10 2 10 [3,4] ok`,
			verdict: Invalid,
			log:     counts.Log{Recovered: 1, Twice: 1},
			anomaly: anomaly.AppendedTwice,
			witness: []string{"append 10", "read-log 0 9 -> 1 10 2 10"},
			says:    "p2 read log l with 10 via n2 at 4.000 s: 10 appears at offsets 1 and 2.",
		},
		{
			name: "a later append before an earlier one",
			history: `p1 n1 append l 10 -> 2 [0,1] ok
			          p2 n2 append l 11 -> 1 [3,4] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 2, WentBack: 1},
			anomaly: anomaly.OffsetWentBack,
			witness: []string{"append 10 -> 2", "append 11 -> 1"},
			says: "p2 appended 11 to log l at offset 1 via n2 at 4.000 s, 2.000 s after 10 at offset 2 had been acknowledged to p1 via n1: " +
				"the offset went back from 2 to 1.",
		},
		{
			name: "an offset without an entry",
			history: `p1 n1 append l 10 -> 1 [0,1] ok
			          p1 n1 append l 11 -> 3 [2,3] ok
			          p2 n2 read-log l 0 9 -> 1 10 3 11 [4,5] ok`,
			verdict: Invalid,
			log:     counts.Log{Acknowledged: 2, Gaps: 1},
			anomaly: anomaly.Gap,
			witness: []string{"append 10 -> 1", "append 11 -> 3", "read-log 0 9 -> 1 10 3 11"},
			says:    "p2 read log l with 10 and 11 via n2 at 5.000 s, at offsets 1 and 3 with no entry between them.",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			result := drawn(t, script.Parse(t, test.history), Log)
			if result.Verdict != test.verdict {
				t.Errorf("%s: %s", result.Verdict, result.Reason)
			}
			if diff := cmp.Diff(&test.log, result.Log); diff != "" {
				t.Error(diff)
			}
			checkStory(t, result, test.verdict, test.anomaly, test.witness, test.says)
		})
	}
}

func TestLogUnknown(t *testing.T) {
	for text, reason := range map[string]string{
		"p1 n1 append l 1 [0,1] ok":                                   "without an offset",
		"p1 n1 append l 1 -> 1 [0,1] ok\np1 n1 append l 1 [2,3] info": "appended twice",
		"p1 n1 read-log l 0 9 -> 2 1 1 2 [0,1] ok":                    "did not return entries in order",
		"p1 n1 read-log l 5 9 -> 2 1 [0,1] ok":                        "starting at offset 5;",
		"p1 n1 read-log l -9223372036854775808 9 [0,1] ok":            "starting at offset -9223372036854775808;",
	} {
		if r := Check(t.Context(), script.Parse(t, text), Log, Options{}); r.Verdict != Unknown || !strings.Contains(r.Reason, reason) {
			t.Errorf("%s: %s: %s", text, r.Verdict, r.Reason)
		}
	}
}

const mostOffset = 7 // of the fuzz

// plainLog asks Porcupine about the log as its words say, without this module's theory.
// The state is offsets and values, a pair of bytes each.
func plainLog(operations []history.Operation) bool {
	model := porcupine.NondeterministicModel{
		Init: func() []any { return []any{""} },
		Step: func(state, input, _ any) []any {
			held, o := state.(string), input.(history.Operation)
			last := byte(0)
			if len(held) > 0 {
				last = held[len(held)-2]
			}
			switch {
			case o.Kind == history.ReadLog:
				return plainRead(held, o)
			case o.Outcome == history.OK && byte(o.Output.At(0)) <= last:
				return nil
			case o.Outcome == history.OK:
				return []any{held + string([]byte{byte(o.Output.At(0)), byte(o.Input.At(0))})}
			}
			states := []any{held}
			for offset := last + 1; offset <= mostOffset; offset++ {
				states = append(states, held+string([]byte{offset, byte(o.Input.At(0))}))
			}
			return states
		},
	}
	var entries []porcupine.Operation
	for _, o := range operations {
		ret := int64(o.Complete)
		if o.Outcome == history.Info {
			ret = math.MaxInt64
		}
		if o.Outcome != history.Fail && (o.Kind == history.Append || o.Outcome == history.OK) {
			entries = append(entries, porcupine.Operation{ClientId: o.Process, Input: o, Call: int64(o.Invoke), Return: ret})
		}
	}
	return porcupine.CheckOperations(model.ToModel(), entries)
}

func plainRead(held string, o history.Operation) []any {
	var want []int64
	for i := 0; i < len(held) && int64(len(want)/2) < o.Input.At(1); i += 2 {
		if int64(held[i]) >= o.Input.At(0) {
			want = append(want, int64(held[i]), int64(held[i+1]))
		}
	}
	for i := 2; i < len(want); i += 2 {
		if want[i] != want[i-2]+1 {
			return nil
		}
	}
	if !slices.Equal(want, o.Output.Ints()) {
		return nil
	}
	return []any{held}
}

// drawLog returns a random history of one log: that of a real one, but for some offsets,
// and some entries that reads miss or make up.
func drawLog(r *rand.Rand) []history.Operation {
	n := 1 + r.IntN(7)
	span := 2 + r.IntN(3*n)
	spoil := []float64{0, 0.1, 0.3}[r.IntN(3)]
	type effect struct {
		at int
		*history.Operation
	}
	operations, effects := make([]history.Operation, n), make([]effect, n)
	for i := range operations {
		call := r.IntN(span)
		ret := call + r.IntN(span)
		operations[i] = history.Operation{Process: i, Key: "l", Kind: history.Append, Input: history.Ints(int64(i + 1)), Outcome: history.OK,
			Invoke: time.Duration(call), Complete: time.Duration(ret)}
		if r.IntN(2) == 0 {
			operations[i].Kind, operations[i].Input = history.ReadLog, history.Ints(r.Int64N(4), 1+r.Int64N(4))
		}
		at := call + r.IntN(1+ret-call)
		switch r.IntN(8) {
		case 0:
			operations[i].Outcome, at = history.Info, call+r.IntN(2*span)
		case 1:
			operations[i].Outcome = history.Fail
		}
		effects[i] = effect{at, &operations[i]}
	}
	slices.SortStableFunc(effects, func(a, b effect) int { return a.at - b.at })
	var held [][2]int64
	next := int64(1)
	for _, o := range effects {
		switch {
		case o.Kind == history.ReadLog:
			o.Output = drawRead(r, spoil, held, o.Input)
		case o.Outcome == history.OK || o.Outcome == history.Info && r.IntN(2) == 0:
			if r.Float64() < spoil {
				next = max(1, next+r.Int64N(4)-2)
			}
			next = min(next, mostOffset)
			held = append(held, [2]int64{next, o.Input.At(0)})
			if o.Outcome == history.OK {
				o.Output = history.Ints(next)
			}
			next++
		}
	}
	slices.SortStableFunc(operations, func(a, b history.Operation) int { return int(a.Invoke - b.Invoke) })
	return operations
}

func drawRead(r *rand.Rand, spoil float64, held [][2]int64, input history.Value) history.Value {
	var seen []int64
	last := input.At(0) - 1
	for _, e := range held {
		if e[0] > last && int64(len(seen)/2) < input.At(1) && r.Float64() >= spoil/2 {
			if r.Float64() < spoil/4 {
				e[1] = 1 + r.Int64N(8)
			}
			last = e[0]
			seen = append(seen, e[:]...)
		}
	}
	return history.Ints(seen...)
}

func TestLogAgreesWithPorcupine(t *testing.T) {
	t.Parallel()
	anomalies := map[anomaly.Name]int{}
	invalid := 0
	for seed := range uint64(script.Histories(t)) {
		operations := drawLog(rand.New(rand.NewPCG(seed, 23)))
		want := Valid
		if !plainLog(operations) {
			want = Invalid
			invalid++
		}
		got := Check(t.Context(), &history.Run{History: history.History{Operations: operations}}, Log, Options{})
		if got.Verdict != want {
			t.Fatalf("seed %d: verdict %s (%s), but Porcupine says %s, of\n%s", seed, got.Verdict, got.Reason, want, script.List(operations))
		}
		if bad := *got.Log; want == Valid && bad != (counts.Log{Acknowledged: bad.Acknowledged, Recovered: bad.Recovered}) {
			t.Fatalf("seed %d: %+v in a valid history\n%s", seed, bad, script.List(operations))
		}
		for _, v := range got.Violations {
			anomalies[v.Anomaly]++
			if v.Anomaly == anomaly.StaleRead && got.StaleReads.Certain == 0 || v.Anomaly == anomaly.LostCommit && got.LostCommits.Certain == 0 {
				t.Fatalf("seed %d: %s, but %s stale and %s lost", seed, v.Anomaly, got.StaleReads, got.LostCommits)
			}
			if plainLog(v.Witness) || len(v.Witness) > 6 || v.Sentence == "" {
				t.Fatalf("seed %d: %s, not a witness:\n%s", seed, v.Sentence, script.List(v.Witness))
			}
		}
	}
	t.Logf("%d of %d invalid: %v", invalid, script.Histories(t), anomalies)
	for _, name := range []anomaly.Name{
		anomaly.LostCommit, anomaly.StaleRead, anomaly.PhantomRead, anomaly.OffsetReused, anomaly.AppendedTwice, anomaly.OffsetWentBack, anomaly.Gap,
	} {
		if anomalies[name] == 0 {
			t.Errorf("no history shows %q", name)
		}
	}
}

// A long log that many follow is judged in about as many steps as entries were read.
func BenchmarkLog(b *testing.B) {
	var operations []history.Operation
	seen := make([]int64, 20)
	for i := range int64(100_000) {
		at := time.Duration(10 * i)
		operations = append(operations, history.Operation{Kind: history.Append, Input: history.Ints(i + 1), Output: history.Ints(i), Outcome: history.OK, Invoke: at, Complete: at + 5})
		reader := i % int64(len(seen))
		var entries []int64
		for offset := seen[reader]; offset <= i; offset++ {
			entries = append(entries, offset, offset+1)
		}
		seen[reader] = i
		operations = append(operations, history.Operation{Process: 1 + int(reader), Kind: history.ReadLog, Input: history.Ints(entries[0], 100), Output: history.Ints(entries...),
			Outcome: history.OK, Invoke: at + 6, Complete: at + 9})
	}
	run := &history.Run{History: history.History{Operations: operations}}
	for b.Loop() {
		if result := Check(b.Context(), run, Log, Options{}); result.Verdict != Valid {
			b.Fatal(fmt.Sprint(result.Verdict, result.Reason))
		}
	}
}
