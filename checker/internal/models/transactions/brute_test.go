package transactions

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// keys are those of small histories: x and y.
const keys = 2

// A transaction of a small history reads a key, and then writes to it, once each at most. The one
// with number n writes n+1.
type transaction struct {
	process   int
	call, ret time.Duration
	info      bool
	steps
}

type steps struct {
	reads  [keys]bool
	saw    [keys]string // writes, a digit each
	writes [keys]bool
}

// value is what a transaction writes, as a digit.
func value(number int) byte { return byte('1' + number) }

// writer is the number of the transaction that wrote a value.
func writer(value byte) int { return int(value - '1') }

// A small history is judged by the definition of each level: all orders are tried.
type small struct {
	registers    bool
	twice        bool // everything is done twice at once, which changes no level
	transactions []transaction
}

// draw draws a history in which reads are more or less what an order gives.
func draw(r *rand.Rand, registers bool) small {
	s := small{registers: registers, transactions: make([]transaction, 2+r.IntN(4))}
	free, last := [3]time.Duration{}, [3]int{}
	for i := range s.transactions {
		t := &s.transactions[i]
		t.process = r.IntN(len(free))
		t.call = free[t.process] + time.Duration(r.IntN(5))
		t.ret = t.call + time.Duration(r.IntN(8))
		free[t.process] = t.ret + time.Duration(r.IntN(2))
		last[t.process] = i
	}
	for key := range keys {
		var order []byte
		for i := range s.transactions {
			if r.IntN(2) == 0 {
				s.transactions[i].writes[key] = true
				order = append(order, value(i))
			}
		}
		if r.IntN(4) == 0 {
			r.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		}
		for i := range s.transactions {
			if r.IntN(3) == 0 {
				continue
			}
			seen := 0
			for seen < len(order) && writer(order[seen]) < i {
				seen++
			}
			if r.IntN(3) == 0 {
				seen = r.IntN(len(order) + 1)
			}
			if own := bytes.IndexByte(order, value(i)); own >= 0 {
				seen = min(seen, own)
			}
			s.transactions[i].reads[key], s.transactions[i].saw[key] = true, string(order[:seen])
		}
	}
	for i := range s.transactions {
		t := &s.transactions[i]
		t.info = t.reads == [keys]bool{} && r.IntN(3) == 0 && last[t.process] == i
	}
	return s
}

// text is what a transaction did, in JSON.
func (s small) text(number int) string {
	t, does := &s.transactions[number], "append"
	if s.registers {
		does = "w"
	}
	var all []string
	add := func(does, name, value string) { all = append(all, fmt.Sprintf(`[%q,%q,%s]`, does, name, value)) }
	for key, name := range []string{"x", "y"} {
		if t.reads[key] {
			elements := strings.Split(t.saw[key], "")
			if s.twice {
				elements = strings.Split(regexp.MustCompile(".").ReplaceAllString(t.saw[key], "1$0 $0 "), " ")
				elements = elements[:len(elements)-1]
			}
			found := "[" + strings.Join(elements, ",") + "]"
			if s.registers {
				found = cmp.Or(t.saw[key][max(0, len(t.saw[key])-1):], "null")
			}
			add("r", name, found)
			if s.twice {
				add("r", name, found)
			}
		}
		if t.writes[key] {
			if s.twice {
				add(does, name, "1"+string(value(number)))
			}
			add(does, name, string(value(number)))
		}
	}
	return "[" + strings.Join(all, ",") + "]"
}

// A told is what one of the transactions of a history did.
type told struct {
	number int
	twice  bool
	steps
}

