package transactions

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// shown maps the digit that a transaction writes to the text that its history has instead.
type shown map[byte]string

// attributions calls each with every history of unique values that looks like s.
func (s small) attributions(as shown, each func(small)) {
	s.transactions = slices.Clone(s.transactions)
	// choose tries every sequence of distinct writers that looks like seen.
	var choose func(key int, seen, chosen string, then func(string))
	choose = func(key int, seen, chosen string, then func(string)) {
		if seen == "" {
			then(chosen)
			return
		}
		for i, t := range s.transactions {
			if t.writes[key] && as[value(i)] == as[seen[0]] && !strings.ContainsRune(chosen, rune(value(i))) {
				choose(key, seen[1:], chosen+string(value(i)), then)
			}
		}
	}
	var from func(read int)
	from = func(read int) {
		if read == keys*len(s.transactions) {
			each(s)
			return
		}
		t, key := &s.transactions[read/keys], read%keys
		seen := t.saw[key]
		defer func() { t.saw[key] = seen }()
		next := func(chosen string) { t.saw[key] = chosen; from(read + 1) }
		switch {
		case !t.reads[key]:
			from(read + 1)
		case !s.registers:
			choose(key, seen, "", next)
		case seen == "" || as[seen[len(seen)-1]] == nothing:
			next("")
			choose(key, "0", "", next)
		default:
			choose(key, seen[len(seen)-1:], "", next)
		}
	}
	from(0)
}

// With repeated values and deletes, a history has the levels that any of its attributions has by definition.
func TestRepeatedValuesAgreeWithTheDefinitions(t *testing.T) {
	digits, repeating, refuted := regexp.MustCompile(`\d`), 0, map[string]int{}
	for seed := range uint64(script.Histories(t) / 2) {
		r := rand.New(rand.NewPCG(seed, 43))
		s, as := draw(r, seed%4 > 0), shown{'0': nothing}
		for i := range s.transactions {
			as[value(i)] = []string{"1", "2"}[r.IntN(2)]
			if s.registers && r.IntN(4) == 0 {
				as[value(i)] = nothing
			}
		}
		run := &history.Run{History: history.History{Operations: s.operations(map[told]history.Value{})}}
		for i := range run.History.Operations {
			o := &run.History.Operations[i]
			o.Input = history.JSON(json.RawMessage(digits.ReplaceAllStringFunc(o.Input.String(), func(d string) string { return as[d[0]] })))
			if o.Outcome == history.OK {
				o.Output = o.Input
			}
		}
		held := map[string]bool{}
		s.attributions(as, func(s small) {
			for level, had := range s.had() {
				held[level] = held[level] || had
			}
		})
		answer, found := Decide(t.Context(), run, court.Budget{Time: time.Minute, MemoryBytes: 1 << 30})
		if answer.Decisions[0].Why == errRepeats.Error() {
			repeating++
		}
		for _, level := range history.Isolation {
			if slices.Contains(found.Open, level) || slices.Contains(found.Refuted, level) == held[level] {
				t.Fatalf("seed %d: %s is %t by definition, but %q are refuted and %q open (%s) in\n%s", seed, level, held[level], found.Refuted, found.Open, answer.Reason, list(run))
			} else if !held[level] {
				refuted[level]++
			}
		}
	}
	t.Logf("%d histories repeat a value; refuted: %v", repeating, refuted)
	if repeating == 0 || refuted[history.Serializable] == 0 {
		t.Error("the histories are all alike")
	}
}
