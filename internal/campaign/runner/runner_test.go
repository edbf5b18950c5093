package runner

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/targets/lww"
)

// testCatalog has lww under several names, and simulates every world. The target "liar" claims to
// be linearizable, and "broken" cannot be installed.
var testCatalog = spec.Catalog{
	Program: "trials",
	World:   func(spec.Trial, harness.Target) (cluster.World, error) { return sim.World(), nil },
	Target: func(name string) (harness.Target, error) {
		target := lww.Target()
		target.Name = name
		switch name {
		case "lww", "raft:reads=any":
		case "liar":
			target.Claim = history.Claim{}
		case "broken":
			target.Install = func(context.Context, string, func(string)) error { return os.ErrNotExist }
		default:
			return target, fmt.Errorf("unknown target %q", name)
		}
		return target, nil
	},
}

func TestMain(m *testing.M) {
	Main(testCatalog)
	speed.Up()
	os.Exit(m.Run())
}

func shortCampaign(t *testing.T, targets ...string) Options {
	return Options{
		Targets: targets, Nemeses: []string{"partition"}, Seeds: 2, Seed: 1, Dir: t.TempDir(),
		Trial: spec.Trial{Nodes: 3, Rate: 200, Quiet: 100 * time.Millisecond, Duration: time.Second},
	}
}

