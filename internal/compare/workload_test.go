package compare_test

import (
	"context"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
	"github.com/rashomon-io/rashomon/internal/compare"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/workloads"
)

// A partialClient serves the workloads in a list.
type partialClient struct {
	workloads.AnyClient
	served string
}

func (c partialClient) Serves(workload string) error {
	if !strings.Contains("+"+c.served+"+", "+"+workload+"+") {
		return context.Canceled
	}
	return nil
}

func (partialClient) Close() error { return nil }

// partialTargets are named after their workloads, such as "set+queue".
var partialTargets = spec.Catalog{Target: func(name string) (harness.Target, error) {
	return harness.Target{Name: name, Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
		return partialClient{served: name}, nil
	}}, nil
}}

func TestEveryEntryPointChoosesASupportedWorkload(t *testing.T) {
	ctx := t.Context()
	for target, want := range map[string]string{"kv": "kv", "queue+set": "set", "set+register": "register"} {
		if trial, err := partialTargets.Resolve(ctx, spec.Trial{Target: target}); err != nil || trial.Workload.Name() != want {
			t.Errorf("run %s: got %v, %v; want %s", target, trial.Workload, err, want)
		}
		if _, trial, err := mix.Resolve(ctx, spec.Trial{Target: target}, partialTargets); err != nil || trial.Workload.Name() != want {
			t.Errorf("hunt %s: got %v, %v; want %s", target, trial.Workload, err, want)
		}
		campaign, err := runner.New(ctx, partialTargets, runner.Options{Targets: []string{target}})
		if err != nil || campaign.Cells()[0].Workload != want {
			t.Errorf("campaign %s: got %+v, %v; want %s", target, campaign, err, want)
		}
	}
	if _, err := partialTargets.Resolve(ctx, spec.Trial{Target: "kv", Workload: "register"}); err == nil {
		t.Error("a workload that was asked for was replaced")
	}
	systems, err := compare.Specs(ctx, partialTargets, spec.Trial{}, nil, "register+set+queue", "queue+kv")
	if err != nil {
		t.Fatal(err)
	}
	if trial, err := systems[0].Trial(1); err != nil || trial.Workload.Name() != "queue" {
		t.Errorf("compare: got %v, %v; want queue", trial.Workload, err)
	}
	if _, err := compare.Specs(ctx, partialTargets, spec.Trial{}, nil, "set", "kv"); err == nil || !strings.Contains(err.Error(), "no workload in common") {
		t.Errorf("compare: got %v for targets that share no workload", err)
	}
}
