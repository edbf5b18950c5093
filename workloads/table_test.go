package workloads

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

func TestEveryWorkloadHasARow(t *testing.T) {
	rows := workloadtable.Names(func(*workloadtable.Workload) bool { return true })
	if names := xslices.Map(All(), harness.Workload.Name); !slices.Equal(names, rows) {
		t.Errorf("the workloads are %q, but the table has %q", names, rows)
	}
}

func TestRowsDescribeTheirWorkloads(t *testing.T) {
	ranked := map[int]string{}
	for _, workload := range All() {
		row := workloadtable.Of(workload.Name())
		if row.Does == "" || row.Detects == "" || row.Hunt.Weight <= 0 || row.Hunt.Rank <= 0 {
			t.Errorf("%s lacks a description or a place in hunts: %+v", row.Name, row)
		}
		if other, taken := ranked[row.Hunt.Rank]; taken {
			t.Errorf("%s has the rank of %s", row.Name, other)
		}
		ranked[row.Hunt.Rank] = row.Name

		model := workload.Check(t.Context(), &history.Run{}, checker.Options{}).Model
		if modeltable.Of(model) != row.Model {
			t.Errorf("%s is checked with the model %s, but its row has %s", row.Name, model, row.Model.Name)
		}
		for _, o := range workload.(harness.Sampler).Samples(1) {
			if !row.Model.Has(o.Kind) {
				t.Errorf("%s sends %s, which its model lacks", row.Name, o.Kind)
			}
		}
		if observed := capability.HeartbeatOf(workload) != nil; observed != (row.Heartbeat != workloadtable.NoHeartbeat) {
			t.Errorf("%s has a heartbeat: %t, but its row says otherwise", row.Name, observed)
		}
	}
}

func TestCustomWorkloadsGetTheDefaultRow(t *testing.T) {
	row := workloadtable.Of("mine")
	if row.Name != "mine" || !row.HasClients() || row.Hunt.Weight == 0 || row.Model.ShowsUpdates() {
		t.Errorf("got %+v", row)
	}
	type embedding struct{ Register }
	if capability.HeartbeatOf(embedding{}) != nil {
		t.Error("a workload that embeds a built-in one has its heartbeat")
	}
}
