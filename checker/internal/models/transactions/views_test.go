package transactions

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// A look is a step of a transaction that may use a key again and again.
type look struct {
	key    int
	writes int   // the value; 0 if it reads
	saw    []int // the writers of what it read, but for its own transaction, in their order
	own    bool  // the transaction had written to the key before
	known  bool  // it tells nothing but what the transaction had read and written there
}

// A repeated history is of transactions that read and write the same keys several times.
type repeated struct {
	registers bool
	looks     [][]look
	outcomes  []history.Outcome
}

func drawRepeated(r *rand.Rand, registers bool) repeated {
	h := repeated{registers, make([][]look, 2+r.IntN(3)), nil}
	var writers [keys][]int
	for i := range h.looks {
		reads := false
		for range 1 + r.IntN(5) {
			l := look{key: r.IntN(keys)}
			if r.IntN(3) == 0 || i == 0 {
				l.writes = 10*(i+1) + len(h.looks[i])
			}
			reads = reads || l.writes == 0
			h.looks[i] = append(h.looks[i], l)
		}
		outcome := history.OK
		if !reads && r.IntN(4) == 0 {
			outcome = history.Info
		} else if r.IntN(10) == 0 {
			outcome = history.Fail
		}
		h.outcomes = append(h.outcomes, outcome)
		for key := range keys {
			if outcome != history.Fail && slices.ContainsFunc(h.looks[i], func(l look) bool { return l.key == key && l.writes > 0 }) {
				writers[key] = append(writers[key], i)
			}
		}
	}
	for i, looks := range h.looks {
		for at := range looks {
			l := &looks[at]
			l.own = slices.ContainsFunc(looks[:at], func(before look) bool { return before.key == l.key && before.writes > 0 })
			if l.writes > 0 || l.own && registers {
				continue
			}
			others := slices.DeleteFunc(slices.Clone(writers[l.key]), func(writer int) bool { return writer == i || writer > i && r.IntN(8) > 0 })
			l.saw = others[:len(others)-min(len(others), r.IntN(3))]
			for _, before := range slices.Backward(looks[:at]) {
				if before.key == l.key && before.writes == 0 {
					l.known = l.own && slices.Equal(before.saw, l.saw)
					break
				}
			}
		}
	}
	return h
}

// text is a transaction in JSON.
func (h repeated) text(number int) string {
	var all []string
	for at, l := range h.looks[number] {
		var value string
		does := "r"
		switch {
		case l.writes > 0 && h.registers:
			does, value = "w", fmt.Sprint(l.writes)
		case l.writes > 0:
			does, value = "append", fmt.Sprint(l.writes)
		default:
			var seen []string
			for _, writer := range l.saw {
				seen = append(seen, h.written(writer, l.key, len(h.looks[writer]))...)
			}
			seen = append(seen, h.written(number, l.key, at)...)
			if value = "[" + strings.Join(seen, ",") + "]"; h.registers {
				value = append([]string{"null"}, seen...)[len(seen)]
			}
		}
		all = append(all, fmt.Sprintf(`[%q,"%c",%s]`, does, 'x'+l.key, value))
	}
	return "[" + strings.Join(all, ",") + "]"
}

// written is what a transaction has written to a key before a step.
func (h repeated) written(number, key, before int) (all []string) {
	for _, l := range h.looks[number][:before] {
		if l.key == key && l.writes > 0 {
			all = append(all, fmt.Sprint(l.writes))
		}
	}
	return all
}

func (h repeated) run() *history.Run {
	run := &history.Run{}
	for i, outcome := range h.outcomes {
		o := history.Operation{Process: i, Kind: history.Transact, Invoke: 1, Complete: 2, Outcome: outcome, Input: history.JSON(json.RawMessage(h.text(i)))}
		if outcome == history.OK {
			o.Output = o.Input
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

// had tries all orders of what was committed.
func (h repeated) had() (committed, monotonic bool) {
	left := group(0)
	for i, outcome := range h.outcomes {
		if outcome == history.OK {
			left |= 1 << i
			for _, l := range h.looks[i] {
				for at, writer := range l.saw {
					if !h.registers || at == len(l.saw)-1 {
						left |= 1 << writer
					}
				}
			}
		}
	}
	var try func(left group, held [keys][]int, views bool)
	try = func(left group, held [keys][]int, views bool) {
		if left == 0 {
			committed, monotonic = true, monotonic || views
		}
		for i := range h.looks {
			if !left.has(i) {
				continue
			}
			explained, view := h.explains(i, held)
			if !explained {
				continue
			}
			after := held
			for key := range keys {
				if len(h.written(i, key, len(h.looks[i]))) > 0 {
					after[key] = append(slices.Clip(held[key]), i)
				}
			}
			try(left&^(1<<i), after, views && view)
		}
	}
	try(left, [keys][]int{}, true)
	return committed, monotonic
}

// explains reports whether a transaction may have read what it did of what was written before, and
// whether it saw all of each transaction once it had seen something of it (Bailis et al. 2013).
func (h repeated) explains(number int, held [keys][]int) (explained, view bool) {
	var met group
	view = true
	if h.outcomes[number] != history.OK {
		return true, true
	}
	for _, l := range h.looks[number] {
		if l.writes > 0 || l.own && h.registers || l.known {
			continue
		}
		version := len(l.saw)
		if h.registers && version > 0 {
			version = slices.Index(held[l.key], l.saw[version-1]) + 1
		}
		switch {
		case version == 0 && len(l.saw) > 0, version > len(held[l.key]):
			return false, false
		case !h.registers && (!slices.Equal(held[l.key][:version], l.saw) || l.own && version < len(held[l.key])):
			return false, false
		}
		if slices.ContainsFunc(held[l.key][version:], func(writer int) bool { return met.has(writer) }) {
			view = false
		}
		if version > 0 {
			met |= 1 << held[l.key][version-1]
		}
	}
	return true, view
}

// What a transaction reads again, and between its own writes, must not be older than what it had seen.
func TestViewsOfWhatIsReadAgain(t *testing.T) {
	for _, registers := range []bool{false, true} {
		refuted := 0
		all := script.Histories(t)
		for seed := range uint64(all) {
			h := drawRepeated(rand.New(rand.NewPCG(seed, 17)), registers)
			committed, monotonic := h.had()
			run := h.run()
			found := judged(t, run, seed%20 == 0)
			for level, held := range map[string]bool{history.ReadCommitted: committed, history.MonotonicAtomicView: monotonic} {
				if slices.Contains(found.Open, level) || slices.Contains(found.Refuted, level) == held {
					t.Fatalf("registers %t, seed %d: %s: %t by its definition, but refuted are %q, open %q of\n%s", registers, seed, level, held, found.Refuted, found.Open, list(run))
				}
			}
			if committed && !monotonic {
				refuted++
			}
		}
		if t.Logf("of %d: %d are read committed, and no more", all, refuted); refuted == 0 {
			t.Error("the histories are all alike")
		}
	}
}
