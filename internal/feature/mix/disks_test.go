package mix

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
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
	wantDrawn(t, trials, []string{"eio:one:sync-errors", "eio:n1,n2,n3:sync-errors", "enospc:one", "enospc:n1,n2,n3,n4,n5", "powerloss:all"}, []string{"posix"})
}

func TestPOSIX(t *testing.T) {
	for _, claimed := range []bool{false, true} {
		c := packageConfig()
		c.TriesPOSIX, c.Trial.Target.Claim.POSIX = !claimed, claimed
		m, failed, strict := New(t.Context(), c), runWithResult(t, `{"as_claimed": "not as claimed"}`), 0
		for index := range uint64(200) {
			trial, _ := m.Draw(t.Context(), index, 1+index)
			isStrict := strings.Contains(trial.Nemesis, ":posix")
			other, retried := m.OnExt4(index, trial)
			if retried != (isStrict && !claimed) || retried && other.Nemesis != strings.ReplaceAll(trial.Nemesis, ":posix", "") {
				t.Fatalf("claimed: %t: %s is tried again as %s: %t", claimed, trial.Nemesis, other.Nemesis, retried)
			}
			m.Learn(index, failed)
			if isStrict && index >= 100 {
				strict++
			}
		}
		if (strict > 0) != claimed {
			t.Errorf("claimed: %t: after failures, %d seeds still have the POSIX rule", claimed, strict)
		}
	}
}
