package harness_test

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// N1 logs that it has won term 1 of shard a, and n2 logs the test's line.
func TestTwoNodesLogOneTerm(t *testing.T) {
	testtier.Full(t, "simulates trials")
	const (
		term     = `won (\w+)`
		sharded  = `(?P<shard>\w+): won (\w+)`
		violated = anomaly.ElectionSafety
	)
	ownRole := []harness.Role{{Name: "meta", Count: func(int) int { return 1 }}, {Name: "data", Serves: true}}
	for name, test := range map[string]struct {
		pattern, line string
		volatile      bool
		groups        map[cluster.Node]string
		roles         []harness.Role
		anomaly       anomaly.Name
		doubtful      bool
	}{
		"same term":            {pattern: term, line: "a: won 1", anomaly: violated},
		"in hexadecimal":       {pattern: term, line: "a: won 0x1", anomaly: violated},
		"volatile, no restart": {pattern: term, line: "a: won 1", volatile: true, anomaly: violated},
		"next term":            {pattern: term, line: "a: won 2\na: won 2"},
		"a node leads twice":   {pattern: term, line: "a: won 1\na: won 1", doubtful: true},
		"another logger":       {pattern: term, line: "b: won 1"},
		"only the times vary":  {pattern: term, line: "10:42 n2 a: won 1", anomaly: violated},
		"a full timestamp":     {pattern: term, line: "2027-01-04T10:42:07.123+01:00 10.0.0.2:7000 a: won 1 1.5ms", anomaly: violated},
		"a numbered group":     {pattern: term, line: "group1 a: won 1", doubtful: true},
		"another number":       {pattern: term, line: "2 a: won 1", doubtful: true},
		"no term group":        {pattern: `won`, line: "a: won 1"},
		"group is no number":   {pattern: `(won)`, line: "a: won 1"},
		"only a shard group":   {pattern: `won (?P<shard>\w+)`, line: "a: won 1"},
		"same shard":           {pattern: sharded, line: "a: won 1", anomaly: violated},
		"another shard":        {pattern: sharded, line: "b: won 1"},
		"same probed group":    {pattern: term, line: "a: won 1", groups: map[cluster.Node]string{"n1": "x", "n2": "x", "n3": "y"}, anomaly: violated},
		"another probed group": {pattern: term, line: "a: won 1", groups: map[cluster.Node]string{"n1": "x", "n2": "y", "n3": "y"}},
		"another role":         {pattern: term, line: "a: won 1", roles: ownRole},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				recorded, result := run(t, &store{}, func(trial *harness.Trial) {
					trial.Rate = 30
					trial.World = mortalWorld{built: func(c *mortal) {
						c.log("n1", "stderr.log", "a: won 1\n")
						c.log("n2", "stdout.log", test.line+"\n")
					}}
					trial.Target.Roles = test.roles
					trial.Target.Elected = regexp.MustCompile(test.pattern)
					trial.Target.VolatileTerm = test.volatile
					trial.Target.Probe.Read = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.NodeState, error) {
						return harness.NodeState{Term: 2, Group: test.groups[node]}, nil
					}
				})
				stored, err := history.ReadRun(recorded.Dir)
				if err != nil {
					t.Fatal(err)
				}
				for _, result := range []checker.Result{result, checkStored(t, stored)} {
					if !test.doubtful {
						wantOutcome(t, result, test.anomaly, "")
					} else if result.AsClaimed != checker.Undecided || !strings.Contains(result.Why(), "elected leader for term 1") {
						t.Errorf("got %s: %s", result.AsClaimed, result.Why())
					}
				}

				// A run of an earlier release has the same logs, but no such event.
				stored.Events = slices.DeleteFunc(stored.Events, func(e history.Event) bool { return e.Type == leadership.SharedTermEvent })
				wantOutcome(t, checkStored(t, stored), "", "")
			})
		})
	}
}

func checkStored(t *testing.T, run *history.Run) checker.Result {
	t.Helper()
	return checker.Check(t.Context(), run, checker.Register, checker.Options{})
}
