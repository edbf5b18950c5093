package model

import (
	"encoding/json"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Abridge adds an operation to the witness. Shown is the recorded one with some steps or elements
// of its values left out, which Abridge marks. Add operations in the order of their invocations.
func (c *Candidate) Abridge(recorded *history.Operation, shown history.Operation) {
	mark := func(in string, whole, part history.Value) {
		for _, gap := range gapsOf(recorded.Kind, whole, part) {
			gap.Operation, gap.In = len(c.Witness), in
			c.Omissions = append(c.Omissions, gap)
		}
	}
	mark("input", recorded.Input, shown.Input)
	mark("output", recorded.Output, shown.Output)
	c.Witness = append(c.Witness, shown)
}

// WitnessTold makes the operations in Told the witness. Recorded maps those that are abridged
// copies to their originals.
func (c *Candidate) WitnessTold(recorded map[*history.Operation]*history.Operation) {
	told := slices.Clone(c.Told[:min(len(c.Told), MaxWitness)])
	slices.SortStableFunc(told, history.ByInvocation)
	for _, o := range told {
		if whole := recorded[o]; whole != nil {
			c.Abridge(whole, *o)
		} else {
			c.Witness = append(c.Witness, *o)
		}
	}
}

// Abridged returns a copy of an operation with a part of its output, to pass to the next Add. That computes the part only for
// the few violations that it keeps, because an output may be as long as the history.
func (e *Evident) Abridged(o *history.Operation, part func(whole history.Value) history.Value) *history.Operation {
	shown := *o
	if e.recorded == nil {
		e.recorded = map[*history.Operation]*history.Operation{}
	}
	e.recorded[&shown] = o
	e.abridgements = append(e.abridgements, func() { shown.Output = part(o.Output) })
	return &shown
}

func gapsOf(kind history.Kind, whole, part history.Value) []anomaly.Omission {
	if kind == history.Transact {
		return stepGaps(whole, part)
	}
	width := 1
	switch kind {
	case history.ReadLog: // offset and value
		width = 2
	case history.Decisions: // transaction, decision and time
		width = 3
	}
	all, kept := whole.Ints(), part.Ints()
	return gaps(nil, len(all), len(kept), width, func(i, k int) bool {
		return slices.Equal(all[i:min(i+width, len(all))], kept[k:min(k+width, len(kept))])
	})
}

// gaps returns the runs of a list's items that a subsequence lacks. Items are compared in groups of width.
func gaps(path []int, all, kept, width int, same func(i, k int) bool) (found []anomaly.Omission) {
	k, open := 0, false
	for i := 0; i < all; i += width {
		if k < kept && same(i, k) {
			k, open = k+width, false
			continue
		}
		if !open {
			found, open = append(found, anomaly.Omission{At: append(slices.Clone(path), k)}), true
		}
		found[len(found)-1].Count += min(width, all-i)
	}
	return found
}

// stepGaps returns the micro-operations that part lacks, and the elements that its lists lack.
func stepGaps(whole, part history.Value) []anomaly.Omission {
	var all, kept [][3]json.RawMessage
	_, _ = whole.Decode(&all), part.Decode(&kept) // an absent value has no steps
	var inner []anomaly.Omission
	outer := gaps(nil, len(all), len(kept), 1, func(i, k int) bool {
		a, b := all[i], kept[k]
		if !slices.Equal(a[0], b[0]) || !slices.Equal(a[1], b[1]) {
			return false
		}
		var list, shorter []int64
		if json.Unmarshal(a[2], &list) != nil || json.Unmarshal(b[2], &shorter) != nil {
			return slices.Equal(a[2], b[2])
		}
		inner = append(inner, gaps([]int{k, 2}, len(list), len(shorter), 1, func(i, k int) bool { return list[i] == shorter[k] })...)
		return true
	})
	return append(outer, inner...)
}
