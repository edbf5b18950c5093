package mix

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

func raftConfig() Config {
	return Config{Trial: harness.Trial{Target: raftLike(), World: sim.World()}, Workloads: workloads.All(), Repeats: true}
}

// drawAll draws the first seeds on some goroutines. runDir returns each trial's directory, or is nil.
func drawAll(t *testing.T, c Config, seeds, parallel int, runDir func(index int) string) []spec.Trial {
	m, trials := New(t.Context(), c), make([]spec.Trial, seeds)
	var next atomic.Int64
	var workers sync.WaitGroup
	for range parallel {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < seeds; i = int(next.Add(1)) - 1 {
				seed, dir := 1+uint64(i), ""
				trial, err := m.Draw(t.Context(), uint64(i), seed)
				if length := trial.Quiet + trial.Duration + trial.Recovery; err != nil || trial.Seed != seed || length > m.Longest() {
					t.Errorf("seed %d: %v, %v", seed, trial.Flags(), err)
				}
				if runDir != nil {
					dir = runDir(i)
				}
				trials[i] = trial
				m.Learn(uint64(i), dir)
			}
		})
	}
	workers.Wait()
	return trials
}

// flagsOf returns the flags of all trials, one trial per line.
func flagsOf(trials []spec.Trial) string {
	var text strings.Builder
	for _, trial := range trials {
		fmt.Fprintln(&text, strings.Join(trial.Flags(), " "))
	}
	return text.String()
}

// wantPossible requires that each trial's faults can be injected.
func wantPossible(t *testing.T, c Config, trials []spec.Trial) {
	t.Helper()
	for _, trial := range trials {
		faults, err := nemesis.Parse(trial.Nemesis, trial.Interval, c.Families...)
		if err == nil {
			err = faults.Possible(t.Context(), trialWorld{sim.World(), c}, cluster.Names(trial.Nodes), nil)
		}
		if err != nil {
			t.Fatalf("%v: %v", trial.Flags(), err)
		}
	}
}

func wantDrawn(t *testing.T, trials []spec.Trial, present, absent []string) {
	t.Helper()
	text := flagsOf(trials)
	for _, part := range slices.Concat(present, absent) {
		if got := strings.Contains(text, part); got != slices.Contains(present, part) {
			t.Errorf("some seed has %q: %t", part, got)
		}
	}
}

func TestEverythingSupportedIsDrawn(t *testing.T) {
	testtier.Full(t, "draws many trials")
	c := raftConfig()
	c.Trial.Target.Moments = []*regexp.Regexp{regexp.MustCompile(`votes, "yes"$`)}
	inject := func(context.Context, nemesis.Hit) (string, error) { return "", nil }
	c.Families = []nemesis.Family{
		{Family: history.Family{Name: "flush", On: history.OnNodes}, Inject: inject},
		{Family: history.Family{Name: "wipe", On: history.OnNodes}, Inject: inject, ByName: true},
	}
	trials := drawAll(t, c, 6000, 1, nil)
	wantPossible(t, c, trials)
	present := []string{"flush:writer", `@log:"votes, \x22yes\x22$"`, "--nodes 4", "--duration 30s", "--rate 1000", "--sync-time", "--set ", "--workload queue", "liveness", "kill:n2:for=", "stop:rolling", "transfer:every=", "snapshot:one"}
	for _, w := range wordsFor(family.Outage, family.Degradation, family.ClientDegradation, family.WrongClock, family.Hold,
		family.MemberChange, family.SimulatedMemberChange, family.Triggered) {
		present = append(present, w.value.String())
	}
	wantDrawn(t, trials, present, []string{"wipe", "atomic-commit", "bitflip", "eio", "upgrade", "compact", "defrag", "posix"})
}

func TestNoFamilyIsStarved(t *testing.T) {
	c := packageConfig()
	wantDrawn(t, drawAll(t, c, deckSize, 1, nil), []string{"partition", "kill", "pause", "powerloss", "clock", ":stall", "members", ":posix"}, nil)
}

func TestFixedFieldsStay(t *testing.T) {
	c := raftConfig()
	setting := c.Trial.Target.Settings[0]
	c.Trial.Target.Defaults = harness.Defaults{Nodes: 3, Rate: 1}
	c.Fixed = spec.Trial{
		Workload: "set", Nemesis: "kill", Interval: time.Second, Rate: 77, Quiet: 1, Duration: 2, Recovery: 3, Timeout: 4, SyncTime: 5,
		Settings: map[string]string{setting.Name: setting.Values[0]},
	}
	for _, got := range drawAll(t, c, 50, 1, nil) {
		want := c.Fixed
		want.Nodes, want.Seed = 3, got.Seed
		got.Settings = map[string]string{setting.Name: got.Settings[setting.Name]}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatal(diff)
		}
	}
}

