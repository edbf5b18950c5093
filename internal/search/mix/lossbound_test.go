package mix

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestSomeSeedsTestTheBoundOnLoss(t *testing.T) {
	for _, test := range []struct {
		fixed spec.Trial
		want  string // the nemesis of those seeds
	}{
		{spec.Trial{}, "partition:leader,kill:leader"},
		{spec.Trial{Nemesis: "kill,pause"}, "kill:leader"},
		{spec.Trial{Nemesis: "partition:leader-minority"}, "partition:leader-minority"},
		{spec.Trial{Interval: time.Second}, ""},
	} {
		c := raftConfig()
		c.Fixed = test.fixed
		c.Trial.Target.Claim.Guarantees = []string{"loses at most 3s"}
		var got string
		for _, trial := range xslices.Filter(drawAll(t, c, 3, 1, nil), func(t spec.Trial) bool { return t.Duration == 0 }) {
			got = trial.Nemesis
		}
		if got != test.want {
			t.Errorf("%v: got %q, want %q", test.fixed.Flags(), got, test.want)
		}
	}
}
