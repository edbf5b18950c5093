package weaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sessions"
	"github.com/rashomon-io/rashomon/checker/internal/models/versions"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// staleByVersion checks what the versions of one key add to linearizable writes or a staleness
// bound. Values alone permit either order of concurrent writes, but versions name one.
func (j *judge) staleByVersion(ctx context.Context, f *Finding, g guarantee.Guarantee, k *key) {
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
	found, err := versions.Refute(ctx, court.NewMemory(j.Budget.MemoryBytes), k.name, operations)
	var witness []int32
	for _, o := range found {
		if at, ok := index[o]; ok {
			witness = append(witness, at)
		}
	}
	if witness == nil && g.Name != history.LinearizableWrites {
		witness = k.outdated(g)
		if witness == nil {
			var searchErr error
			witness, searchErr = k.searchVersions(ctx, g, j.Budget.MemoryBytes)
			err = cmp.Or(err, searchErr)
		}
	}
	switch {
	case witness != nil:
		slices.Sort(witness)
		f.refute(j.violation(g, k.name, witness, "the versions of these operations contradict the guarantee: "+j.told(func(int32) string { return k.name }, witness)))
	case err != nil:
		f.doubt(fmt.Sprintf("key %q: %v; raise the budget, or spread the operations over more keys", k.name, err))
	}
}

// outdated returns an operation whose version is too old for the staleness bound, one that had
// reported a newer version, and some with versions in between. It returns nil if there is none.
func (k *key) outdated(g guarantee.Guarantee) []int32 {
	var byCall []int32
	for s, version := range k.versions {
		if version != sessions.NoVersion {
			byCall = append(byCall, int32(s))
		}
	}
	byReturn := slices.Clone(byCall)
	call := func(s int32) int64 { return k.callOf(s, g) }
	slices.SortStableFunc(byCall, func(a, b int32) int { return cmp.Compare(call(a), call(b)) })
	slices.SortStableFunc(byReturn, func(a, b int32) int { return cmp.Compare(k.steps[a].Ret, k.steps[b].Ret) })
	compare := func(a, b int32) int { return cmp.Compare(k.versions[a], k.versions[b]) }
	distinct := slices.CompactFunc(slices.SortedStableFunc(slices.Values(byCall), compare), func(a, b int32) bool { return compare(a, b) == 0 })
	newest := int32(-1) // of those that had returned
	for _, s := range byCall {
		for ; k.steps[byReturn[0]].Ret < call(s); byReturn = byReturn[1:] {
			if newest < 0 || compare(byReturn[0], newest) > 0 {
				newest = byReturn[0]
			}
		}
		if newest < 0 {
			continue
		}
		own, _ := slices.BinarySearchFunc(distinct, s, compare)
		known, _ := slices.BinarySearchFunc(distinct, newest, compare)
		if k.steps[s].Writes() && known >= own {
			return []int32{k.of[s], k.of[newest]}
		}
		if known-own > g.Versions {
			return append([]int32{k.of[s], k.of[newest]}, xslices.Pick(k.of, distinct[own+1:own+1+g.Versions])...)
		}
	}
	return nil
}
