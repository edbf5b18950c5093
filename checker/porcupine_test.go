package checker

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/simulate"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// hard is a history that Porcupine cannot decide: many concurrent writes of few
// values, and reads that contradict them only at the end.
func hard(key string, n int) []history.Operation {
	var operations []history.Operation
	for i := range n {
		operations = append(operations, history.Operation{
			Process: i, Kind: history.Write, Key: key, Input: history.Ints(int64(i % 12)), Invoke: 0, Complete: 1000, Outcome: history.OK,
		})
	}
	for i := range 12 {
		at := time.Duration(2000 + 10*i)
		operations = append(operations, history.Operation{
			Process: n, Kind: history.Read, Key: key, Output: history.Ints(int64(i)), Invoke: at, Complete: at + 1, Outcome: history.OK,
		})
	}
	return operations
}

func TestBudget(t *testing.T) {
	testtier.RealTime(t, "exhausts a time limit")
	t.Run("time", func(t *testing.T) {
		easy := script.Parse(t, "p1 n1 write easy 1 [0,1] ok\n p1 n1 read easy -> 1 [2,3] ok")
		run := &history.Run{History: history.History{Operations: append(hard("hard", 60), easy.History.Operations...)}}
		goroutines := runtime.NumGoroutine()
		// The hard key would take years. BenchmarkTimeBudget measures how soon the check gives up.
		result := Check(t.Context(), run, Register, Options{Budget: Budget{Time: time.Second}, Engine: Porcupine})
		if result.Verdict != Unknown || result.KeysUnknown != 1 || result.Keys != 2 || !strings.Contains(result.Reason, `key "hard": 72 operations could not be checked`) {
			t.Errorf("%s (%d of %d keys unknown): %s", result.Verdict, result.KeysUnknown, result.Keys, result.Reason)
		}
		for deadline := time.Now().Add(time.Minute); runtime.NumGoroutine() > goroutines; runtime.Gosched() {
			if time.Now().After(deadline) {
				t.Fatalf("%d goroutines before, %d after", goroutines, runtime.NumGoroutine())
			}
		}
	})
	t.Run("memory while searching", func(t *testing.T) {
		run := &history.Run{History: history.History{Operations: hard("x", 60)}}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		result := Check(t.Context(), run, Register, Options{Budget: Budget{Time: 20 * time.Second, MemoryBytes: 20 << 20}, Engine: Porcupine})
		runtime.ReadMemStats(&after)
		if result.Verdict != Unknown || !strings.Contains(result.Reason, "memory budget of 20 MiB for 72 operations") {
			t.Errorf("%s: %s", result.Verdict, result.Reason)
		}
		if grown := after.HeapSys - before.HeapSys; after.HeapSys > before.HeapSys && grown > 22<<20 {
			t.Errorf("the heap grew by %d MiB, of 20", grown>>20)
		}
	})
	t.Run("memory before searching", func(t *testing.T) {
		run := &history.Run{History: history.History{Operations: simulate.Valid(2000, 1, 5)}}
		result := Check(t.Context(), run, Register, Options{Budget: Budget{MemoryBytes: 1 << 20}, Engine: Porcupine})
		if result.Verdict != Unknown || !strings.Contains(result.Reason, "2000 operations (at least 2 MiB)") {
			t.Errorf("%s: %s", result.Verdict, result.Reason)
		}
	})
	t.Run("cancelled", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		result := Check(ctx, &history.Run{History: history.History{Operations: simulate.Valid(100, 1, 5)}}, Register, Options{})
		if result.Verdict != Unknown || !strings.Contains(result.Reason, "cancelled") {
			t.Errorf("%s: %s", result.Verdict, result.Reason)
		}
	})
}

func BenchmarkCheckRegister(b *testing.B) {
	run := &history.Run{History: history.History{Operations: simulate.Valid(20_000, 20, 15)}}
	b.Run("valid", func(b *testing.B) {
		for b.Loop() {
			if r := Check(b.Context(), run, Register, Options{}); r.Verdict != Valid {
				b.Fatal(r.Reason)
			}
		}
	})
	spoilt := &history.Run{History: history.History{Operations: slices.Clone(run.History.Operations)}}
	for k := range 20 {
		spoilt.History.Operations = append(spoilt.History.Operations, history.Operation{
			Process: 99, Kind: history.Read, Key: fmt.Sprintf("k%d", k), Output: history.Ints(int64(k + 1)), Outcome: history.OK, Invoke: time.Hour, Complete: time.Hour,
		})
	}
	b.Run("stale", func(b *testing.B) {
		for b.Loop() {
			if r := Check(b.Context(), spoilt, Register, Options{}); r.Verdict != Invalid {
				b.Fatal(r.Reason)
			}
		}
	})
	for _, test := range []struct {
		name string
		*history.Run
	}{{"porcupine-valid", run}, {"porcupine-stale", spoilt}} {
		b.Run(test.name, func(b *testing.B) {
			byKey := map[string][]history.Operation{}
			for _, o := range test.History.Operations {
				byKey[o.Key] = append(byKey[o.Key], o)
			}
			for b.Loop() {
				for _, operations := range byKey {
					simulate.Linearizable(operations)
				}
			}
		})
	}
}

// BenchmarkTimeBudget reports how long a check takes that exhausts its budget, relative to the budget.
func BenchmarkTimeBudget(b *testing.B) {
	const budget = 400 * time.Millisecond
	run := &history.Run{History: history.History{Operations: hard("hard", 60)}}
	for b.Loop() {
		Check(b.Context(), run, Register, Options{Budget: Budget{Time: budget}, Engine: Porcupine})
	}
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)/budget.Seconds(), "x-budget")
}
