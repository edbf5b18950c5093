package rashomontest_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// inMemory returns a hand-written target for the store of [replicated], which forgets everything at a restart.
func inMemory(t *testing.T, caches bool) harness.Target {
	described, err := replicated(caches).Target()
	if err != nil {
		t.Fatal(err)
	}
	return harness.Target{
		Name: "memory", NoFailover: true, Program: described.Program, Ready: described.Ready,
		Defaults: harness.Defaults{Nodes: 2, Rate: 100, Duration: 10 * time.Second},
		Open: func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return store.Dial(ctx, c.ClientAddress(node, ""))
		},
	}
}

func manifestIn(t *testing.T, text string) history.Manifest {
	t.Helper()
	m, err := history.ReadManifest(filepath.Dir(report(t, text)))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestTargetGetsTheDefaultFaults(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seed", "1")
	r := record(t)
	target := inMemory(t, false)
	target.Defaults.Nodes = 1
	if result := rashomontest.Run(r, target); result.AsClaimed != checker.NotAsClaimed {
		t.Errorf("a store that forgets its data is %q:\n%s", result.AsClaimed, &r.logs)
	}
	wantMatches(t, r.failures.String(), `^FAIL: memory has `, `saved in +testdata/rashomon/`, `report\.html`)
}

func TestTrialKeepsItsOwnSettings(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	r := record(t)
	result := rashomontest.Run(r, harness.Trial{
		Target: inMemory(t, false), Workload: workloads.Register{}, Nemesis: nemesis.Pauses("n2"), Nodes: 3, Duration: 6 * time.Second, Seed: 9,
	})
	if r.failures.Len() > 0 || result.AsClaimed != checker.AsClaimed {
		t.Fatalf("%q: %s", result.AsClaimed, &r.failures)
	}
	m := manifestIn(t, r.logs.String())
	if m.Nemesis != "pause:n2" || len(m.Nodes) != 3 || m.Faults != 6*time.Second || m.Seed != 9 {
		t.Errorf("the trial's settings are missing from %+v", m)
	}
	if m.RatePerSecond != 100 {
		t.Errorf("the rate is %v, want the target's 100", m.RatePerSecond)
	}
}

func TestPlayTakesATarget(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "1")
	r := record(t)
	rashomontest.Play(r, inMemory(t, true), func(s *rashomontest.Scenario) {
		s.Await("a write", func() error { return s.Write("n1", "x", 1) })
		s.Await("a read", func() error { _, _, err := s.Read("n2", "x"); return err })
		s.Await("another write", func() error { return s.Write("n1", "x", 2) })
		s.Await("a cached read", func() error { _, _, err := s.Read("n2", "x"); return err })
	})
	wantMatches(t, r.failures.String(), `^FAIL: memory has .*stale read`)
}

func TestCompareTakesTrials(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seed", "3")
	r := record(t)
	correct := harness.Trial{Target: inMemory(t, false), Nemesis: nemesis.Partitions(), Nodes: 3}
	cached := harness.Trial{Target: inMemory(t, true), Nodes: 3}
	rashomontest.Compare(r, correct, cached)
	wantMatches(t, r.logs.String(), `PASS: memory #1 `)
	wantMatches(t, r.failures.String(), `^FAIL: memory #2 has .*stale read`)
}

func TestSettingsThatCannotApplyAreRefused(t *testing.T) {
	target := inMemory(t, false)
	steps := func(*rashomontest.Scenario) {}
	for want, call := range map[string]func(testing.TB){
		"Trial.Nemesis does not apply": func(t testing.TB) {
			rashomontest.Play(t, harness.Trial{Target: target, Nemesis: nemesis.Kills()}, steps)
		},
		"Trial.Rate applies only": func(t testing.TB) { rashomontest.Play(t, harness.Trial{Target: target, Rate: 5}, steps) },
		"at most one HuntOptions": func(t testing.TB) {
			rashomontest.Hunt(t, target, rashomontest.HuntOptions{}, rashomontest.HuntOptions{})
		},
		"must have the same Nodes": func(t testing.TB) {
			rashomontest.Compare(t, harness.Trial{Target: target}, harness.Trial{Target: target, Nodes: 3})
		},
	} {
		r := &recorder{T: t}
		r.until(func() { call(r) })
		if !strings.Contains(r.failures.String(), want) {
			t.Errorf("got %q, want %q", &r.failures, want)
		}
	}
}
