package keyvalues

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// A cell is the state of one key. Its revision is 0 if that is unknown.
type cell struct {
	present         bool
	value, revision int64
}

// A state returns the cell of a key.
type state func(key string) cell

// A need is a change of one key that might explain a result.
type need struct {
	key         string
	put, delete bool
	value       *int64 // if not nil, the value to put
}

// A mismatch is a result that a state does not explain. Every state that does has met one of the needs.
type mismatch struct {
	text  string   // what the operation said
	keys  []string // whose state contradicts it
	needs []need
}

func keyMismatch(n need, format string, arguments ...any) *mismatch {
	return &mismatch{fmt.Sprintf(format, arguments...), []string{n.key}, []need{n}}
}

// holds evaluates a condition. It is not certain if it asks for a revision that may be the cell's unknown one.
func (s *store) holds(c kv.Condition, held cell) (holds, certain bool) {
	switch {
	case c.Test == kv.IsAbsent || !held.present:
		return c.Test == kv.IsAbsent && !held.present, true
	case c.Test == kv.HasValue:
		return held.value == c.Operand, true
	case held.revision != 0:
		return held.revision == c.Operand, true
	}
	_, taken := s.findChange(c.Key, c.Operand)
	return false, taken
}

// checkConditions compares the conditions with the branch that was taken.
func (s *store) checkConditions(conditions []kv.Condition, succeeded bool, at state) *mismatch {
	for _, c := range conditions {
		holds, certain := s.holds(c, at(c.Key))
		switch {
		case !succeeded && !holds:
			return nil
		case succeeded && !holds && certain:
			n := need{key: c.Key, put: c.Test != kv.IsAbsent, delete: c.Test == kv.IsAbsent}
			if c.Test == kv.HasValue {
				n.value = &c.Operand
			} else if _, taken := s.findChange(c.Key, c.Operand); taken && c.Test == kv.HasRevision {
				n.put = false
			}
			return keyMismatch(n, "found its condition %s true", kvop.ConditionText(c))
		}
	}
	if succeeded {
		return nil
	}
	m := &mismatch{text: "found its conditions false"}
	for _, c := range conditions {
		m.keys, m.needs = append(m.keys, c.Key), append(m.needs, need{key: c.Key, put: true, delete: c.Test != kv.IsAbsent})
	}
	return m
}

// check compares a branch of an op with the state before it. It skips reads at past revisions.
func (s *store) check(o *op, succeeded bool, before state) *mismatch {
	if m := s.checkConditions(o.If, succeeded, before); m != nil || o.results == nil {
		return m
	}
	steps := o.branch(succeeded)
	for i, step := range steps {
		own := func(key string) int {
			return slices.IndexFunc(steps[:i], func(earlier kv.Step) bool { return earlier.Key == key && !kvop.IsRead(earlier) })
		}
		at := func(key string) cell {
			if j := own(key); j >= 0 {
				return cell{steps[j].Kind == kv.Put, steps[j].Value, o.revision}
			}
			return before(key)
		}
		var m *mismatch
		switch count := o.results[i].Count; {
		case kvop.IsRead(step) && step.Revision == 0:
			m = s.checkRead(step.Query, o.results[i], at)
		case step.Kind == kv.Delete && count != kv.Uncounted && count != at(step.Key).count():
			m = keyMismatch(need{key: step.Key, put: count == 1, delete: count == 0}, "said that its delete of %s removed %d", step.Key, count)
		}
		if m != nil {
			m.needs = slices.DeleteFunc(m.needs, func(n need) bool { return own(n.key) >= 0 })
			return m
		}
	}
	return nil
}

func (c cell) count() int {
	if c.present {
		return 1
	}
	return 0
}

// covers reports whether a read's result says what the key holds.
func covers(q kv.Query, r kv.Result, key string) bool {
	n := len(r.Entries)
	return kvop.Matches(q, key) && !q.CountOnly && (q.Limit == 0 || n < q.Limit || key <= r.Entries[n-1].Key)
}

// misfit says why no state, however stale, gives a read that result. The name is empty if one may.
func (s *store) misfit(step kv.Step, r kv.Result) (name anomaly.Name, text string) {
	for i, e := range r.Entries {
		switch {
		case !kvop.Matches(step.Query, e.Key):
			return anomaly.PhantomRead, fmt.Sprintf("returned %s without being asked for that key", kvop.EntryText(e))
		case i > 0 && e.Key == r.Entries[i-1].Key:
			return anomaly.WrongResult, fmt.Sprintf("returned %s twice", e.Key)
		case step.Limit > 0 && i >= step.Limit:
			return anomaly.WrongResult, fmt.Sprintf("returned %s beyond its limit", kvop.EntryText(e))
		}
	}
	most := len(r.Entries)
	if step.CountOnly || step.Limit > 0 && most == step.Limit {
		most = len(s.matching(step.Query))
	}
	// Without a snapshot, the count and the entries of a range may come from different states.
	oneState := !step.Prefix || !s.claim.Allows(anomaly.InconsistentSnapshot)
	if oneState && r.Count != kv.Uncounted && (r.Count < len(r.Entries) || r.Count > most) {
		return anomaly.WrongResult, fmt.Sprintf("counted %d keys, but must have found at least %d and at most %d", r.Count, len(r.Entries), most)
	}
	return "", ""
}

func (s *store) checkRead(q kv.Query, r kv.Result, at state) *mismatch {
	for _, e := range r.Entries {
		if held := at(e.Key); !held.present || held.value != e.Value {
			return keyMismatch(need{key: e.Key, put: true, value: &e.Value}, "returned %s", kvop.EntryText(e))
		}
	}
	keys, count, rest := s.matching(q), 0, r.Entries
	for _, key := range keys {
		switch {
		case len(rest) > 0 && rest[0].Key == key:
			rest = rest[1:]
		case !at(key).present:
			continue
		case covers(q, r, key):
			return keyMismatch(need{key: key, delete: true}, "did not return %s", key)
		}
		count++
	}
	if r.Count == kv.Uncounted || r.Count == count {
		return nil
	}
	m := &mismatch{text: fmt.Sprintf("counted %d keys, not %d", r.Count, count), keys: keys}
	for _, key := range keys {
		if at(key).present == (r.Count < count) {
			m.needs = append(m.needs, need{key: key, put: r.Count > count, delete: r.Count < count})
		}
	}
	return m
}
