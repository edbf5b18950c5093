package twopc

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestOperations(t *testing.T) { synctest.Test(t, testOperations) }

func testOperations(t *testing.T) {
	nodetest.StartIn(t, sim.World(), Target(Options{}), 3).Conforms(Target(Options{}))
}

// vote has n2 and n3 work for the first transaction of a batch, which n1 coordinates, and the voters
// vote yes. But n1 is dead, and will know nothing of it when it is back.
func vote(t *testing.T, options Options, voters ...cluster.Node) (c *nodetest.Cluster, batch string) {
	t.Helper()
	c = nodetest.StartIn(t, sim.World(), Target(options), 3)
	if err := c.Kill(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	batch = "x"
	for _, node := range []cluster.Node{"n3", "n2"} {
		c.Tell(node, "work "+batch+"/1 add "+batch+" 1")
		if !slices.Contains(voters, node) {
			continue
		}
		if reply := c.Tell(node, "prepare "+batch+"/1 n1 n2,n3"); reply != "state prepared" {
			t.Fatalf("%s: %s", node, reply)
		}
	}
	return c, batch
}

// The coordinator dies between the votes. With a standby the participant in doubt learns
// that another had not voted; without, and where all are in doubt, they wait for the
// coordinator.
func TestACoordinatorDies(t *testing.T) {
	for name, test := range map[string]struct {
		options Options
		voters  []cluster.Node
		waits   bool
	}{
		"one has voted":                    {Options{}, []cluster.Node{"n2"}, false},
		"one has voted, without a standby": {Options{withoutStandby: true}, []cluster.Node{"n2"}, true},
		"all have voted":                   {Options{}, []cluster.Node{"n2", "n3"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, batch := vote(t, test.options, test.voters...)
				if test.waits {
					for began := time.Now(); time.Since(began) < 3*patience; time.Sleep(patience / 20) {
						if reply := c.Tell("n2", "work "+batch+"/2 add "+batch+" 1"); !strings.HasPrefix(reply, "refused") {
							t.Fatalf("the account is free: %s", reply)
						}
					}
					c.Decides("n2", batch, "prepared")
					c.Restart("n1")
				}
				c.Decides("n2", batch, "aborted")
				c.Decides("n3", batch, "aborted")
				if result := c.JudgeCommit(Target(test.options), batch, 2, 3); result.Verdict != checker.Valid {
					t.Errorf("%s: %v", result.Verdict, result.Violations)
				}
			})
		})
	}
}

// wantAnomaly is for planted bugs; none for the system without them.
func wantAnomaly(t *testing.T, result checker.Result, want anomaly.Name) {
	t.Helper()
	switch {
	case want == "" && result.Verdict != checker.Valid:
		t.Errorf("%s: %v", result.Verdict, result.Violations)
	case want != "" && (len(result.Violations) != 1 || result.Violations[0].Anomaly != want):
		t.Errorf("%v, want %s", result.Violations, want)
	case want != "":
		t.Log(result.Violations[0].Sentence)
	}
}

// n2 has voted yes and n3 has not, when the coordinator dies. It is back, and says what it
// presumes.
func TestPresumedCommitIsCaught(t *testing.T) {
	for bug, want := range map[Bug]anomaly.Name{"": "", presumeCommit: anomaly.SplitDecision} {
		synctest.Test(t, func(t *testing.T) {
			options := Options{withoutStandby: true, bug: bug}
			c, batch := vote(t, options, "n2")
			c.Decides("n3", batch, "aborted")
			c.Restart("n1")
			if bug == "" {
				c.Decides("n2", batch, "aborted")
			} else {
				c.Decides("n2", batch, "committed")
			}
			wantAnomaly(t, c.JudgeCommit(Target(options), batch, 2, 3), want)
		})
	}
}

func TestParseOptions(t *testing.T) {
	for _, text := range append([]string{"", "bug=no-vote-sync", "standby=no,bug=presume-commit"}, Choices...) {
		if options, err := ParseOptions(text); err != nil || options.String() != text {
			t.Errorf("%q: %v %v", text, options, err)
		}
	}
	if _, err := ParseOptions("standby=maybe"); err == nil {
		t.Error("no error")
	}
}
