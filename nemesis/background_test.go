package nemesis

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func isClock(f fault) bool { return f.family == &clock }

func TestClockFaultsRunBesideTheOthers(t *testing.T) {
	for _, others := range []string{"partition", "kill,pause,latency", "partition,overlap", "kill:for=10ms"} {
		for seed := range uint64(20) {
			alone, _ := mustPlan(t, parse(t, others, 0), 5, 20*time.Second, seed)
			faults, _ := mustPlan(t, parse(t, "clock,"+others, 0), 5, 20*time.Second, seed)
			clocks := xslices.Filter(faults, isClock)
			rest := inOrder(slices.DeleteFunc(faults, isClock))
			if diff := cmp.Diff(lines(alone), lines(rest)); diff != "" {
				t.Fatalf("%s, seed %d: clock changed the other faults (-without +with):\n%s", others, seed, diff)
			}
			if len(clocks) != len(rest) {
				t.Fatalf("%s, seed %d: %d clock faults beside %d others", others, seed, len(clocks), len(rest))
			}
			for i, c := range clocks {
				begins := slices.ContainsFunc(rest, func(f fault) bool { return f.begin < c.begin && c.begin < f.end })
				met := xslices.Count(rest, func(f fault) bool { return f.begin < c.end && c.begin < f.end })
				if !begins || met < min(backgroundSpan, len(clocks)-i) || c.end > 20*time.Second {
					t.Errorf("%s, seed %d: %s meets %d of %q", others, seed, lines([]fault{c}), met, lines(rest))
				}
			}
		}
	}
}

func TestClockFaultsKeepTheirOwnTiming(t *testing.T) {
	for _, test := range []struct {
		text  string
		nodes int
	}{
		{"clock", 5},
		{"partition,clock", 1}, // which has no partitions
		{"partition:for=always,clock", 5},
		{"partition,clock:for=100ms", 5},
		{"partition,clock:every=5s", 5},
		{`partition,clock@log:"elected"`, 5},
	} {
		faults, _ := mustPlan(t, parse(t, test.text, 0), test.nodes, time.Minute, 1)
		if !slices.ContainsFunc(faults, isClock) || slices.ContainsFunc(faults, func(f fault) bool { return f.background }) {
			t.Errorf("%s on %d nodes: %q", test.text, test.nodes, lines(faults))
		}
	}
}

// A partition is held when it is due to be healed, and the clocks stay wrong meanwhile.
func TestBackgroundFaultsMoveWithPacing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(5)
		stage := f.stage(9*time.Second, 1)
		stage.Pace = func(_ context.Context, next history.Event) time.Duration {
			if next.Family == clock.Name {
				t.Errorf("the stage was asked about %+v", next)
			}
			if next.Type == history.Inject {
				return 0
			}
			f.mu.Lock()
			if len(f.clocks) == 0 {
				t.Errorf("all clocks are right when fault %d is held", next.Fault)
			}
			f.mu.Unlock()
			time.Sleep(time.Minute)
			return time.Minute
		}
		f.after = func(e history.Event) {
			if e.Type == history.Inject && e.Family == clock.Name && len(f.links) == 0 {
				t.Errorf("fault %d began outside a partition", e.Fault)
			}
		}
		wantHealed(t, f, parse(t, "partition,clock", 0).Play(t.Context(), stage))
		if got := f.count(history.Inject); got != 12 {
			t.Errorf("%d faults: %q", got, f.told())
		}
	})
}

func TestBackgroundFaultsHitTheLeaderThatWasCutOff(t *testing.T) {
	for name, duringCut := range map[string]func() (cluster.Node, error){
		"replaced":   func() (cluster.Node, error) { return "n2", nil },
		"leaderless": func() (cluster.Node, error) { return "", errors.New("election") },
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			f.leader = func() (cluster.Node, error) {
				if len(f.links) > 0 {
					return duringCut()
				}
				return "n1", nil
			}
			wantHealed(t, f, parse(t, "partition:leader,clock:leader", 0).Play(t.Context(), f.stage(9*time.Second, 1)))
			for _, e := range f.events[1:] {
				if e.Type == history.Skip || !slices.Equal(e.Nodes, []string{"n1"}) {
					t.Fatalf("%s: %q", name, f.told())
				}
			}
		})
	}
}

func TestBackgroundFaultsDoNotHideAnotherCut(t *testing.T) {
	details := func(text string) (all []string) {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			stage := f.stage(9*time.Second, 1)
			stage.Leader = nil
			stage.Pace = func(_ context.Context, next history.Event) time.Duration {
				all = append(all, next.Detail)
				return 0
			}
			wantHealed(t, f, parse(t, text, 0).Play(t.Context(), stage))
		})
		return all
	}
	if want, got := details("partition:leader"), details("partition:leader,clock"); want[1] == "" || !slices.Equal(want, got) {
		t.Errorf("without clock: %q\nwith clock: %q", want, got)
	}
}

// The checker calls a run vacuous if a named family was skipped as a whole, which is without a shape.
func TestUnsupportedClocksLeaveTheOtherFaults(t *testing.T) {
	for word, want := range map[string]string{"clock": "0s skip clock shared clock", "clock:if-supported": "0s skip clock if-supported shared clock"} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			f.lacks = map[cluster.Fault]error{cluster.ClockFault: errors.New("shared clock")}
			wantHealed(t, f, parse(t, "partition,"+word, 0).Play(t.Context(), f.stage(9*time.Second, 1)))
			if f.told()[0] != want || f.count(history.Inject) != 6 {
				t.Errorf("%s: %q", word, f.told())
			}
		})
	}
}
