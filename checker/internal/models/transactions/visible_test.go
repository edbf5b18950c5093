package transactions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
)

// causally is a history of registers in which two processes each see their own writes alone, and
// most transactions fail.
func causally(t *testing.T) (*observation, *graph) {
	operations := make([]*history.Operation, 200)
	for i := range operations {
		o := &history.Operation{Kind: history.Transact, Process: i % 2, Outcome: history.Fail, Invoke: time.Duration(2 * i), Complete: time.Duration(2*i + 1)}
		o.Input = history.JSON(json.RawMessage(fmt.Sprintf(`[["w","x",%d]]`, i)))
		if i%10 < 2 {
			o.Outcome, o.Output = history.OK, o.Input
			if i >= 10 {
				o.Output = history.JSON(json.RawMessage(fmt.Sprintf(`[["r","x",%d],["w","x",%d]]`, i-10, i)))
				o.Input = o.Output
			}
		}
		operations[i] = o
	}
	h, err := observe(operations)
	if err != nil {
		t.Fatal(err)
	}
	return h, h.dependencies()
}

// What failed has no session, for the time that causal consistency takes grows with them.
func TestOnlyWhatIsCommittedHasASession(t *testing.T) {
	h, g := causally(t)
	if sessions := h.timeline(g).sessions; len(sessions) != 2 || len(sessions[0]) != 20 {
		t.Errorf("%d sessions: %v", len(sessions), sessions)
	}
}

// Where the time is over, what was not found proves nothing.
func TestVisibleWithoutTime(t *testing.T) {
	h, g := causally(t)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for ctx, open := range map[context.Context]bool{t.Context(): false, over: true} {
		known := &levels{}
		known.leave(history.ReadAtomic)
		if h.visible(ctx, g, known); known.open.has(history.Causal) != open {
			t.Errorf("open: %t, want %t", known.open.has(history.Causal), open)
		}
	}
}

// Where the search for cycles has found nothing in time, registers are decided all the same, and what is
// refuted is told.
func TestVisibleWithoutSearch(t *testing.T) {
	names := map[anomaly.Name]int{}
	for seed := range uint64(2000) {
		s := draw(rand.New(rand.NewPCG(seed, 18)), true)
		var operations []*history.Operation
		for _, o := range s.operations(map[told]history.Value{}) {
			operations = append(operations, &o)
		}
		h, err := observe(operations)
		if err != nil {
			t.Fatal(err)
		}
		h.mostLooks = none
		known, confirmed := &levels{}, set(0)
		if err := h.judge(t.Context(), known); err != nil && !errors.Is(err, errOpen) {
			t.Fatal(err)
		}
		for _, f := range h.findings {
			if explained, err := h.candidate("", f).Explained(t.Context(), court.NewMemory(1<<30)); explained || err != nil {
				t.Fatalf("seed %d: an order explains the %s: %v", seed, f.name, err)
			}
			confirmed |= refutedBy(f.name)
			names[f.name]++
		}
		for name := range h.refuted { // of a cycle that was not looked for
			if name != anomaly.FracturedRead && name != anomaly.CausalityViolation {
				confirmed |= refutedBy(name)
			}
		}
		for _, level := range []string{history.ReadAtomic, history.Causal} {
			if known.refuted.has(level) && !confirmed.has(level) {
				t.Fatalf("seed %d: nothing is told that refutes %s", seed, level)
			}
		}
	}
	if t.Log(names); names[anomaly.FracturedRead] == 0 || names[anomaly.CausalityViolation] == 0 {
		t.Error("the histories are all alike")
	}
}