// run runs the campaign and returns its result and its progress output.
func run(ctx context.Context, t *testing.T, options Options) (*Result, string) {
	t.Helper()
	var progress strings.Builder
	options.Progress = &progress
	r, err := New(t.Context(), testCatalog, options)
	if err != nil {
		t.Fatal(err)
	}
	result, err := r.Run(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return result, progress.String()
}

func TestViolationIsSavedAndShrunk(t *testing.T) {
	testtier.Full(t, "runs many trials in workers")
	options := shortCampaign(t, "lww", "liar", "unknown")
	options.Seeds, options.Shrink = 1, time.Second
	result, progress := run(t.Context(), t, options)
	if result.AsClaimed != checker.NotAsClaimed || result.Recorded != 2 || !strings.Contains(progress, `skipping a combination: unknown target "unknown"`) {
		t.Fatalf("got %+v\n%s", result, progress)
	}
	worst := result.Tallies[0].Worst
	if want := "trials run liar --workload register --nemesis partition --world sim --nodes 3"; !strings.HasPrefix(worst.Command, want) {
		t.Errorf("command %q, want the prefix %q", worst.Command, want)
	}
	if _, err := os.Stat(filepath.Join(result.Dir, result.Campaign.ID, "2-liar-register-seed-1", history.ReportFile)); err != nil {
		t.Error(err)
	}
	// How far one second of shrinking gets depends on the machine.
	if _, err := history.ReadRun(filepath.Join(result.Dir, worst.Smaller)); err != nil && !strings.Contains(progress, "could not shrink") {
		t.Errorf("shrinking left neither a run nor a warning: %v\n%s", err, progress)
	}
}

func TestFailedTrialsAreNotAPass(t *testing.T) {
	result, progress := run(t.Context(), t, shortCampaign(t, "broken"))
	if result.AsClaimed != checker.Undecided || result.Failed != 2 {
		t.Errorf("got %+v\n%s", result, progress)
	}
}

func TestInterruptedCampaignResumes(t *testing.T) {
	testtier.RealTime(t, "runs campaigns")
	options := shortCampaign(t, "lww")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	first, _ := run(ctx, t, options)
	if !first.Interrupted || first.AsClaimed != checker.Undecided || first.Missing != 2 {
		t.Errorf("interrupted: got %+v", first)
	}
	second, progress := run(t.Context(), t, options)
	if second.Campaign.ID != first.Campaign.ID || second.AsClaimed != checker.AsClaimed || second.Recorded != 2 {
		t.Errorf("resumed: got %+v\n%s", second, progress)
	}
	if third, _ := run(ctx, t, options); third.Campaign.ID == first.Campaign.ID {
		t.Error("a finished campaign was resumed")
	}
}

func TestShardsMerge(t *testing.T) {
	testtier.RealTime(t, "runs campaigns")
	parent, merged := t.TempDir(), MergeOptions{Dir: t.TempDir()}
	for index, want := range []checker.Conformance{checker.Undecided, checker.AsClaimed} {
		options := shortCampaign(t, "lww")
		options.ID, options.Shard, options.Dir = "release", campaign.Shard{Index: index, Of: 2}, filepath.Join(parent, strconv.Itoa(index))
		if result, progress := run(t.Context(), t, options); result.Recorded != 1 || result.Missing != 0 {
			t.Fatalf("shard %d: got %+v\n%s", index, result, progress)
		}
		result, err := Merge(t.Context(), []string{parent}, merged)
		if err != nil || result.AsClaimed != want || result.Missing != 1-index {
			t.Errorf("after shard %d: got %+v, %v; want %s", index, result, err, want)
		}
	}
}

// A database of release c37197a must be resumed under the same cells, and then merge.
func TestReleasedCampaignResumesAndMerges(t *testing.T) {
	testtier.RealTime(t, "runs campaigns")
	options := Options{
		ID: "nightly-1", Seeds: 3, Parallel: 2, Dir: t.TempDir(),
		Targets: []string{"lww", "raft:reads=any"}, Workloads: []string{"register"}, Nemeses: []string{"partition"}, Worlds: []string{"process"},
		Trial: spec.Trial{Nodes: 3, Concurrency: 3, Rate: 25, Quiet: 500 * time.Millisecond, Duration: 2 * time.Second, Recovery: 2 * time.Second, Interval: time.Second},
	}
	if err := os.CopyFS(options.Dir, os.DirFS("../../command/testdata/releases/c37197a/campaign")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"1-lww-register-seed-1", "1-lww-register-seed-2", "2-raft-reads-any-register-seed-1"} { // the fixture omits these
		if err := os.MkdirAll(filepath.Join(options.Dir, options.ID, name), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	result, progress := run(t.Context(), t, options)
	if !strings.Contains(progress, "resuming nightly-1") || result.Recorded != 6 || len(result.Tallies) != 2 {
		t.Errorf("got %+v\n%s", result, progress)
	}
	merged, err := Merge(t.Context(), []string{options.Dir}, MergeOptions{Dir: t.TempDir()})
	if err != nil || merged.Recorded != 6 || merged.Missing != 0 {
		t.Errorf("merged: got %+v, %v", merged, err)
	}

	options.Trial.Nodes = 5
	r, err := New(t.Context(), testCatalog, options)
	if err == nil {
		_, err = r.Run(t.Context())
	}
	if err == nil || !strings.Contains(err.Error(), "already exists with different settings") {
		t.Errorf("other settings: got error %v", err)
	}
}

func TestStoredPlan(t *testing.T) {
	options := Options{Targets: []string{"b", "a"}, Trial: spec.Trial{
		Consent: "staging", Rate: -1, Quiet: time.Minute, ValueSize: 1024, FailFast: true, Allow: []string{"stale read", "G2-item"},
	}}
	want := "--target=b --target=a '--allow=stale read' --allow=G2-item --consent=staging --fail-fast=true --quiet=1m0s --rate=-1 --value-size=1024"
	if got := options.storedPlan(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	options.TrialFlags = []string{"--fail-fast=false"}
	if got, want := options.storedPlan(), "--target=b --target=a --fail-fast=false"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestInvalidOptions(t *testing.T) {
	many := make([]string, MaxCells+1)
	for i := range many {
		many[i] = strconv.Itoa(i)
	}
	for want, change := range map[string]func(*Options){
		"has no targets":         func(o *Options) { o.Targets = nil },
		"unknown target":         func(o *Options) { o.Targets = []string{"x"} },
		"is given twice":         func(o *Options) { o.Nemeses = []string{"kill", "kill"} },
		"10001 combinations":     func(o *Options) { o.Targets = many },
		"must not set":           func(o *Options) { o.Trial.Seed = 1 },
		"--seeds -1":             func(o *Options) { o.Seeds = -1 },
		"--for -1ns":             func(o *Options) { o.For = -1 },
		"--shrink -1ns":          func(o *Options) { o.Shrink = -1 },
		"--parallel -1":          func(o *Options) { o.Parallel = -1 },
		"--shard 2/2":            func(o *Options) { o.Shard = campaign.Shard{Index: 2, Of: 2} },
		"--shard requires":       func(o *Options) { o.Shard.Of = 2 },
		"--bucket requires --id": func(o *Options) { o.Bucket = "b" },
		"--name ../x":            func(o *Options) { o.Name = "../x" },
		"no such target":         func(o *Options) { o.Weights = map[string]float64{"x": 1} },
		"must be above 0":        func(o *Options) { o.Weights = map[string]float64{"lww": math.NaN()} },
	} {
		options := Options{Targets: []string{"lww"}}
		change(&options)
		if _, err := New(t.Context(), testCatalog, options); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}

func TestAHuntingCampaignVariesItsSeeds(t *testing.T) {
	testtier.Full(t, "runs many trials in workers")
	options := shortCampaign(t, "lww")
	options.Hunt, options.Nemeses, options.Seeds = true, nil, 20 // from the ninth on, a trial learns from earlier ones
	options.ID, options.Shard = "night", campaign.Shard{Index: 1, Of: 2}
	result, progress := run(t.Context(), t, options)
	database, err := campaign.Create(result.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer database.Close()
	runs, err := database.Runs(campaign.Filter{Campaign: "night"})
	if err != nil || len(runs) != 10 || result.Failed > 0 {
		t.Fatalf("%d runs, %d failed: %v\n%s", len(runs), result.Failed, err, progress)
	}
	nemeses := map[string]bool{}
	for _, run := range runs {
		_, faults, _ := strings.Cut(run.Command, "--nemesis ")
		faults, _, _ = strings.Cut(faults, " --")
		nemeses[faults] = true
		if run.Cell.Nemesis != "mixed" || !strings.Contains(run.Command, "--rate 200") {
			t.Errorf("cell %+v ran %s", run.Cell, run.Command)
		}
	}
	if len(nemeses) < 5 {
		t.Errorf("ten seeds had only these faults: %v", nemeses)
	}
}
