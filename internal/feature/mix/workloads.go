package mix

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
	"github.com/rashomon-io/rashomon/workloads"
)

// workloadNames are the names of the built-in workloads that seeds choose from, best first.
var workloadNames = xslices.Map(workloadWeights, func(w option[string]) string { return w.value })

// workloadWeights favor the workloads whose checkers detect the most.
var workloadWeights = []option[string]{
	{"register", 36}, {"set", 18}, {"atomic-commit", 40}, {"list-append", 22},
	{"log", 4}, {"queue", 3}, {"counter", 3}, {"lock", 2}, {"unique-ids", 2}, {"bank", 2},
	{"rw-register", 1}, {"txn-bank", 1}, {"write-skew", 1}, {"long-fork", 1}, {"monotonic", 1}, {"txn-lock", 1},
	{"kv", 20}, {"watch", 24}, {"lease", 6},
}

const customWorkloadWeight = 20

// servedWorkloads returns the workloads that the target's client implements and the trial's flags allow.
func servedWorkloads(ctx context.Context, c Config) (served []option[string]) {
	failFast, valueSize := c.Fixed.FailFast || c.Trial.FailFast, max(c.Fixed.ValueSize, c.Trial.ValueSize)
	for _, workload := range c.Workloads {
		name, weight := workload.Name(), customWorkloadWeight
		if i := slices.Index(workloadNames, name); i >= 0 {
			weight = workloadWeights[i].weight
		} else if _, err := workloads.ByName(name); err == nil {
			continue
		}
		if lack, known := harness.Serves(ctx, c.Trial.Target, workload); lack != nil || !known ||
			max(c.Fixed.Deletes, c.Trial.Deletes) > 0 && !deletesOnRequest(ctx, c.Trial.Target, workload) ||
			failFast && harness.CanFailFast(workload) != nil ||
			harness.CheckValueSize(ctx, c.Trial.Target, workload, valueSize) != nil {
			continue
		}
		served = append(served, option[string]{name, weight})
	}
	if len(served) == 0 && len(c.Workloads) > 0 && c.Trial.Workload != nil {
		return []option[string]{{c.Trial.Workload.Name(), 1}} // a client may need a cluster to say what it supports
	}
	return served
}

// serves reports whether seeds may run the workload.
func (m *Mix) serves(name string) bool {
	return name != "" && m.fixed.Workload == name || slices.ContainsFunc(m.workloads, func(w option[string]) bool { return w.value == name })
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