// operations are the history as its clients told it. What comes again is put into words once.
func (s small) operations(known map[told]history.Value) []history.Operation {
	all := make([]history.Operation, 0, len(s.transactions))
	for i, t := range s.transactions {
		o := history.Operation{Process: t.process, Kind: history.Transact, Invoke: t.call, Complete: t.ret, Outcome: history.OK}
		words, isKnown := known[told{i, s.twice, t.steps}]
		if !isKnown {
			words = history.JSON(json.RawMessage(s.text(i)))
			known[told{i, s.twice, t.steps}] = words
		}
		if o.Input, o.Output = words, words; t.info {
			o.Outcome, o.Output = history.Info, history.Value{}
		}
		all = append(all, o)
	}
	slices.SortStableFunc(all, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
	return all
}

// A group is of transactions, by their numbers.
type group uint

func (g group) has(number int) bool { return g>>number&1 != 0 }

// committed leaves out what nobody knows of.
func (s small) committed() (all group) {
	for i, t := range s.transactions {
		if !t.info {
			all |= 1 << i
		}
		for key := range keys {
			switch seen := t.saw[key]; {
			case s.registers && len(seen) > 0:
				all |= 1 << writer(seen[len(seen)-1])
			case !s.registers:
				for _, value := range []byte(seen) {
					all |= 1 << writer(value)
				}
			}
		}
	}
	return all
}

// A commits is an order of transactions, as far as it has come.
type commits struct {
	small
	earlier [scopes][]group // those that each transaction must come after
	knows   [8]group        // those that must be visible to it at causal consistency
	had     map[string]bool // levels that some order explains
	past    []state         // before each commit, and now
}

// A state is who has committed, and in which order they wrote to each key.
type state struct {
	over group
	held [keys]string
}

// had finds the levels that a history had by their definitions.
func (s small) had() map[string]bool {
	c := commits{small: s, had: map[string]bool{history.ReadUncommitted: s.registers || s.prefixes()}, past: []state{{}}}
	for scope := range c.earlier {
		c.earlier[scope] = make([]group, len(s.transactions))
		for i, a := range s.transactions {
			for j, b := range s.transactions {
				if !a.info && (scope >= int(sessions) && a.process == b.process && i < j || scope == int(realTimes) && a.ret < b.call) {
					c.earlier[scope][j] |= 1 << i
				}
			}
		}
	}
	c.try(s.committed(), history.Isolation)
	c.had[history.RepeatableRead] = c.had[history.Serializable]
	return c.had
}

// try lets each transaction commit next that can, while an order may explain levels.
func (c *commits) try(left group, levels []string) {
	if left == 0 {
		for _, level := range levels {
			c.had[level] = true
		}
		return
	}
	now := c.past[len(c.past)-1]
	for i := range c.transactions {
		if !left.has(i) {
			continue
		}
		allowed := c.next(i, levels)
		if len(allowed) == 0 {
			continue
		}
		after := now
		after.over |= 1 << i
		for key, writes := range c.transactions[i].writes {
			if writes {
				after.held[key] += string(value(i))
			}
		}
		c.past = append(c.past, after)
		c.try(left&^(1<<i), allowed)
		c.past = c.past[:len(c.past)-1]
	}
}

// next returns the levels at which a transaction may commit now, of those that no order has
// explained yet.
func (c *commits) next(number int, levels []string) (allowed []string) {
	t, now := &c.transactions[number], &c.past[len(c.past)-1]
	var version [keys]int
	direct := group(0)
	for key, reads := range t.reads {
		if seen := t.saw[key]; reads && len(seen) > 0 {
			version[key] = strings.IndexByte(now.held[key], seen[len(seen)-1]) + 1
			if version[key] == 0 || !c.registers && now.held[key][:version[key]] != seen {
				return nil
			}
			direct |= 1 << writer(seen[len(seen)-1])
		}
	}
	c.knows[number] = direct | c.earlier[sessions][number]
	for i := range c.transactions {
		if c.knows[number].has(i) {
			c.knows[number] |= c.knows[i]
		}
	}
	sees := func(visible group) bool {
		for key, reads := range t.reads {
			if reads && strings.ContainsFunc(now.held[key][version[key]:], func(value rune) bool { return visible.has(writer(byte(value))) }) {
				return false
			}
		}
		return true
	}
	follows := func(scope scope) bool { return c.earlier[scope][number]&^now.over == 0 }
	for _, level := range levels {
		holds := false
		switch level {
		case history.ReadCommitted:
			holds = true
		case history.MonotonicAtomicView: // x is read first
			seen := t.saw[0]
			holds = !t.reads[0] || !t.reads[1] || seen == "" ||
				!strings.ContainsRune(now.held[1][version[1]:], rune(seen[len(seen)-1]))
		case history.ReadAtomic:
			holds = sees(direct)
		case history.Causal:
			holds = follows(sessions) && sees(c.knows[number])
		case history.Serializable, history.StrongSessionSerializable, history.StrictSerializable:
			holds = follows(scope(slices.Index(serializable, level))) && sees(now.over)
		case history.SnapshotIsolation, history.StrongSessionSnapshot, history.StrongSnapshot:
			holds = c.snapshot(number, version, scope(slices.Index(ofSnapshots, level)))
		}
		if holds && !c.had[level] {
			allowed = append(allowed, level)
		}
	}
	return allowed
}

// snapshot: a transaction read a state since which nobody else has written to its keys (Berenson
// et al. 1995, section 4.2).
func (c *commits) snapshot(number int, version [keys]int, scope scope) bool {
	t, now := &c.transactions[number], &c.past[len(c.past)-1]
	return slices.ContainsFunc(c.past, func(began state) bool {
		for key := range keys {
			if t.reads[key] && version[key] != len(began.held[key]) || t.writes[key] && len(began.held[key]) != len(now.held[key]) {
				return false
			}
		}
		return c.earlier[scope][number]&^began.over == 0
	})
}

// prefixes reports whether what was acknowledged can have been written in an order that the lists
// show. PL-1 asks for no more.
func (s small) prefixes() bool {
	var try func(left group, held [keys]string) bool
	try = func(left group, held [keys]string) bool {
		for _, t := range s.transactions {
			for key := range keys {
				seen := strings.Map(func(value rune) rune {
					if s.transactions[writer(byte(value))].info {
						return -1
					}
					return value
				}, t.saw[key])
				if !strings.HasPrefix(seen, held[key]) && !strings.HasPrefix(held[key], seen) {
					return false
				}
			}
		}
		for i, t := range s.transactions {
			if t.info || !left.has(i) {
				continue
			}
			after := held
			for key, writes := range t.writes {
				if writes {
					after[key] += string(value(i))
				}
			}
			if try(left&^(1<<i), after) {
				return true
			}
		}
		return left == 0
	}
	all := group(0)
	for i, t := range s.transactions {
		if !t.info {
			all |= 1 << i
		}
	}
	return try(all, [keys]string{})
}

// Each level is held against its definition, on all orders of small histories.
func TestLevelsAgreeWithTheirDefinitions(t *testing.T) {
	for _, registers := range []bool{false, true} {
		t.Run(fmt.Sprintf("registers %t", registers), func(t *testing.T) {
			t.Parallel()
			known, refuted := map[told]history.Value{}, map[string]int{}
			all := script.Histories(t) * 10
			for seed := range uint64(all) {
				s := draw(rand.New(rand.NewPCG(seed, 16)), registers)
				s.twice = seed%3 == 2
				run := &history.Run{History: history.History{Operations: s.operations(known)}}
				found := judged(t, run, seed%20 == 0)
				held := s.had()
				for _, level := range history.Isolation {
					if slices.Contains(found.Open, level) || slices.Contains(found.Refuted, level) == held[level] {
						t.Fatalf("seed %d: %s: %t by its definition, but refuted are %q, open %q of\n%s", seed, level, held[level], found.Refuted, found.Open, list(run))
					}
					if !held[level] {
						refuted[level]++
					}
				}
			}
			t.Logf("of %d: refuted %v", all, refuted)
			if refuted[history.Causal] == 0 || refuted[history.StrictSerializable] == all {
				t.Error("the histories are all alike")
			}
		})
	}
}

// judged finds the levels of a history. If it is to be told, too, there must be an anomaly where
// one of them is refuted, and nowhere else; and each anomaly must refute what its name says.
func judged(t *testing.T, run *history.Run, told bool) *counts.Transactions {
	if told {
		answer, found := Decide(t.Context(), run, court.Budget{Time: time.Minute, MemoryBytes: 1 << 30})
		if slices.Contains(found.Refuted, history.StrictSerializable) != (len(answer.Violations) > 0) {
			t.Fatalf("refuted are %q, with %v and %q of\n%s", found.Refuted, answer.Violations, answer.Reason, list(run))
		}
		for _, v := range answer.Violations {
			for _, level := range history.Isolation {
				if policy.Refutes(v.Anomaly, level) && !slices.Contains(found.Refuted, level) {
					t.Fatalf("%s is told, but %s is not refuted, of\n%s", v.Anomaly, level, list(run))
				}
			}
		}
		return found
	}
	var operations []*history.Operation
	for i := range run.History.Operations {
		operations = append(operations, &run.History.Operations[i])
	}
	h, err := observe(operations)
	if err != nil {
		t.Fatal(err)
	}
	if !h.hasLists() && len(operations)%2 > 0 {
		h.mostLooks = none // no cycle has to be found to decide what registers had
	}
	found, known := &counts.Transactions{}, &levels{}
	if err := h.judge(t.Context(), known); err != nil && !errors.Is(err, errOpen) {
		t.Fatal(err)
	}
	known.report(found)
	return found
}

func list(run *history.Run) string {
	var text strings.Builder
	for _, o := range run.History.Operations {
		fmt.Fprintf(&text, "p%d [%d,%d] %s %s -> %s\n", o.Process, o.Invoke, o.Complete, o.Outcome, o.Input, o.Output)
	}
	return text.String()
}
