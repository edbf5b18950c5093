package mix

import (
	"context"
	"errors"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/workloads"
)

// These are values of spec.Trial.Deletes.
const (
	usualDeletes = 25
	noDeletes    = -1
)

// deleteShares are percentages of the updates. Some seeds have none, because a delete can hide a lost write.
var deleteShares = []option[int]{{value: usualDeletes, weight: 5}, {value: 10, weight: 3}, {value: 0, weight: 3}}

// deletesOnRequest reports whether the client has any method that deletes in the workload, or needs a cluster to say.
func deletesOnRequest(ctx context.Context, target harness.Target, workload harness.Workload) bool {
	lack, _ := catalog.CanDelete(ctx, target, workload)
	return lack == nil || errors.Is(lack, catalog.ErrInherited)
}

// deletingWorkloads returns the hunt's workloads in which the client can delete or needs a cluster to say, unless the
// user has fixed their mix.
func (m *Mix) deletingWorkloads(ctx context.Context, c Config) (deleting []option[string]) {
	checksByZones := c.Fixed.Engine == checker.Zones || c.Trial.Options.Engine == checker.Zones // which cannot check deletes
	keepsOwnMix := c.KeepTrial && hasOwnMix(c.Trial.Workload)
	if m.fixed.Deletes < 0 || checksByZones || keepsOwnMix {
		return nil
	}
	requested := max(m.fixed.Deletes, c.Trial.Deletes) > 0
	for _, workload := range workloads.All() {
		weight := placeOf(workload.Name()).Deletes
		if weight == 0 || !m.serves(workload.Name()) {
			continue
		}
		lack, _ := catalog.CanDelete(ctx, m.target, workload)
		inherited := errors.Is(lack, catalog.ErrInherited)
		if lack == nil || (inherited && requested) {
			deleting = append(deleting, option[string]{workload.Name(), weight})
		} else if inherited {
			m.ignoresDeletes = true
		}
	}
	return deleting
}

// IgnoresDeletes reports whether the seeds leave out a method that deletes, because the client only inherits it.
func (m *Mix) IgnoresDeletes() bool { return m.ignoresDeletes }

// hasOwnMix reports whether a workload, which may be nil, chooses the shares of its operations.
func hasOwnMix(workload harness.Workload) bool {
	if r, ok := workload.(workloads.Register); ok {
		return r.ReadPercent != 0 || r.CompareAndSetPercent > 0 || r.DeletePercent != 0
	}
	if w, ok := workload.(*workloads.KV); ok {
		return w.Weights != nil
	}
	return workload != nil && workload != workloads.Set{}
}

// deletesIn reports whether seeds may delete in the workload or, if that is empty, in any.
func (m *Mix) deletesIn(workload string) bool {
	return slices.ContainsFunc(m.deleting, func(w option[string]) bool { return workload == "" || w.value == workload })
}

// drawsDeletes reports whether the workload deletes only in the seeds that ask for it.
func (m *Mix) drawsDeletes(workload string) bool {
	return !workloadtable.Of(workload).AlwaysDeletes && m.deletesIn(workload)
}

// drawDeletes chooses the share of deletes. The first seed of each workload has some.
func (m *Mix) drawDeletes(d *draw, p *plan) {
	if p.Deletes != 0 || !m.drawsDeletes(p.Workload) {
		return
	}
	p.Deletes = deal(d, "deletes in "+p.Workload, deleteShares)
	hasElements := workloadtable.Of(p.Workload).Model.Has(history.Remove)
	if p.Deletes == 0 && hasElements && m.policy(p.Workload).Needs(guarantee.Removes) {
		p.Deletes = usualDeletes
	}
}
