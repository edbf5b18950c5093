package mix

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// packageConfig is that of a target whose nodes are a Go package.
func packageConfig() Config {
	c := raftConfig()
	c.Trial.Target.Program = func(cluster.Place) cluster.Program { return cluster.Program{Package: "./server"} }
	return c
}

// runWithVisits returns a run directory with 30 sites of each kind in the file.
func runWithVisits(t *testing.T, file string) string {
	dir, counts := t.TempDir(), sites.Counts{}
	for i, kind := range []sites.Kind{sites.Read, sites.Write, sites.Sync, sites.Network, sites.Lock, sites.Channel} {
		for line := range 30 {
			counts.Add(sites.Visits{Site: sites.Site{File: file, Line: 100*i + line + 1, Kind: kind}, Running: 500})
		}
	}
	logs := filepath.Join(dir, history.LogsDir)
	if err := errors.Join(os.Mkdir(logs, 0o700), counts.Write(logs, nil)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestSeedsAimAtVisitedSites(t *testing.T) {
	testtier.Full(t, "draws a thousand trials")
	usual, rare := runWithVisits(t, "example.com/store/wal/wal.go"), runWithVisits(t, "example.com/store/snap/snap.go")
	// A seed can repeat the faults of a pattern, but not episodes, whose length is not known beforehand.
	const earliest = 3
	first := drawAll(t, packageConfig(), 20, 1, func(int) string { return usual })
	rareIndex := earliest + slices.IndexFunc(first[earliest:], func(trial spec.Trial) bool {
		return !strings.Contains(trial.Nemesis, "episode:")
	})
	runDir := func(index int) string { return map[bool]string{false: usual, true: rare}[index == rareIndex] }
	trials := drawAll(t, packageConfig(), 500, 1, runDir)
	if diff := cmp.Diff(flagsOf(trials), flagsOf(drawAll(t, packageConfig(), 500, 16, runDir))); diff != "" {
		t.Error(diff)
	}
	wantDrawn(t, trials, []string{"pause:goroutine", "eio:call", "powerloss:writer", "@before:wal/wal.go:", "@after:snap/snap.go:", "#2", "--nodes 1 ", "kill:all:for=", ":stall", trials[rareIndex].Nemesis + ","}, nil)
	for _, trial := range trials {
		if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil || strings.Count(trial.Nemesis, "@before:")+strings.Count(trial.Nemesis, "@after:") > sites.MaxBreakpoints {
			t.Fatalf("%v: %v", trial.Flags(), err)
		}
		if strings.Contains(trial.Nemesis, "snap.go") && trial.Workload != trials[rareIndex].Workload {
			t.Errorf("%v lacks the workload of the only trial that visited its site", trial.Flags())
		}
		if strings.Contains(trial.Nemesis, "eio") && strings.Contains(trial.Nemesis, "powerloss") {
			t.Errorf("%v may cut the power after a failed sync", trial.Flags())
		}
	}

	c := packageConfig()
	c.Fixed.Nemesis = "partition,kill"
	wantDrawn(t, drawAll(t, c, 300, 1, runDir), []string{"kill:writer", "@before:"}, []string{"pause", "eio", "powerloss"})
}

func TestSeedsAimAtTheSitesOfAFailedTrialWithOtherFaults(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	usual, failed := runWithVisits(t, "example.com/store/wal/wal.go"), runWithVisits(t, "example.com/store/snap/snap.go")
	result, err := json.Marshal(checker.Result{AsClaimed: checker.NotAsClaimed})
	if err := errors.Join(err, os.WriteFile(filepath.Join(failed, history.ResultFile), result, 0o600)); err != nil {
		t.Fatal(err)
	}
	trials := drawAll(t, packageConfig(), 200, 1, func(index int) string { return map[bool]string{false: usual, true: failed}[index == 3] })
	wantDrawn(t, trials, []string{"wal.go", "snap.go"}, nil)
	for _, trial := range trials {
		if strings.Contains(trial.Nemesis, "snap.go") && (trial.Workload != trials[3].Workload || strings.HasPrefix(trial.Nemesis, trials[3].Nemesis+",")) {
			t.Errorf("%v should have the workload of %v, and other faults", trial.Flags(), trials[3].Flags())
		}
	}
}

func TestOldClusters(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	c := packageConfig()
	c.Ages = func(_ spec.Trial, writes int) ([]aging.Start, error) {
		if writes == 0 {
			return []aging.Start{{Writes: 32000}}, nil
		}
		return []aging.Start{{Writes: 8000, Ahead: 150}, {Writes: writes}}, nil
	}
	wantDrawn(t, drawAll(t, c, 8+seedsBeforeAging, 1, nil), nil, []string{"--age"})
	wantDrawn(t, withPatterns(drawAll(t, c, 100, 1, nil)), []string{"--age"}, nil)

	c.Trial.Target.Settings = nil
	trials := drawAll(t, c, 400, 1, nil)
	wantDrawn(t, trials[:8], nil, []string{"--age"})
	if !slices.ContainsFunc(trials[:deckSize/2], func(trial spec.Trial) bool { return trial.Age > 0 && len(episodesOf(trial)) > 0 }) {
		t.Error("no early seed plays episodes on an old cluster")
	}
	wantDrawn(t, trials[:deckSize], []string{"--age 8000"}, []string{"--age 32000"})
	wantDrawn(t, trials, []string{"--age 12000", "--age 32000"}, nil)
	for _, trial := range trials {
		if trial.Age > 0 && (trial.Nodes != 3 || len(trial.Settings) > 0 || strings.Contains(trial.Nemesis, "members")) {
			t.Errorf("%v needs another cluster", trial.Flags())
		}
		const fullLoadOfEpisodes = 4 * time.Second
		length := trial.Duration
		if len(episodesOf(trial)) > 0 {
			length = fullLoadOfEpisodes
		}
		if trial.Age == 8000 && trial.Rate*length.Seconds() < 750 {
			t.Errorf("%v may not cross the threshold", trial.Flags())
		}
	}

	c.Trial.Target.Settings = raftLike().Settings
	c.Fixed.Rate = 100
	wantDrawn(t, drawAll(t, c, 200, 1, nil), nil, []string{"--age"})
	c.Fixed = spec.Trial{Age: 77}
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{"--age 77"}, []string{"--age 8000", "--nodes 5", "--nodes 1", "--set"})
}

func TestOnlyOptionalTrialsAreReplaced(t *testing.T) {
	c, failure := packageConfig(), errors.New("failure")
	c.Ages = func(spec.Trial, int) ([]aging.Start, error) { return nil, failure }
	wantDrawn(t, drawAll(t, c, 200, 1, nil), nil, []string{"--age"})
	m := New(t.Context(), c)
	if _, replaced := m.Replace(0, spec.Trial{Nodes: 3}, failure); replaced {
		t.Error("an ordinary trial was replaced")
	}
	for _, failed := range []spec.Trial{{Nodes: 1, Seed: 9}, {Nodes: 3, Age: 2000, Seed: 9}} {
		if got, replaced := m.Replace(0, failed, failure); !replaced || got.Nodes < 3 || got.Age > 0 || got.Seed != 9 {
			t.Errorf("%v was replaced by %v", failed.Flags(), got.Flags())
		}
	}
	if got := m.Replaced(); len(got) != 2 || !errors.Is(got[0], failure) || !errors.Is(got[1], failure) {
		t.Errorf("the failures are reported as %v", got)
	}
}
