package sim

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

func TestTracedThreadsSwitchAtLocks(t *testing.T) {
	guest := compile(t, "testdata/concurrent.c")
	count := func(lock, variant string, seed uint64) string {
		test := traced(guest, lock, variant)
		test.seed = seed
		test.act = func(_ context.Context, s *simulation) error {
			if untested := s.Untested(); !slices.Equal(untested, []string{simlimits.Races}) {
				t.Errorf("not tested: %q", untested)
			}
			time.Sleep(10 * time.Second)
			return nil
		}
		run := test.run(t)
		run.want(t, "lost ")
		return run.output()
	}
	for _, lock := range []string{"mutex", "spin"} {
		found := 0
		for seed := uint64(1); seed <= 40 && found < 2; seed++ {
			output := count(lock, "gap", seed)
			if strings.HasPrefix(output, "lost 0 ") {
				continue
			}
			found++
			if again := count(lock, "gap", seed); again != output {
				t.Errorf("%s, seed %d: %q, and then %q", lock, seed, output, again)
			}
			dependency := traced(guest, lock, "gap")
			dependency.seed, dependency.dependency, dependency.act = seed, true, sleep(10*time.Second)
			dependency.run(t).want(t, "lost 0 ")
			if correct := count(lock, "held", seed); !strings.HasPrefix(correct, "lost 0 ") {
				t.Errorf("%s, seed %d: the correct program %s", lock, seed, correct)
			}
		}
		if found == 0 {
			t.Errorf("%s: no seed switched threads between two critical sections", lock)
		}
	}
}

func TestTracedReplayWithoutDelaysDoesNotSwitchAtLocks(t *testing.T) {
	test := traced(compile(t, "testdata/concurrent.c"), "mutex", "gap")
	test.plan = new(inspect.Plan)
	test.plan.Only.Delays = []string{}
	for test.seed = 1; test.seed <= 12; test.seed++ {
		test.run(t).want(t, "lost 0 ")
	}
}

func TestTracedWaitsFollowTheWallClock(t *testing.T) {
	guest := compile(t, "testdata/concurrent.c")
	for _, wait := range []string{"sleep", "futex", "timer", "relative"} {
		for jump, want := range map[time.Duration]string{-3 * time.Second: "waited 8 s", time.Hour: "waited 2 s"} {
			if wait == "relative" {
				want = "waited 5 s"
			}
			test := traced(guest, "wall", wait)
			test.act = func(ctx context.Context, s *simulation) error {
				defer time.Sleep(10 * time.Second)
				return s.SetClock(ctx, "n1", cluster.Clock{Offset: jump})
			}
			if got := test.run(t).output(); got != want {
				t.Errorf("%s, with a jump of %v after 2 s: %q, want %q", wait, jump, got, want)
			}
		}
	}
}

func TestTracedMemoryCountsAllProcesses(t *testing.T) {
	guest := compile(t, "testdata/concurrent.c")
	run := func(variant string) programRun {
		return programTest{act: sleep(time.Second), edit: func(p *cluster.Program) {
			p.Path, p.Args, p.SimulatedMemory = guest, []string{"memory", variant}, 64<<20
		}}.run(t)
	}
	run("shared").want(t)
	if escapes := run("private").escapes; len(escapes) != 1 || !strings.Contains(escapes[0], "processes together") {
		t.Errorf("escapes %q, want one about the sum", escapes)
	}
}
