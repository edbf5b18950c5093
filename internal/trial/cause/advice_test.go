package cause

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAdviceFollowsFromTheCause(t *testing.T) {
	const facts, wait, declare = "A commit is lost.", "Wait longer.", "Declare it."
	witness := []history.Operation{write("n1", 1000, 1), write("n2", 2000, 2), read("n1", 9000, 1)}
	v := anomaly.Violation{
		Anomaly: anomaly.LostCommit, Key: "k", Witness: witness, Sentence: facts + " " + wait + " " + declare, IfLate: " " + wait, IfCrashed: " " + declare,
	}
	powerLoss, cut := fault("powerloss", 3500, 3600, "n3"), fault("partition", 5000, 5100, "n3")
	for name, c := range map[string]struct {
		clock  time.Duration
		needed []history.Event // according to replays
		want   string
	}{
		"the cause is unknown":             {want: declare + " " + wait},
		"a clock has reversed the writes":  {clock: -time.Hour, want: wait},
		"replays have needed a power loss": {clock: -time.Hour, needed: powerLoss, want: declare},
		"replays have needed a partition":  {needed: cut, want: wait},
	} {
		run := trial(witness, edited(fault("clock", 1500, 2500, "n2"), offBy(c.clock)), powerLoss, cut)
		run.Dir = t.TempDir()
		if c.needed != nil {
			found := Cause{Anomaly: v.Anomaly, Time: v.At(), Events: []Event{{Text: "a fault", Needed: true}}, Faults: []int{c.needed[0].Fault}}
			if err := found.Save(run.Dir); err != nil {
				t.Fatal(err)
			}
		}
		if got := Of(run, v); got.Sentence != facts || got.Advice != c.want {
			t.Errorf("%s: got %q and the advice %q, want %q", name, got.Sentence, got.Advice, c.want)
		}
	}
}

func TestDivergencePointsToSavedData(t *testing.T) {
	witness := []history.Operation{write("n1", 1000, 1), read("n2", 9000)}
	run, v := trial(witness), anomaly.Violation{Anomaly: anomaly.Diverged, Key: "k", Witness: witness}
	run.Dir = t.TempDir()
	if advice := Of(run, v).Advice; advice != "" {
		t.Errorf("without data, the advice is %q", advice)
	}
	if err := os.MkdirAll(filepath.Join(run.Dir, history.DataDir, "n1"), 0o700); err != nil {
		t.Fatal(err)
	}
	if advice := Of(run, v).Advice; advice != "Compare the nodes' files in data/, beside the report." {
		t.Errorf("with data, the advice is %q", advice)
	}
}
