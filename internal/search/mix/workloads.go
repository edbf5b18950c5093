package mix

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// workloadNames are the names of the built-in workloads, best first.
var workloadNames = func() []string {
	ranked := slices.SortedStableFunc(slices.Values(workloadtable.All), func(a, b *workloadtable.Workload) int {
		return cmp.Compare(a.Hunt.Rank, b.Hunt.Rank)
	})
	return xslices.Map(ranked, func(w *workloadtable.Workload) string { return w.Name })
}()

// placeOf returns the place of a workload in hunts.
func placeOf(workload string) workloadtable.Hunt { return workloadtable.Of(workload).Hunt }

// servedWorkloads returns the workloads that the target's client implements and the trial's flags allow.
func servedWorkloads(ctx context.Context, c Config) (served []option[string]) {
	for _, workload := range c.Workloads {
		if weight := placeOf(workload.Name()).Weight; weight > 0 && c.canRun(ctx, workload) {
			served = append(served, option[string]{workload.Name(), weight})
		}
	}
	if len(served) == 0 && len(c.Workloads) > 0 && c.Trial.Workload != nil {
		return only(c.Trial.Workload.Name()) // a client may need a cluster to say what it supports
	}
	return served
}

// canRun reports whether the target's client is known to implement a workload, with the settings that all seeds have.
func (c Config) canRun(ctx context.Context, workload harness.Workload) bool {
	target := c.Trial.Target
	if lack, known := harness.Serves(ctx, target, workload); lack != nil || !known {
		return false
	}
	if deletes := max(c.Fixed.Deletes, c.Trial.Deletes); deletes > 0 && !deletesOnRequest(ctx, target, workload) {
		return false
	}
	if failFast := c.Fixed.FailFast || c.Trial.FailFast; failFast && capability.CanFailFast(workload) != nil {
		return false
	}
	return harness.CheckValueSize(ctx, target, workload, max(c.Fixed.ValueSize, c.Trial.ValueSize)) == nil
}

// serves reports whether seeds may run the workload.
func (m *Mix) serves(name string) bool {
	isFixed := name != "" && name == m.fixed.Workload
	return isFixed || slices.Contains(m.Workloads(), name)
}

// Workloads returns the names of the workloads that seeds choose from. There are none if the workload is fixed.
func (m *Mix) Workloads() []string {
	return xslices.Map(m.workloads, func(w option[string]) string { return w.value })
}

func (m *Mix) policy(workload string) policy.Policy { return policy.For(m.target.Claim, workload) }

// possibleWorkloads returns the names of the workloads that seeds may run.
func (m *Mix) possibleWorkloads() []string {
	if len(m.workloads) == 0 {
		return []string{m.fixed.Workload}
	}
	return m.Workloads()
}

// policies returns those of the workloads that seeds may run.
func (m *Mix) policies() []policy.Policy { return xslices.Map(m.possibleWorkloads(), m.policy) }

// needs reports whether one of those policies needs a trial to do something.
func (m *Mix) needs(what guarantee.Needs) bool {
	return slices.ContainsFunc(m.policies(), func(claim policy.Policy) bool { return claim.Needs(what) })
}
