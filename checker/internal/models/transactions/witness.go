package transactions

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
)

// candidates returns the findings for Porcupine. A witness from the search can be slow to confirm,
// so it gets only a small share of the time unless it is the first to refute a claimed level.
func (h *observation) candidates(key string) (all []model.Candidate) {
	var refuted set
	for _, f := range h.findings {
		c := h.candidate(key, f)
		if explained := c.Explained; f.closed && refutedBy(f.name)&h.claimed&^refuted == 0 {
			c.Explained = func(ctx context.Context, memory *court.Memory) (bool, error) {
				ctx, cancel := court.Share(ctx, 20)
				defer cancel()
				return explained(ctx, memory)
			}
		}
		all, refuted = append(all, c), refuted|refutedBy(f.name)
	}
	return all
}

// candidate makes of a finding what Porcupine can confirm.
func (h *observation) candidate(key string, f finding) model.Candidate {
	c := model.Candidate{
		Anomaly: f.name, Key: key,
		Text: func(t sentence.Teller) string {
			n := &narrator{Teller: t, observation: h, told: f.told, met: map[int32]bool{}}
			text := f.text(n)
			others := h.unnamed(f, n.met)
			if len(others) == 0 {
				return text
			}
			n.told, n.met = slices.Concat(f.told, others), map[int32]bool{} // they may share a process with one that is named
			return f.text(n) + "; the proof also needs " + n.all(others)
		},
	}
	for _, t := range f.told {
		c.Told = append(c.Told, h.operations[t])
	}
	c.During = sentence.SpanOf(c.Told...)
	members := h.members(f)
	for i, shown := range h.witness(f) {
		c.Abridge(h.operations[members[i]], shown)
	}
	c = model.ByWitness[situation](c, func(operations []history.Operation) []*retold { return retell(operations, f.scope) })
	place := func(t int32) int {
		i, _ := slices.BinarySearch(members, t)
		return i
	}
	for _, l := range f.cycle {
		c.Edges = append(c.Edges, anomaly.Edge{From: place(l.from), To: place(l.to), Kind: kindNames[l.kind]})
	}
	return c
}

var kindNames = [...]string{ww: "ww", wr: "wr", rw: "rw", process: "process", realTime: "realtime"}

// witness returns the transactions of a finding, and those that wrote what they read, as far
// as they are about its keys. Of lists, only those elements are left that these transactions
// wrote, and reads of other writes to registers are left out. So whatever order explains the
// history explains the witness, too; and if none explains that, none explains the history.
func (h *observation) witness(f finding) []history.Operation {
	members, keys, shown := h.members(f), map[string]int32{}, map[element]bool{}
	for _, key := range f.keys {
		keys[h.objects[key].name] = key
		elements(f.shown, func(value int64) { shown[element{key, value}] = true })
	}
	matters := func(key int32, value int64) bool {
		id, known := h.writeOf(element{key, value})
		if known {
			_, known = slices.BinarySearch(members, h.writes[id].transaction)
		}
		return known || shown[element{key, value}]
	}
	operations := make([]history.Operation, 0, len(members))
	for _, t := range members {
		o := *h.operations[t]
		input, output := about(o.Input, keys, matters), about(o.Output, keys, matters)
		if len(input) == len(output) { // a read is left out of both, so that they still match
			for i := range input {
				if output[i] == "" {
					input[i] = ""
				} else if input[i] == "" {
					input[i] = output[i]
				}
			}
		}
		o.Input, o.Output = valueOf(input), valueOf(output)
		operations = append(operations, o)
	}
	return operations
}

// members returns the transactions of a finding's witness, by invocation.
func (h *observation) members(f finding) []int32 {
	members := map[int32]bool{}
	for _, t := range f.told {
		if members[t] = true; f.closed {
			continue
		}
		for _, r := range h.readsOf(t) {
			if r.place > 0 && h.objects[r.key].register && slices.Contains(f.keys, r.key) {
				members[h.writes[r.place-1].transaction] = true
			}
		}
	}
	for _, key := range f.keys {
		elements(f.shown, func(value int64) {
			if id, known := h.writeOf(element{key, value}); known {
				members[h.writes[id].transaction] = true
			}
		})
	}
	return slices.Sorted(maps.Keys(members))
}

