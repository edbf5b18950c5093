//go:build amd64 || arm64

package sim

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A mapClient is a correct register client that does not use its node.
type mapClient struct{ values *sync.Map }

func (c mapClient) Read(_ context.Context, key string) (int64, bool, error) {
	value, _ := c.values.Load(key)
	number, found := value.(int64)
	return number, found, nil
}

func (c mapClient) Write(_ context.Context, key string, value int64) error {
	c.values.Store(key, value)
	return nil
}

func (mapClient) Close() error { return nil }

// tryAsserting kills and restarts testdata/asserting.
func tryAsserting(t *testing.T, world cluster.World, holds bool) (dir string, result checker.Result) {
	t.Helper()
	faults, err := nemesis.Parse("kill:all:for=50ms", 300*time.Millisecond)
	must(t, err)
	dir, client := filepath.Join(t.TempDir(), "run"), mapClient{new(sync.Map)}
	_, result, err = harness.Run(t.Context(), harness.Trial{
		World: world, Workload: workloads.Register{}, Nemesis: faults, Nodes: 1, Rate: 50, Seed: 1, Dir: dir,
		Quiet: 500 * time.Millisecond, Duration: time.Second, Recovery: 500 * time.Millisecond,
		Target: harness.Target{
			Name: "asserting", Lacks: []history.Kind{history.CompareAndSet},
			Program: func(p cluster.Place) cluster.Program {
				return cluster.Program{Package: "./testdata/asserting", Args: []string{p.Listen, fmt.Sprint(holds)}}
			},
			Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) { return client, nil },
		},
	})
	must(t, err)
	return dir, result
}

func TestProgramAssertionsSurviveRestarts(t *testing.T) {
	wantProcesses(t)
	for _, holds := range []bool{true, false} {
		_, result := tryAsserting(t, World(), holds)
		wantAssertion(t, result, holds)
	}
}

func TestAntithesisAssertionsOfRealProcesses(t *testing.T) {
	testtier.Full(t, "builds a server")
	_, result := tryAsserting(t, process.World(), false)
	wantAssertion(t, result, false)
}

func wantAssertion(t *testing.T, result checker.Result, holds bool) {
	t.Helper()
	const want = `The assertion "m" failed on n1 at store/wal.go:7.`
	if holds && (len(result.Violations) > 0 || len(result.Assertions) != 1 || result.Assertions[0].Held < 2) ||
		!holds && (len(result.Violations) != 1 || result.Violations[0].Sentence != want) {
		t.Errorf("holds=%t: got %+v and %+v", holds, result.Assertions, result.Violations)
	}
}

func TestProgramCoverageSurvivesKills(t *testing.T) {
	wantProcesses(t)
	dir, _ := tryAsserting(t, World(), true)
	profile, err := codecoverage.Read(filepath.Join(dir, history.LogsDir))
	must(t, err)
	s := profile.Summarize(1)
	const want = "[failed (asserting/main.go:36, 1 statement, called by main)] [main (asserting/main.go:17, 1 statement)] 1 0"
	if got := fmt.Sprint(s.Functions, s.Paths, s.ErrorPaths, s.Unread); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	var text strings.Builder
	must(t, profile.WriteText(&text))
	if s.Statements-s.Reached != 3 || !strings.Contains(text.String(), "\ngithub.com/rashomon-io/rashomon/harness/cluster/sim/testdata/asserting/main.go:34.") {
		t.Errorf("%v:\n%s", s, &text)
	}
}
