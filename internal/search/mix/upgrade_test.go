package mix

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestUpgradesAreDrawnIfThereIsAnotherVersion(t *testing.T) {
	c := raftConfig()
	c.Trial.Target.Upgrade = &harness.Upgrade{From: "1", To: "2", Program: c.Trial.Target.Program}
	trials := drawAll(t, c, 100, 1, nil)
	for _, trial := range trials {
		if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil {
			t.Fatalf("%v: %v", trial.Flags(), err)
		}
	}
	wantDrawn(t, trials, []string{"upgrade:every="}, nil)

	c.Fixed.Nemesis = "partition,kill"
	wantDrawn(t, drawAll(t, c, 100, 1, nil), []string{"partition"}, []string{"upgrade"})
}