// A world that has real time and can only kill nodes.
type killingWorld struct{ cluster.World }

func (killingWorld) Name() string { return "real" }

func (killingWorld) Supports(_ context.Context, fault cluster.Fault) error {
	if fault == cluster.KillFault {
		return nil
	}
	return errors.ErrUnsupported
}

func TestConstraints(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	for name, test := range map[string]struct {
		edit            func(*Config)
		present, absent []string
	}{
		"services":  {func(c *Config) { c.Trial.Target.Services.Names = map[cluster.Node]string{"n1": "a", "n2": "b"} }, []string{"partition"}, []string{"--nodes", "bridge"}},
		"roles":     {func(c *Config) { c.Trial.Target.Roles = []harness.Role{{Name: "router"}} }, nil, []string{"--nodes", "members"}},
		"one node":  {func(c *Config) { c.Fixed.Nodes = 1 }, []string{"kill"}, []string{"partition:leader", "latency:all", "follower"}},
		"named":     {func(c *Config) { c.Fixed.Nemesis = "kill:n5" }, []string{"--nodes 5"}, []string{"--nodes 3", "--nodes 4"}},
		"interval":  {func(c *Config) { c.Fixed.Interval = time.Second }, []string{"@log"}, []string{"every="}},
		"fail fast": {func(c *Config) { c.Fixed.FailFast = true }, []string{"register"}, []string{"--workload set"}},
		"replay":    {func(c *Config) { c.Fixed.Replay = "runs/latest" }, nil, []string{"--nodes", "--nemesis", "--duration"}},
		"go trial": {func(c *Config) {
			c.KeepTrial, c.Trial.Nemesis, c.Trial.Workload, c.Trial.Nodes = true, nemesis.Kills("leader:for=1s"), workloads.Register{}, 3
		}, []string{"--rate", "--interval"}, []string{"--nodes", "--nemesis", "--workload"}},
		"real time": {
			func(c *Config) { c.Trial.World, c.Repeats = killingWorld{}, false },
			[]string{"kill", "--duration 10s"}, []string{"partition", "pause", "latency", "swap", "--sync-time", "--timeout", "--interval 150ms", "--duration 4s"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := raftConfig()
			test.edit(&c)
			wantDrawn(t, drawAll(t, c, 300, 1, nil), test.present, test.absent)
		})
	}
}

func TestLearningIsIndependentOfParallelism(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	var dirs []string
	for _, line := range []string{"voted for n1", "snapshot 7 saved", "truncated at 9"} {
		dir := t.TempDir()
		node := filepath.Join(dir, history.LogsDir, "n1")
		if err := errors.Join(os.MkdirAll(node, 0o755), os.WriteFile(filepath.Join(node, "stdout.log"), []byte(line), 0o644)); err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, dir)
	}
	runDir := func(index int) string { return dirs[min(index/20, 2)] }
	serial := drawAll(t, raftConfig(), 400, 1, runDir)
	if diff := cmp.Diff(flagsOf(serial), flagsOf(drawAll(t, raftConfig(), 400, 32, runDir))); diff != "" {
		t.Error(diff)
	}
	wantDrawn(t, serial, []string{`@log:"voted for"`, `@log:"snapshot.*saved"`, `@log:"truncated at"`}, nil)
}

func TestUnreachableFaultsBecomeRare(t *testing.T) {
	testtier.Full(t, "plans many trials")
	dir := t.TempDir()
	result := checker.Result{Coverage: []counts.Coverage{{Name: "clock", Faults: 1, Reach: counts.Unreachable}}}
	if err := runfiles.WriteJSON(filepath.Join(dir, history.ResultFile), result); err != nil {
		t.Fatal(err)
	}
	usual := strings.Count(flagsOf(drawAll(t, raftConfig(), 2000, 1, nil)), "clock")
	rare := strings.Count(flagsOf(drawAll(t, raftConfig(), 2000, 1, func(int) string { return dir })), "clock")
	if rare == 0 || rare > usual/5 {
		t.Errorf("%d seeds have clock faults, and usually %d", rare, usual)
	}
}

func TestDrawStopsWaitingWhenCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	m := New(ctx, raftConfig())
	cancel()
	if _, err := m.Draw(ctx, 99, 100); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestKeptWaitsPaceEverySeed(t *testing.T) {
	c := raftConfig()
	c.KeepTrial, c.Trial.Waits = true, []history.Wait{{Fault: 1, Length: time.Second}}
	for _, got := range drawAll(t, c, 20, 1, nil) {
		if got.Interval != 0 {
			t.Fatalf("%v has an interval, which turns the waits off", got.Flags())
		}
	}
}