// about is what each step of a transaction did with some keys, as far as it matters; empty for a
// step that does not.
func about(value history.Value, keys map[string]int32, matters func(key int32, value int64) bool) (steps []string) {
	c := newCursor(value)
	for s, more := c.next(); more; s, more = c.next() {
		steps = append(steps, "")
		key, known := keys[s.key]
		if !known {
			continue
		}
		if s.does == reads && s.value != nothing {
			var kept []string
			inner, isList := strings.CutPrefix(s.value, "[")
			elements(strings.TrimSuffix(inner, "]"), func(value int64) {
				if matters(key, value) {
					kept = append(kept, fmt.Sprint(value))
				}
			})
			switch {
			case isList:
				s.value = "[" + strings.Join(kept, ",") + "]"
			case kept == nil:
				continue
			}
		}
		steps[len(steps)-1] = "[" + s.does + "," + s.key + "," + s.value + "]"
	}
	return steps
}

// valueOf is the transaction of the steps that are not empty.
func valueOf(steps []string) history.Value {
	steps = slices.DeleteFunc(steps, func(s string) bool { return s == "" })
	return history.JSON(json.RawMessage("[" + strings.Join(steps, ",") + "]"))
}

// A retold transaction is one of a witness, as Porcupine sees it.
type retold struct {
	*history.Operation
	scope scope
	place int      // among the witness's
	after []int    // those of its process that were acknowledged before it
	keys  []string // of all
}

// A situation is which transactions of processes are over, and what each key holds: the
// elements of a list, or a register's value.
type situation struct{ over, contents string }

// retell leaves out what failed.
func retell(operations []history.Operation, s scope) []*retold {
	var all []*retold
	var keys []string
	seen := map[string]bool{}
	last := map[int][]int{}
	for i := range operations {
		o := &operations[i]
		for _, value := range []history.Value{o.Input, o.Output} {
			c := newCursor(value)
			for step, more := c.next(); more; step, more = c.next() {
				if !seen[step.key] {
					seen[step.key] = true
					keys = append(keys, step.key)
				}
			}
		}
		if o.Outcome != history.Fail {
			all = append(all, &retold{Operation: o, scope: s, place: i, after: last[o.Process]})
		}
		if o.Outcome == history.OK {
			last[o.Process] = append(last[o.Process], i)
		}
	}
	for _, r := range all {
		r.keys = keys
	}
	return all
}

// Interval is the transaction's if real time counts; else any order will do.
func (r *retold) Interval() (call, ret time.Duration) {
	if r.scope < realTimes {
		return 0, history.Never
	}
	return r.Invoke, model.Returns(r.Operation)
}

// Apply carries the transaction out by itself.
func (r *retold) Apply(s situation) (situation, bool) {
	if r.scope >= sessions {
		over := strings.Fields(s.over)
		for _, before := range r.after {
			if !slices.Contains(over, fmt.Sprint(before)) {
				return s, false
			}
		}
		over = append(over, fmt.Sprint(r.place))
		slices.Sort(over)
		s.over = strings.Join(over, " ")
	}
	contents := make([][]byte, len(r.keys))
	copy(contents, bytes.Split([]byte(s.contents), []byte(";")))
	told, tells := r.Output, r.Outcome == history.OK && !r.Output.IsNone()
	if !tells {
		told = r.Input
	}
	c := newCursor(told)
	for step, more := c.next(); more; step, more = c.next() {
		held := &contents[slices.Index(r.keys, step.key)]
		switch {
		case step.does == appends:
			*held = extend(*held, step.value)
		case step.does == writes:
			*held = []byte(strings.TrimPrefix(step.value, nothing))
		case tells && strings.Trim(strings.TrimPrefix(step.value, nothing), "[]") != string(*held):
			return s, false
		}
	}
	s.contents = string(bytes.Join(contents, []byte(";")))
	return s, true
}
