package transactions

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// explain records a finding for a level that has no order, and returns its name. The finding has
// a minimal set of transactions and keys if the time suffices, and is named after the weakest
// level that they refute.
func (h *observation) explain(ctx context.Context, t target, culprit int32) anomaly.Name {
	shrinking, cancel := court.Share(ctx, 2)
	defer cancel()
	f := finding{closed: true}
	refutes := func(told, keys []int32) bool {
		return refuted(shrinking, h.witness(finding{told: told, keys: keys, closed: true}), t)
	}
	for radius := int32(16); ; radius *= 4 {
		if shrinking.Err() != nil {
			return inScope(anomaly.G2Item, t.scope) // without a finding, it stays unconfirmed
		}
		f.told, f.keys = h.around(culprit, radius)
		if int(radius) >= len(h.operations) || refutes(f.told, f.keys) {
			break
		}
	}
	shrink := func(all *[]int32, suffices func([]int32) bool) {
		model.LeavePieces(shrinking, len(*all), func(from, to int) int {
			if fewer := slices.Delete(slices.Clone(*all), from, to); suffices(fewer) {
				*all = fewer
			}
			return len(*all)
		})
	}
	shrink(&f.told, func(told []int32) bool { return refutes(told, f.keys) })
	shrink(&f.keys, func(keys []int32) bool { return refutes(f.told, keys) })
	if len(f.told) > longest {
		return inScope(anomaly.G2Item, t.scope)
	}
	witness := h.witness(f)
	for _, weaker := range slices.Backward(targets) {
		if weaker.scope <= t.scope && (weaker.snapshots || !t.snapshots) && weaker != t && refuted(ctx, witness, weaker) {
			t = weaker
			break
		}
	}
	f.name, f.scope = inScope(classOf(ctx, witness, t), t.scope), t.scope
	f.text = func(n *narrator) string {
		return fmt.Sprintf("no ordering explains what %s read and wrote%s", n.all(f.told), t.condition())
	}
	h.find(f)
	return f.name
}

// condition describes the orderings that a level allows.
func (t target) condition() string {
	text := [scopes]string{"", " and keeps the order of each process", " and keeps real-time order"}[t.scope]
	if t.snapshots {
		text += ", even under snapshot isolation"
	}
	return text
}

// all names each of the transactions.
func (n *narrator) all(transactions []int32) string {
	names := xslices.Map(transactions, n.who)
	return plural.And(names)
}

// around returns the committed transactions invoked near one, with those that they read from
// and those that read from them, and the keys of all these.
func (h *observation) around(center, radius int32) (transactions, keys []int32) {
	a, members, used := h.accesses(), map[int32]bool{}, map[int32]bool{}
	for t := max(center-radius, 0); t <= center+radius && int(t) < len(h.operations); t++ {
		if !h.committed[t] {
			continue
		}
		members[t] = true
		for _, r := range a.reads.Of(t) {
			if r.write != none {
				members[h.writes[r.write].transaction] = true
			}
		}
		for _, w := range a.installs.Of(t) {
			for _, reader := range a.readers.Of(w.write) {
				members[reader] = true
			}
		}
	}
	for t := range members {
		for _, w := range a.installs.Of(t) {
			used[w.key] = true
		}
	}
	return slices.Sorted(maps.Keys(members)), slices.Sorted(maps.Keys(used))
}

// refuted reports whether one turn of the search shows that a witness does not have a level.
func refuted(ctx context.Context, witness []history.Operation, t target) bool {
	h, err := observe(model.Pointers(witness))
	if err != nil {
		return false
	}
	g := h.dependencies()
	for name := range h.refuted {
		if policy.Refutes(name, t.level()) {
			return true
		}
	}
	s := h.solver(g, t)
	return s.run(ctx, s.turn()) == impossible
}

// classOf names the violation in a witness that does not have a level. Every order of its writes
// has a forbidden cycle, not always of the same class; the order of acknowledgement decides.
func classOf(ctx context.Context, witness []history.Operation, t target) anomaly.Name {
	if !t.snapshots {
		return anomaly.G2Item
	}
	h, err := observe(model.Pointers(witness))
	if err != nil {
		return anomaly.GNonadjacent
	}
	g := h.complete().dependencies()
	component, _ := g.components(before)
	f := &finder{graph: g.core(component), writes: h.writes, most: fewLooks}
	atMostOne := class{accept: 1, relation: relation{on(1, 1), on(1, no)}} // anti-dependency
	if cycle, _ := f.shortest(ctx, atMostOne, t.scope); cycle != nil {
		return anomaly.GSingle
	}
	return anomaly.GNonadjacent
}

// mostUnnamed bounds the transactions of a witness that unnamed tests one by one.
const mostUnnamed = 64

// unnamed returns the transactions that a finding's explanation does not name although its proof
// needs them, such as the reader that revealed the order of two appends.
func (h *observation) unnamed(f finding, named map[int32]bool) (needed []int32) {
	members := h.members(f)
	others := slices.DeleteFunc(slices.Clone(members), func(t int32) bool { return named[t] })
	if len(others) == 0 || len(members) > mostUnnamed {
		return others
	}
	t := target{snapshots: policy.Refutes(f.name, ofSnapshots[f.scope]), scope: f.scope}
	f.closed = true
	for _, other := range others {
		f.told = slices.DeleteFunc(slices.Clone(members), func(t int32) bool { return t == other })
		if refuted(context.Background(), h.witness(f), t) {
			members = f.told
		} else {
			needed = append(needed, other)
		}
	}
	return needed
}
