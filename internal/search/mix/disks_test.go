package mix

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestUnmodifiedServersGetDiskErrors(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	c := raftConfig()
	c.Trial.Target.Program = func(cluster.Place) cluster.Program {
		return cluster.Program{Main: func(cluster.Place) error { return nil }}
	}
	trials := drawAll(t, c, 1000, 1, nil)
	wantPossible(t, c, trials)
	wantDrawn(t, trials, []string{"eio:one:sync-errors", "eio:n1,n2,n3:sync-errors", "enospc:one", "enospc:n1,n2,n3,n4,n5", "powerloss:all", ":posix"}, nil)
}

func TestSeedsHaveOnlyFaultsThatTheDataMustSurvive(t *testing.T) {
	for survives, want := range map[history.Survival]struct{ present, absent []string }{
		"":                              {present: []string{"kill", "powerloss", ":posix"}},
		history.SurvivesPowerLossOnExt4: {present: []string{"kill", "powerloss"}, absent: []string{":posix"}},
		history.SurvivesKill:            {present: []string{"kill"}, absent: []string{"powerloss", "eio"}},
		history.SurvivesNothing:         {present: []string{"partition", "pause"}, absent: []string{"kill", "powerloss", "stop", "eio", "enospc", "--age"}},
	} {
		for _, faults := range []string{"", "all"} {
			t.Run(string(survives)+" "+faults, func(t *testing.T) {
				c := packageConfig()
				c.Trial.Target.Claim.Survives = survives
				c.Fixed.Nemesis = faults
				wantDrawn(t, drawAll(t, c, deckSize, 1, nil), want.present, want.absent)
			})
		}
	}
}

func TestNamedFaultsAreDrawnWhateverTheDataSurvives(t *testing.T) {
	c := packageConfig()
	c.Trial.Target.Claim.Survives = history.SurvivesNothing
	c.Fixed.Nemesis = "partition,kill"
	wantDrawn(t, drawAll(t, c, deckSize, 1, nil), []string{"kill"}, nil)
}
