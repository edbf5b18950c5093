package guarantees

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/sessions"
	"github.com/rashomon-io/rashomon/checker/internal/versions"
	"github.com/rashomon-io/rashomon/harness/history"
)

// staleByVersion checks what the versions of one key add to linearizable writes or a staleness
// bound. Values alone permit either order of concurrent writes, but versions name one.
func (j *judge) staleByVersion(ctx context.Context, i int, g history.Guarantee, k *key) {
	_, updates := k.writes()
	var operations []*history.Operation
	index := map[*history.Operation]int32{}
	if k.initial != nil {
		operations = append(operations, k.initial)
	}
	for _, at := range updates {
		o := &j.Run.History.Operations[at]
		operations, index[o] = append(operations, o), at
	}
	found, err := versions.Refute(ctx, court.NewMemory(j.MemoryBytes), k.name, operations)
	var witness []int32
	for _, o := range found {
		if at, ok := index[o]; ok {
			witness = append(witness, at)
		}
	}
	if witness == nil && g.Name != history.LinearizableWrites {
		witness = k.outdated(g)
	}
	switch {
	case witness != nil:
		slices.Sort(witness)
		j.broken(i, k.name, witness, "the versions of these operations contradict the guarantee: "+j.told(func(int32) string { return k.name }, witness))
	case err != nil:
		j.unknown(i, fmt.Sprintf("key %q: %v; raise the budget, or spread the operations over more keys", k.name, err))
	}
}

// outdated returns an operation whose version is too old for the staleness bound, and the
// operations that had reported newer ones. It returns nil if there is none.
func (k *key) outdated(g history.Guarantee) []int32 {
	var byCall []int32
	for s, version := range k.versions {
		if version != sessions.NoVersion {
			byCall = append(byCall, int32(s))
		}
	}
	byReturn := slices.Clone(byCall)
	call := func(s int32) int64 {
		if k.steps[s].Writes() {
			return k.steps[s].Call
		}
		return k.steps[s].Call - int64(g.Time)
	}
	slices.SortStableFunc(byCall, func(a, b int32) int { return cmp.Compare(call(a), call(b)) })
	slices.SortStableFunc(byReturn, func(a, b int32) int { return cmp.Compare(k.steps[a].Ret, k.steps[b].Ret) })
	var newest []int32 // a step for each of the greatest versions so far, in descending order
	for _, s := range byCall {
		for ; k.steps[byReturn[0]].Ret < call(s); byReturn = byReturn[1:] {
			at, known := slices.BinarySearchFunc(newest, byReturn[0], func(a, b int32) int { return cmp.Compare(k.versions[b], k.versions[a]) })
			if !known {
				newest = slices.Insert(newest, at, byReturn[0])
				newest = newest[:min(len(newest), g.Versions+1)]
			}
		}
		switch writes := k.steps[s].Writes(); {
		case writes && len(newest) > 0 && k.versions[newest[0]] >= k.versions[s]:
			return []int32{k.of[s], k.of[newest[0]]}
		case !writes && len(newest) > g.Versions && k.versions[newest[g.Versions]] > k.versions[s]:
			witness := []int32{k.of[s]}
			for _, newer := range newest {
				witness = append(witness, k.of[newer])
			}
			return witness
		}
	}
	return nil
}
