package reported

import (
	"cmp"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

var withBug = flag.Bool("bug", false, "make TestScenario play each scenario with its bug, so that it fails")

// A proof is a scenario that passes on the correct server, and shows a symptom on the one with the bug.
type proof struct {
	bug    string
	system rashomontest.System
	// symptom is a regular expression for the output of the failed test.
	symptom string
	steps   func(scene)
}

var proofs = slices.Concat(hashikvProofs, etcdkvProofs, gossipkvProofs)

func TestScenario(t *testing.T) {
	for _, p := range proofs {
		t.Run(p.bug, func(t *testing.T) {
			system := p.system
			system.Nodes = cmp.Or(system.Nodes, 3)
			system.Dial = dial
			if *withBug {
				system.Args = func(n rashomontest.Node) []string { return append(p.system.Args(n), "--bug", p.bug) }
			}
			rashomontest.Play(t, system, func(s *rashomontest.Scenario) { p.steps(scene{s}) })
		})
	}
}

// TestBug runs TestScenario in another process, because Play fails the test that calls it.
func TestBug(t *testing.T) {
	for _, p := range proofs {
		t.Run(p.bug, func(t *testing.T) {
			// Play saves the failure there, and would replay it in the next run of the correct server.
			t.Cleanup(func() { os.RemoveAll("testdata") })
			play := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestScenario$/^"+p.bug+"$", "-bug", "-rashomon.seed=1")
			output, err := play.CombinedOutput()
			t.Logf("%s", output)
			unwrapped := strings.Join(strings.Fields(string(output)), " ")
			if err == nil || !regexp.MustCompile("unexpected violation.*("+p.symptom+")").MatchString(unwrapped) {
				t.Errorf("the scenario should have failed with %q", p.symptom)
			}
		})
	}
}

// peersAt lists the nodes' addresses for one port, as the servers' flags take them.
func peersAt(n rashomontest.Node, port string) string {
	var list []string
	for _, peer := range n.Peers {
		list = append(list, peer.Name+"="+peer.Ports[port])
	}
	return strings.Join(list, ",")
}
