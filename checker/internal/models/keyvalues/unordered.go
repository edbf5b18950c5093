package keyvalues

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/anymodel"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// checkUnordered checks a history without an order of revisions. The check of single keys explains the common
// anomalies best. If it finds none, a search decides.
func (s *store) checkUnordered(ctx context.Context, budget court.Budget) error {
	byKey := s.projections()
	share, cancel := court.Share(ctx, 2)
	registerErr := s.checkRegisters(share, budget, byKey)
	cancel()
	withReads := !s.claim.Allows(anomaly.StaleRead)
	readsConflict := s.counts[anomaly.StaleRead]+s.counts[anomaly.DirtyRead] > 0
	if s.updatesConflict() || withReads && readsConflict { // the search would fail for the same reason
		return cmp.Or(s.checkSnapshots(ctx, budget), s.hiddenDisorder(), registerErr)
	}
	var groups [][]*op
	if s.claim.Allows(anomaly.InconsistentSnapshot) {
		for _, key := range slices.Sorted(maps.Keys(byKey)) {
			groups = append(groups, byKey[key])
		}
	} else {
		groups = s.connected()
	}
	problems := xslices.Map(groups, func(ops []*op) anymodel.Problem { return s.problem(ops, withReads) })
	var err error
	for i, answer := range anymodel.Judge(ctx, problems, anymodel.All, anymodel.Budget{Budget: budget, Witness: witnessTime}) {
		if answer.Verdict == search.Invalid {
			s.reportDisorder(problems[i], answer)
		}
		err = cmp.Or(err, answer.Err)
	}
	if !withReads { // only the first check has seen the reads
		err = cmp.Or(err, registerErr)
	}
	if !withReads || s.updatesConflict() {
		err = cmp.Or(err, s.checkSnapshots(ctx, budget))
	}
	return err
}

