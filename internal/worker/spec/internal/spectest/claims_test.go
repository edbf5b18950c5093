package spectest

import (
	"context"
	"reflect"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/workloads"
)

// servesAll is a client of every workload that is never called.
type servesAll struct{ workloads.AnyClient }

func (servesAll) Serves(string) error { return nil }
func (servesAll) Close() error        { return nil }

func claiming(claim history.Claim) harness.Trial {
	open := func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) { return servesAll{}, nil }
	return harness.Trial{Target: harness.Target{Name: "store", Claim: claim, Open: open}}
}

func TestExceptionsApplyToTheWorkloadsClaim(t *testing.T) {
	base := claiming(history.Claim{
		CAP: "AP", Expect: []string{"stale read"},
		Workloads: map[string]history.WorkloadClaim{"set": {Guarantees: []string{history.Converges}}},
	})
	forbid := []string{"lost commit"}
	for workload, want := range map[string]history.Claim{
		"register": {CAP: "AP", Expect: []string{"stale read"}, Forbid: forbid},
		"set":      {CAP: "AP", Guarantees: []string{history.Converges}, Forbid: forbid},
	} {
		trial, err := spec.Catalog{}.Apply(t.Context(), spec.Trial{Workload: workload, Forbid: forbid}, base)
		if err != nil || !reflect.DeepEqual(trial.Target.Claim, want) {
			t.Errorf("%s: got %+v, %v; want %+v", workload, trial.Target.Claim, err, want)
		}
	}
}

func TestInvalidClaimsOfOtherWorkloadsAreRefused(t *testing.T) {
	for want, byName := range map[string]map[string]history.WorkloadClaim{
		`unknown workload "sets"`:  {"sets": {}},
		`unknown guarantee "fast"`: {"set": {Guarantees: []string{"fast"}}},
	} {
		_, err := spec.Catalog{}.Apply(t.Context(), spec.Trial{Workload: "register"}, claiming(history.Claim{Workloads: byName}))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestEveryWorkloadCanHaveAClaim(t *testing.T) {
	for _, workload := range workloads.All() {
		if err := claims.Validate(history.Claim{Workloads: map[string]history.WorkloadClaim{workload.Name(): {}}}); err != nil {
			t.Error(err)
		}
	}
}
