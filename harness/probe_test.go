package harness_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/assert"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// wantOutcome checks that the result has exactly the anomaly, or else a gap, or else is valid.
func wantOutcome(t *testing.T, result checker.Result, name anomaly.Name, gap string) {
	t.Helper()
	ok := result.Verdict == checker.Valid
	switch {
	case name != "":
		ok = result.Verdict == checker.Invalid && !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly != name })
	case gap != "":
		ok = result.Verdict == checker.Unknown && strings.Contains(result.Reason, gap)
	}
	if !ok {
		t.Errorf("got %s (%s) %v; want anomaly %q, gap %q", result.Verdict, result.Reason, result.Violations, name, gap)
	}
}

func TestProbe(t *testing.T) {
	testtier.Full(t, "simulates trials")
	type state = harness.NodeState
	at := func(index uint64) state { return state{Term: 2, Applied: index, Hash: fmt.Sprint("h", index)} }
	const end = 1000 // the index of the idle cluster, from 5 s on
	for name, test := range map[string]struct {
		n2      func(healthy state, seconds uint64) (state, error)
		maxLag  uint64
		anomaly anomaly.Name
		gap     string
	}{
		"correct":     {n2: func(s state, _ uint64) (state, error) { return s, nil }},
		"slow":        {n2: func(_ state, seconds uint64) (state, error) { return at(min(end, seconds/50*300)), nil }},
		"allowed lag": {n2: func(state, uint64) (state, error) { return at(end - 1), nil }, maxLag: 1},
		"other group": {n2: func(state, uint64) (state, error) {
			return state{Group: "b", Term: 2, Leader: true, Applied: 200, Hash: "b"}, nil
		}},
		"stuck":         {n2: func(state, uint64) (state, error) { return at(end - 1), nil }, anomaly: anomaly.NoCatchUp},
		"empty":         {n2: func(state, uint64) (state, error) { return state{}, nil }, anomaly: anomaly.NoCatchUp},
		"oscillating":   {n2: func(_ state, seconds uint64) (state, error) { return at(1 + seconds%2), nil }, anomaly: anomaly.NoCatchUp},
		"endless":       {n2: func(_ state, seconds uint64) (state, error) { return at(seconds), nil }, gap: "before n2 had caught up"},
		"silent":        {n2: func(state, uint64) (state, error) { return state{}, errors.New("no route") }, gap: "probe of n2 failed at the end of the trial: no route"},
		"second leader": {n2: func(s state, _ uint64) (state, error) { s.Leader = true; return s, nil }, anomaly: anomaly.ElectionSafety},
		"falling term":  {n2: func(s state, seconds uint64) (state, error) { s.Term = 9 - min(seconds, 1); return s, nil }, anomaly: anomaly.TermWentBack},
		"diverges for a second": {n2: func(s state, seconds uint64) (state, error) {
			if seconds == 2 {
				s.Hash = "\xff"
			}
			return s, nil
		}, anomaly: anomaly.StateDivergence},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				_, result := run(t, &store{}, func(trial *harness.Trial) {
					trial.Rate, trial.Target.Probe.MaxLag = 30, test.maxLag
					trial.Target.Probe.Read = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (state, error) {
						seconds := uint64(time.Since(began).Seconds())
						healthy := at(min(end, 200*seconds))
						healthy.Leader = node == "n1"
						if node == "n2" {
							return test.n2(healthy, seconds)
						}
						return healthy, nil
					}
				})
				wantOutcome(t, result, test.anomaly, test.gap)
			})
		})
	}
}

func TestPartialProbes(t *testing.T) {
	for name, test := range map[string]struct {
		read    func(node cluster.Node) (harness.NodeState, error)
		anomaly anomaly.Name
		gap     string
	}{
		"term only":        {read: func(cluster.Node) (harness.NodeState, error) { return harness.NodeState{Term: 1}, nil }},
		"equal hashes":     {read: func(cluster.Node) (harness.NodeState, error) { return harness.NodeState{Hash: "a"}, nil }},
		"different hashes": {read: func(node cluster.Node) (harness.NodeState, error) { return harness.NodeState{Hash: node}, nil }, anomaly: anomaly.NoCatchUp},
		"no fields":        {read: func(cluster.Node) (harness.NodeState, error) { return harness.NodeState{}, nil }, gap: "never reported"},
		"no answer":        {read: func(cluster.Node) (harness.NodeState, error) { return harness.NodeState{}, errors.New("bad JSON") }, gap: "bad JSON"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, result := run(t, &store{}, func(trial *harness.Trial) {
					trial.Rate = 30
					trial.Target.Probe.Read = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.NodeState, error) {
						return test.read(node)
					}
				})
				wantOutcome(t, result, test.anomaly, test.gap)
			})
		})
	}
}

