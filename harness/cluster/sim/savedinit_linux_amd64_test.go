package sim

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// initByShell returns a test whose nodes run an init script, and then print and extend the file "id" that it has written.
// The script may use $RANDOM_ID, which differs between two executions with different seeds.
func initByShell(script string, seed uint64) programTest {
	const randomID = "RANDOM_ID=$(od -An -N8 -tx8 /dev/urandom); "
	return programTest{seed: seed, nodes: 2, edit: func(p *cluster.Program) {
		p.Path, p.Args = "/bin/bash", []string{"-c", "echo found $(cat id); echo used >>id; exec sleep 1000"}
		p.Init.Args = []string{"-c", randomID + "echo initialized; " + script}
	}}
}

// found returns what each start of a node has found in its file.
func (r programRun) found(node cluster.Node) []string {
	return regexp.MustCompile(`found .*`).FindAllString(r.logs[node], -1)
}

func TestSeedsShareTheResultOfInit(t *testing.T) {
	const script = "echo $RANDOM_ID >id"
	cold, warm, other := initByShell(script, 1).run(t), initByShell(script, 1).run(t), initByShell(script, 2).run(t)
	cold.want(t, "initialized", "found ")
	if cold.logs["n1"] != warm.logs["n1"] || !slices.Equal(cold.found("n1"), other.found("n1")) || slices.Equal(cold.found("n1"), cold.found("n2")) {
		t.Errorf("got %q, then %q, and with another seed %q", cold.logs, warm.logs, other.logs)
	}

	test := initByShell(script, 1)
	test.act = func(ctx context.Context, s *simulation) error {
		return restart(cluster.Unsynced, cluster.Wiped)(ctx, s)
	}
	first := cold.found("n1")[0]
	if found := test.run(t).found("n1"); len(found) != 3 || found[1] != first || found[2] == first || len(found[2]) != len(first) {
		t.Errorf("the first start, one after a power loss and one after a wipe have found %q", found)
	}
}

func TestInitThatUsesTheNetworkRunsInEachTrial(t *testing.T) {
	const script = "(: </dev/tcp/127.0.0.1/9) 2>/dev/null; echo $RANDOM_ID >id"
	if a, b := initByShell(script, 1).run(t).found("n1"), initByShell(script, 2).run(t).found("n1"); len(a) != 1 || slices.Equal(a, b) {
		t.Errorf("two seeds have found %q and %q", a, b)
	}
}

func TestInitRunsAgainAfterItsInputHasChanged(t *testing.T) {
	input := filepath.Join(t.TempDir(), "schema")
	for _, schema := range []string{"old", "newer"} {
		must(t, os.WriteFile(input, []byte(schema), 0o600))
		initByShell("cat "+input+" >id", 1).run(t).want(t, "found "+schema)
	}
}