// keysOf returns the keys that an op may read or write.
func (s *store) keysOf(o *op) (keys []string) {
	for _, c := range o.If {
		keys = append(keys, c.Key)
	}
	for _, step := range slices.Concat(o.Then, o.Else) {
		if step.Prefix {
			keys = append(keys, s.matching(step.Query)...)
		} else {
			keys = append(keys, step.Key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// connected divides the ops into groups that have no key in common.
func (s *store) connected() (groups [][]*op) {
	parent := map[string]string{}
	root := func(key string) string {
		for parent[key] != "" {
			key = parent[key][1:]
		}
		return key
	}
	firsts := make([]string, len(s.ops))
	for i, o := range s.ops {
		for j, key := range s.keysOf(o) {
			if j == 0 {
				firsts[i] = key
			} else if a, b := root(key), root(firsts[i]); a != b {
				parent[a] = "." + b // which is not empty for the empty key
			}
		}
	}
	index := map[string]int{}
	for i, o := range s.ops {
		group := root(firsts[i])
		if _, known := index[group]; !known {
			index[group], groups = len(groups), append(groups, nil)
		}
		groups[index[group]] = append(groups[index[group]], o)
	}
	return groups
}

// isBlind reports whether an op may notice that a key exists without showing its value.
func isBlind(o *op) bool {
	for i, result := range o.results {
		if step := o.branch(o.succeeded)[i]; result.Count > len(result.Entries) && (kvop.IsRead(step) || step.Kind == kv.Delete) {
			return true
		}
	}
	return len(o.If) > 0
}

// problem returns the search for an order of the ops. A state has the cell of each of their keys.
func (s *store) problem(ops []*op, withReads bool) anymodel.Problem {
	index, blind := map[string]int{}, slices.ContainsFunc(ops, isBlind)
	p := anymodel.Problem{
		ReadOnly: func(input, _ any) bool { return input.(*op).onlyReads() },
		Never:    func(output any) bool { return !output.(bool) },
		Alike: func(input, _ any) any {
			if o := input.(*op); o.Kind == kv.Delete && !o.decided {
				return o.Then[0].Key
			}
			return input
		},
	}
	for _, o := range ops {
		if !withReads && o.changedNothing() || !o.decided && o.Kind == kv.Put && !blind { // nothing needs a put that nobody has seen
			continue
		}
		for _, key := range s.keysOf(o) {
			if _, known := index[key]; !known {
				index[key] = len(index)
			}
		}
		end := int64(o.Complete)
		if o.Outcome == history.Info {
			end = math.MaxInt64
			if o.decided {
				end = int64(o.revealer.Complete)
			}
		}
		p.Operations = append(p.Operations, porcupine.Operation{ClientId: o.Process, Input: o, Output: o.decided, Call: int64(o.Invoke), Return: end})
	}
	p.Model = porcupine.Model{
		Init:  func() any { return make([]cell, len(index)) },
		Equal: func(a, b any) bool { return slices.Equal(a.([]cell), b.([]cell)) },
		Hash:  func(state any) uint64 { return hash(state.([]cell)) },
		Step:  func(state, input, _ any) (bool, any) { return s.step(state.([]cell), index, input.(*op)) },
	}
	return p
}

func hash(cells []cell) (sum uint64) {
	for _, c := range cells {
		sum = (sum + uint64(c.value) + 1) * 0x9e3779b97f4a7c15
		sum ^= sum >> 32
	}
	return sum
}

func (s *store) step(cells []cell, index map[string]int, o *op) (possible bool, after []cell) {
	at := func(key string) cell {
		if i, known := index[key]; known {
			return cells[i]
		}
		return cell{}
	}
	succeeded := o.succeeded
	if !o.decided {
		succeeded = s.checkConditions(o.If, true, at) == nil
	} else if s.check(o, succeeded, at) != nil {
		return false, cells
	}
	if o.onlyReads() {
		return true, cells
	}
	after = slices.Clone(cells)
	for _, step := range o.branch(succeeded) {
		if step.Kind == kv.Put {
			after[index[step.Key]] = cell{true, step.Value, o.revision}
		} else if step.Kind == kv.Delete {
			after[index[step.Key]] = cell{}
		}
	}
	return true, after
}

func (s *store) reportDisorder(p anymodel.Problem, answer anymodel.Answer) {
	last := p.Operations[answer.Last].Input.(*op)
	name := anomaly.Disorder
	if !s.claim.Allows(anomaly.InconsistentSnapshot) && len(s.keysOf(last)) > 1 && last.onlyReads() {
		name = anomaly.InconsistentSnapshot
		if s.reportTorn(last) {
			return
		}
	}
	switch {
	case name != anomaly.Disorder:
	case last.changedNothing() && !last.succeeded && len(s.keysOf(last)) == 1: // its condition missed an update
		name = s.claim.Either(anomaly.StaleRead, name)
	case s.claim.Allows(anomaly.LostCommit) && !s.claim.Forbids(name): // it ran on one side of a split brain
		name = s.claim.Either(name, anomaly.StaleRead)
	}
	s.reportSearch(name, p, answer)
}

// reportSearch reports the witness of a search that found no order.
func (s *store) reportSearch(name anomaly.Name, p anymodel.Problem, answer anymodel.Answer) {
	last := p.Operations[answer.Last].Input.(*op)
	var parts []part
	for _, o := range answer.Witness[max(len(answer.Witness)-model.MaxWitness, 0):] {
		step := p.Operations[o.Index].Input.(*op)
		parts = append(parts, whole(step.Operation))
		if step.Outcome == history.Info && !o.Open { // only its revealer shows that it had taken effect
			parts = append(parts, step.revealer)
		}
	}
	if s.wants(name) {
		s.report(name, fmt.Sprintf("no order of the %d operations before it explains the result of %s", len(answer.Witness)-1, s.named(last.Operation)), parts...)
		s.violations[len(s.violations)-1].NotShortest = !answer.Shortest
	}
}

// precedes reports whether one update certainly came before another.
func precedes(a, b *op) bool {
	if a.revision != 0 && b.revision != 0 {
		return a.revision < b.revision
	}
	return a.Outcome == history.OK && a.Complete < b.Invoke
}

// reportTorn looks for the plainest reason why a read is no snapshot: it has an update of one key, but lacks an
// earlier or the same update of another.
func (s *store) reportTorn(read *op) bool {
	entries := xslices.FlatMap(read.results, func(result kv.Result) []kv.Entry { return result.Entries })
	for _, old := range entries {
		for _, o := range s.ops {
			if !o.decided || !precedes(s.puts[old.Value].by, o) ||
				!slices.ContainsFunc(o.branch(o.succeeded), func(step kv.Step) bool { return step.Key == old.Key && !kvop.IsRead(step) }) {
				continue
			}
			for _, e := range entries {
				if newer := s.puts[e.Value].by; newer == o || precedes(o, newer) {
					s.report(anomaly.InconsistentSnapshot, fmt.Sprintf("%s returned both %s and %s, but %s had replaced the first when the second was put",
						s.named(read.Operation), kvop.EntryText(old), kvop.EntryText(e), s.named(o.Operation)),
						whole(read.Operation), whole(s.puts[old.Value].by.Operation), whole(o.Operation), whole(newer.Operation))
					return true
				}
			}
		}
	}
	return false
}
