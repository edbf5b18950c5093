package compare_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/compare"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/workloads"
)

func shortTrial() harness.Trial {
	return harness.Trial{
		World: sim.World(), Nodes: 3, Workload: workloads.Register{}, Nemesis: nemesis.Partitions(),
		Rate: 200, Quiet: 100 * time.Millisecond, Duration: 2 * time.Second,
	}
}

func TestTargetsFixTheTiming(t *testing.T) {
	target := lww.Target()
	target.Defaults = harness.Defaults{Rate: 7, Quiet: time.Hour, Duration: time.Hour, Recovery: time.Hour}
	trial, err := compare.Targets(func() harness.Trial { return harness.Trial{Nemesis: nemesis.Kills()} }, target)[0].Trial(1)
	if err != nil {
		t.Fatal(err)
	}
	if trial.Rate != compare.DefaultRate || trial.Duration != compare.DefaultDuration || trial.Quiet == 0 || trial.Recovery == 0 {
		t.Errorf("rate %v and phases %v, %v, %v are left to the target", trial.Rate, trial.Quiet, trial.Duration, trial.Recovery)
	}
	if got := trial.Nemesis.(nemesis.Schedule).Interval; got != nemesis.DefaultInterval {
		t.Errorf("interval %v, want %v", got, nemesis.DefaultInterval)
	}
}

func TestSpecsIgnoreTargetDefaults(t *testing.T) {
	catalog := spec.Catalog{Program: "trials", Target: func(name string) (harness.Target, error) {
		target := lww.Target()
		target.World, target.Defaults = sim.World(), harness.Defaults{Workload: "set", Nemesis: "kill", Rate: 7, Interval: time.Hour}
		if name != target.Name {
			return target, os.ErrNotExist
		}
		return target, nil
	}}
	systems, err := compare.Specs(t.Context(), catalog, spec.Trial{Duration: time.Second}, nil, "lww")
	if err != nil {
		t.Fatal(err)
	}
	want := "trials run lww --workload register --nemesis default --interval 1.5s --rate 600 --warmup 2s --duration 1s --recovery 3s --seed 9"
	if trial, err := systems[0].Trial(9); err != nil || trial.Command != want {
		t.Errorf("got %q, %v\nwant %q", trial.Command, err, want)
	}
	if _, err := compare.Specs(t.Context(), catalog, spec.Trial{}, nil, "lww", "other"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("unknown target: got error %v", err)
	}
}

func TestBrokenClaim(t *testing.T) {
	liar := lww.Target()
	liar.Name, liar.Claim = "liar", history.Claim{}
	result, err := compare.Run(t.Context(), compare.Targets(shortTrial, liar), compare.Options{Seed: 1, Dir: t.TempDir()})
	if err != nil || result.AsClaimed != checker.NotAsClaimed {
		t.Fatalf("got %+v, %v; want a broken claim", result, err)
	}
}

func TestFailingSystemDoesNotStopTheOthers(t *testing.T) {
	broken := compare.System{Name: "broken", Trial: func(uint64) (harness.Trial, error) { return harness.Trial{}, errors.New("no binary") }}
	systems := append([]compare.System{broken}, compare.Targets(shortTrial, lww.Target())...)
	var progress strings.Builder
	result, err := compare.Run(t.Context(), systems, compare.Options{Seed: 7, Repeat: 2, Dir: t.TempDir(), Progress: &progress})
	if result == nil || err == nil || err.Error() != "2 of 4 trials could not be run" {
		t.Fatalf("got %+v, %v", result, err)
	}
	if result.AsClaimed != checker.Undecided || len(result.Runs) != 2 {
		t.Errorf("%s with %d runs, want undecided with 2", result.AsClaimed, len(result.Runs))
	}
	for _, want := range []string{"broken could not be run: no binary", "trial 2 of 4: lww, seed 7", "trial 3 of 4: broken, seed 8"} {
		if !strings.Contains(progress.String(), want) {
			t.Errorf("the progress lacks %q:\n%s", want, &progress)
		}
	}
	for _, name := range []string{reports.ComparisonFile, history.ReportFile, "2-lww-seed-7/" + history.ReportFile, "2-lww-seed-8/" + history.ResultFile} {
		if _, err := os.Stat(filepath.Join(result.Dir, name)); err != nil {
			t.Error(err)
		}
	}
}

func TestInterruptedComparisonIsUndecided(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	systems := compare.Targets(func() harness.Trial {
		trial := shortTrial()
		trial.Report = func(dir string) error {
			if filepath.Base(dir) == "1-lww-seed-1" {
				cancel()
			}
			return nil
		}
		return trial
	}, lww.Target(), lww.Target())
	result, err := compare.Run(ctx, systems, compare.Options{Seed: 1, Repeat: 3, Dir: t.TempDir()})
	if !errors.Is(err, context.Canceled) || result == nil || len(result.Runs) != 1 || result.AsClaimed != checker.Undecided {
		t.Errorf("got %+v, %v; want one run, undecided", result, err)
	}
}

func TestInvalidArguments(t *testing.T) {
	used := t.TempDir()
	if err := os.WriteFile(filepath.Join(used, reports.ComparisonFile), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	valid := compare.Targets(shortTrial, lww.Target())
	for want, c := range map[string]struct {
		systems []compare.System
		options compare.Options
	}{
		"no systems":        {},
		"no Trial function": {systems: []compare.System{{Name: "x"}}},
		"invalid Repeat -1": {valid, compare.Options{Repeat: -1}},
		"is not empty":      {valid, compare.Options{Dir: used}},
	} {
		if result, err := compare.Run(t.Context(), c.systems, c.options); result != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, %v; want an error with %q", result, err, want)
		}
	}
}
