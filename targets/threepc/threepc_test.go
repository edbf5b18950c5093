package threepc

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/targets/internal/commitment"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestOperations(t *testing.T) { synctest.Test(t, testOperations) }

func testOperations(t *testing.T) {
	nodetest.StartIn(t, sim.World(), Target(Options{}), 3).Conforms(Target(Options{}))
}

// vote has n2 and n3 vote yes for the first transaction of a batch, which n1 coordinates and has told only
// n2 that both did. Then something happens, before anybody's patience is over.
func vote(t *testing.T, options Options, then func(*nodetest.Cluster)) (c *nodetest.Cluster, batch string) {
	t.Helper()
	c = nodetest.StartIn(t, sim.World(), Target(options), 3)
	batch = "x"
	for _, node := range []cluster.Node{"n3", "n2"} {
		c.Tell(node, "work "+batch+"/1 add "+batch+" 1")
		c.Tell(node, "can-commit "+batch+"/1 n1 n2,n3")
	}
	c.Tell("n2", "pre-commit "+batch+"/1")
	then(c)
	return c, batch
}

func kill(t *testing.T, c *nodetest.Cluster, nodes ...cluster.Node) {
	t.Helper()
	for _, node := range nodes {
		if err := c.Kill(t.Context(), node); err != nil {
			t.Fatal(err)
		}
	}
}

// The coordinator dies when it has told only n2 that all votes are yes. With the
// termination protocol n3 learns that from n2, unless it is cut off; in the textbooks' short
// form it does not ask, and aborts.
func TestACoordinatorDies(t *testing.T) {
	for name, test := range map[string]struct {
		options Options
		cutOff  bool
		decides string // n3, while n2 commits
	}{
		"with termination":         {Options{}, false, "committed"},
		"termination, a partition": {Options{}, true, "aborted"},
		"without termination":      {Options{withoutTermination: true}, false, "aborted"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, batch := vote(t, test.options, func(c *nodetest.Cluster) {
					if test.cutOff {
						c.Isolate("n3")
					}
					kill(t, c, "n1")
				})
				c.Decides("n2", batch, "committed")
				c.Decides("n3", batch, test.decides)
				result := c.JudgeCommit(Target(test.options), batch, 2, 3)
				if agree := test.decides == "committed"; (result.Verdict == checker.Valid) != agree {
					t.Errorf("%s: %v", result.Verdict, result.Violations)
				}
			})
		})
	}
}

// All die at that moment. n3 is back first, and does not decide without n2, since that may
// know more, and the coordinator may have told its client.
func TestAllDie(t *testing.T) { synctest.Test(t, testAllDie) }

func testAllDie(t *testing.T) {
	c, batch := vote(t, Options{}, func(c *nodetest.Cluster) { kill(t, c, c.Nodes()...) })
	c.Restart("n1")
	c.Restart("n3")
	for began := time.Now(); time.Since(began) < 3*patience/2; time.Sleep(patience / 20) {
		if reply := c.Tell("n3", "work "+batch+"/2 add "+batch+" 1"); !strings.HasPrefix(reply, "refused") {
			t.Fatalf("the account is free: %s", reply)
		}
	}
	c.Restart("n2")
	c.Decides("n2", batch, "committed")
	c.Decides("n3", batch, "committed")
}

// The rules of the termination protocol, as n2 applies them.
func TestTerminate(t *testing.T) {
	const none = commitment.Unknown
	type states = []commitment.State
	for name, test := range map[string]struct {
		states   states // of n1, n2 and n3; or of n2 and n3
		decision commitment.State
		leads    bool
	}{
		"all uncertain":               {states{none, commitment.Prepared, commitment.Prepared}, commitment.Aborted, true},
		"one knows of the pre-commit": {states{none, commitment.Prepared, commitment.PreCommitted}, commitment.Committed, true},
		"another leads":               {states{commitment.Prepared, commitment.PreCommitted, none}, none, false},
		"one has committed":           {states{commitment.Prepared, commitment.Prepared, commitment.Committed}, commitment.Committed, false},
		"one has aborted":             {states{commitment.Aborted, commitment.PreCommitted, none}, commitment.Aborted, false},
		// What n1 knows may be outdated: others may have aborted while it was down.
		"one has returned":       {states{returned + commitment.PreCommitted, commitment.Prepared, none}, commitment.Aborted, true},
		"it has itself returned": {states{commitment.Prepared, returned + commitment.Prepared, none}, none, false},
		// Who is not back may know that they have committed.
		"not all are back": {states{none, returned + commitment.Prepared, returned + commitment.Prepared}, none, false},
		"all are back":     {states{returned + commitment.Prepared, returned + commitment.PreCommitted}, commitment.Committed, true},
	} {
		participants := []cluster.Node{"n1", "n2", "n3"}[3-len(test.states):]
		reported := map[cluster.Node]commitment.State{}
		for i, participant := range participants {
			reported[participant] = test.states[i]
		}
		if decision, leads := terminate("n2", participants, reported); decision != test.decision || leads != test.leads {
			t.Errorf("%s: %s, leads: %t", name, decision, leads)
		}
	}
}

func TestParseOptions(t *testing.T) {
	for _, text := range append([]string{""}, Choices...) {
		if options, err := ParseOptions(text); err != nil || options.String() != text {
			t.Errorf("%q: %v %v", text, options, err)
		}
	}
}