func TestCatchUpFromReplicatedLog(t *testing.T) {
	const whole = "append 1 1 a\nappend 1 2 b\ncommit 1 2\n"
	for steps, want := range map[string]anomaly.Name{
		whole:                          "",
		"append 1 1 a\nappend 1 2 b\n": "",
		"snapshot 1 2\n":               "",
		"snapshot 1 1\n":               anomaly.NoCatchUp,
		"start 1 0\n":                  anomaly.NoCatchUp,
	} {
		synctest.Test(t, func(t *testing.T) {
			_, result := run(t, &store{}, func(trial *harness.Trial) {
				trial.Rate, trial.World, trial.Timeouts.Recovery = 30, labellingWorld{}, 5*time.Second
				trial.Target.ReplicatedLog.Read = func(dir string) ([]history.Step, error) {
					if _, err := os.Stat(filepath.Join(dir, "n2")); err == nil {
						return history.ParseSteps(steps)
					}
					return history.ParseSteps(whole)
				}
			})
			wantOutcome(t, result, want, "")
		})
	}
}

// In a labellingWorld, a node's data is one empty directory with its name.
type labellingWorld struct{ memoryWorld }

func (labellingWorld) Build(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	return labellingCluster{memoryCluster{spec}}, nil
}

type labellingCluster struct{ memoryCluster }

func (labellingCluster) Collect(_ context.Context, node cluster.Node, dir string, _ ...string) error {
	return os.MkdirAll(filepath.Join(dir, node), 0o750)
}

func TestAssertions(t *testing.T) {
	runWithLog := func(t *testing.T, log string) (result checker.Result) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			_, result = run(t, &store{}, func(trial *harness.Trial) {
				trial.Rate = 30
				trial.Target.Sometimes = map[string]*regexp.Regexp{"compaction": regexp.MustCompile(`^compacted \d+$`), "declared": nil}
				dir := filepath.Join(trial.Dir, history.LogsDir, "n2")
				if err := errors.Join(os.MkdirAll(dir, 0o750), os.WriteFile(filepath.Join(dir, "stderr.log"), []byte(log), 0o600)); err != nil {
					t.Fatal(err)
				}
			})
		})
		return result
	}
	var log strings.Builder
	node := assert.New(&log)
	node.Always(true, "index [i] grows")
	node.Sometimes(false, "retry")
	node.Sometimes(true, "retry")
	node.Sometimes(false, "split vote")
	log.WriteString(strings.Repeat("x", 100<<10) + "\ncompacted 12\n")
	result := runWithLog(t, log.String())
	wantOutcome(t, result, "", "")
	var never []string
	for _, row := range result.Coverage {
		if row.Reach == counts.NeverHappened {
			never = append(never, row.Detail)
		}
	}
	if want := []string{"declared", "split vote"}; !slices.Equal(never, want) || len(result.Assertions) != 5 {
		t.Errorf("never happened: %q, want %q; assertions: %+v", never, want, result.Assertions)
	}

	node.Always(false, "index [i] grows", "from", 12, "\nto", 9)
	result = runWithLog(t, log.String())
	wantOutcome(t, result, anomaly.AssertionFailed, "")
	if want := `The assertion "index (i) grows" failed on n2: from 12 to 9.`; len(result.Violations) != 1 || result.Violations[0].Sentence != want {
		t.Errorf("got %v, want %s", result.Violations, want)
	}

	wantOutcome(t, runWithLog(t, `{"msg":"rashomon-assert always False [from Python]"}`), anomaly.AssertionFailed, "")
	wantOutcome(t, runWithLog(t, "rashomon-assert always failed: no name\n"), "", "could not be read")
	wantOutcome(t, runWithLog(t, "rashomon-assert always tr--- n2 kill 2026-01-01T00:00:00Z\nrashomon-assert some"), "", "")

	log.Reset()
	for i := range 2000 {
		node.Always(i < 1999, fmt.Sprint("name ", i))
	}
	wantOutcome(t, runWithLog(t, log.String()), anomaly.AssertionFailed, "")
}
