package workloads_test

import (
	"context"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// The trial has no world, so one that passes these checks fails for that reason.
func TestUncheckableTrialIsRefusedBeforeItStarts(t *testing.T) {
	own := func(step func(input any) bool) harness.Workload {
		return workloads.New(workloads.Own[harness.Client]{
			Name: "own", Plan: harness.PerWorker(func(harness.Worker) harness.Generator { return harness.Each(nil) }),
			Invoke: func(context.Context, harness.Client, history.Operation) (history.Value, error) {
				return history.Value{}, nil
			},
			Model: checker.Compose(checker.Register, checker.ModelOf("own", porcupine.Model{
				Init: func() any { return 0 },
				Step: func(state, input, _ any) (bool, any) { return step(input), state },
			})),
		})
	}
	for _, test := range []struct {
		workload harness.Workload
		engine   checker.Engine
		want     string
	}{
		{own(func(input any) bool { return input.(string) == "" }), "", "use rashomontest.Porcupine"},
		{own(func(input any) bool { return input.(checker.Call).Input.At(0) == 0 }), checker.Porcupine, "no world"},
		{workloads.Set{}, checker.Porcupine, `engine "porcupine" cannot check the set model`},
		{workloads.Counter{}, checker.Porcupine, "no world"},
	} {
		_, _, err := harness.Run(t.Context(), harness.Trial{
			Workload: test.workload, Options: checker.Options{Engine: test.engine},
			Target: harness.Target{
				Program: func(cluster.Place) cluster.Program { return cluster.Program{} },
				Open:    func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) { return nil, nil },
			},
		})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
}
