package transactions

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

func TestRefutes(t *testing.T) {
	for _, test := range []struct {
		name  anomaly.Name
		level string
		want  bool
	}{
		{anomaly.G1a, history.ReadUncommitted, false},
		{anomaly.G1a, history.ReadCommitted, true},
		{anomaly.GNonadjacent, history.Causal, false},
		{anomaly.GNonadjacent, history.SnapshotIsolation, true},
		{anomaly.G2Item, history.StrongSnapshot, false},
		{anomaly.G2Item, history.Serializable, true},
		{anomaly.GSingle.InRealTime(), history.StrongSessionSerializable, false},
		{anomaly.GSingle.InRealTime(), history.StrictSerializable, true},
	} {
		if got := policy.Refutes(test.name, test.level); got != test.want {
			t.Errorf("%s refutes %s: %t", test.name, test.level, got)
		}
	}
}
