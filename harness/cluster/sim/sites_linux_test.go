//go:build amd64 || arm64

package sim

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// lineOf returns the line of testdata/cachedstore that ends with a comment.
func lineOf(t *testing.T, comment string) int {
	t.Helper()
	source, err := os.ReadFile("testdata/cachedstore/main.go")
	must(t, err)
	return 1 + slices.IndexFunc(strings.Split(string(source), "\n"), func(line string) bool { return strings.HasSuffix(line, "// "+comment) })
}

// seedWith returns the first seed that has a level of delays.
func seedWith(level delayLevel) (seed uint64) {
	for seed = 1; delayLevelOf(seed) != level; seed++ {
	}
	return seed
}

// tryCachedStore runs a trial without random delays.
func tryCachedStore(t *testing.T, bug string, faults harness.Nemesis) (*history.Run, checker.Result) {
	t.Helper()
	return tryCachedStoreSeed(t, bug, faults, seedWith(delayLevel{}), 200)
}

func tryCachedStoreSeed(t *testing.T, bug string, faults harness.Nemesis, seed uint64, rate float64) (*history.Run, checker.Result) {
	t.Helper()
	run, result, err := harness.Run(t.Context(), cachedStoreTrial(t, bug, faults, seed, rate))
	must(t, err)
	return run, result
}

func cachedStoreTrial(t *testing.T, bug string, faults harness.Nemesis, seed uint64, rate float64) harness.Trial {
	return harness.Trial{
		World: World(), Workload: workloads.Register{Keys: 2}, Nemesis: faults, Nodes: 1, Concurrency: 5, Rate: rate, Duration: 3 * time.Second, Seed: seed,
		Dir: filepath.Join(t.TempDir(), "run"),
		Target: harness.Target{
			Name: "cachedstore", Lacks: []history.Kind{history.CompareAndSet}, NoFailover: true,
			Program: func(p cluster.Place) cluster.Program {
				return cluster.Program{Package: "./testdata/cachedstore", Args: []string{p.Listen, bug}}
			},
			Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return storeClient{c.Address(node), &http.Client{Transport: &http.Transport{}}}, nil
			},
		},
	}
}

func parsed(t *testing.T, format string, arguments ...any) harness.Nemesis {
	t.Helper()
	faults, err := nemesis.Parse(fmt.Sprintf(format, arguments...), 0)
	must(t, err)
	return faults
}

func eventsOf(run *history.Run, what history.EventType) []history.Event {
	return slices.DeleteFunc(slices.Clone(run.Events), func(e history.Event) bool { return e.Type != what })
}

func TestProgramFaultsAtSites(t *testing.T) {
	wantProcesses(t)
	for _, test := range []struct {
		bug, fault, comment, operation string
		harmless                       string // a fault at the same line that does not expose the bug
	}{
		{"in-place", "kill:writer:for=5ms:every=300ms@before", "write", "file change", "kill:writer:for=5ms:every=300ms@after"},
		{"ignored-error", "eio:call:for=100ms:every=300ms@before", "write", "file change", "kill:writer:for=5ms:every=300ms@before"},
		{"late-fill", "pause:goroutine:for=100ms:every=200ms@before", "fill", "lock", "kill:writer:for=5ms:every=300ms@before"},
	} {
		t.Run(test.bug, func(t *testing.T) {
			line := lineOf(t, test.comment)
			faults := parsed(t, "%s:cachedstore/main.go:%d", test.fault, line)
			run, result := tryCachedStore(t, test.bug, faults)
			if len(result.Violations) == 0 {
				t.Fatalf("no violation; the events are %+v", run.Events)
			}
			want := fmt.Sprintf("n1 was just before the %s at github.com/rashomon-io/rashomon/harness/cluster/sim/testdata/cachedstore/main.go:%d", test.operation, line)
			if got := eventsOf(run, history.Inject)[0].Moment.String(); got != want {
				t.Errorf("the fault is recorded as %q, want %q", got, want)
			}
			replay, err := nemesis.Replay(run.Events)
			must(t, err)
			if _, result := tryCachedStore(t, test.bug, replay); len(result.Violations) == 0 {
				t.Error("the replay has no violation")
			}
			for bug, faults := range map[string]harness.Nemesis{"none": faults, test.bug: parsed(t, "%s:main.go:%d", test.harmless, line)} {
				if run, result := tryCachedStore(t, bug, faults); result.AsClaimed != checker.AsClaimed || len(eventsOf(run, history.Inject)) < 3 {
					t.Errorf("bug %s with %s: %s (%s), with %d faults", bug, faults.Name(), result.Judgement(), result.Why(), len(eventsOf(run, history.Inject)))
				}
			}
		})
	}
}

func TestProgramSyncVisitsItsCallers(t *testing.T) {
	wantProcesses(t)
	for _, test := range []struct {
		bug, comment string
		want         checker.Conformance
		faults       bool
	}{
		{"early-rename", "publish", checker.NotAsClaimed, true},
		{"synced", "complete", checker.AsClaimed, true},
		{"synced", "publish", checker.Undecided, false}, // the helper runs, but has another caller
	} {
		run, result := tryCachedStore(t, test.bug, parsed(t, "powerloss:writer:for=5ms:every=300ms@after:main.go:%d", lineOf(t, test.comment)))
		if injected := len(eventsOf(run, history.Inject)); result.AsClaimed != test.want || injected > 0 != test.faults {
			t.Errorf("%s at %s: %s (%s) with %d faults, want %s", test.bug, test.comment, result.AsClaimed, result.Why(), injected, test.want)
		}
	}
}

func TestProgramIsCrashedBetweenItsSteps(t *testing.T) {
	wantProcesses(t)
	for _, test := range []struct {
		bug, crash, site string
		want             checker.Conformance
	}{
		{"in-place", "kill", "before:change#2", checker.NotAsClaimed},
		{"early-rename", "powerloss", ":sync", checker.NotAsClaimed},
		{"none", "kill", "before:change#2", checker.AsClaimed},
		{"synced", "powerloss", ":sync", checker.AsClaimed},
	} {
		// One episode shows early-rename in about two thirds of the seeds, so six miss it in one of several hundred.
		episodes := strings.Repeat(",episode:one:pause:return="+test.crash, 6)
		trial := cachedStoreTrial(t, test.bug, parsed(t, "%s", episodes[1:]), seedWith(delayLevel{}), 200)
		trial.Duration = 0 // It then lasts as long as the episodes.
		run, result, err := harness.Run(t.Context(), trial)
		must(t, err)
		injected := eventsOf(run, history.Inject)
		if len(injected) < 2 || injected[1].Moment == nil || !strings.HasSuffix(injected[1].Moment.Site, test.site) {
			t.Fatalf("%s: got %+v, want a crash at %s after the pause", test.bug, injected, test.site)
		}
		if result.AsClaimed != test.want {
			t.Errorf("%s: %s (%s), want %s", test.bug, result.AsClaimed, result.Why(), test.want)
		}
		// What a power loss keeps is random, so a replay by time repeats only the moments.
		replay, err := nemesis.Replay(run.Events)
		must(t, err)
		replayed, _ := tryCachedStore(t, test.bug, replay)
		if again := eventsOf(replayed, history.Inject); len(again) < 2 || again[1].Moment.String() != injected[1].Moment.String() {
			t.Errorf("%s: the replay has %+v, want a crash when %s", test.bug, again, injected[1].Moment)
		}
	}
}

func TestProgramDelaysExposeARace(t *testing.T) {
	wantProcesses(t)
	most := delayLevels[len(delayLevels)-1]
	for _, test := range []struct {
		bug    string
		delays delayLevel
		want   checker.Conformance
	}{
		{"late-fill", most, checker.NotAsClaimed}, {"late-fill", delayLevel{}, checker.AsClaimed}, {"none", most, checker.AsClaimed},
	} {
		// A write must arrive within one short delay, which takes a high rate.
		if _, result := tryCachedStoreSeed(t, test.bug, parsed(t, "none"), seedWith(test.delays), 1000); result.AsClaimed != test.want {
			t.Errorf("bug %s with delays every %v: %s, want %s", test.bug, test.delays.gap, result.AsClaimed, test.want)
		}
	}
}

func TestProgramCountsVisits(t *testing.T) {
	wantProcesses(t)
	const visit = 50
	line := lineOf(t, "receive")
	run, _ := tryCachedStore(t, "none", parsed(t, "pause:goroutine:for=always@after:main.go:%d#%d,eio:call:for=always@before:main.go:%[1]d,kill:writer@before:store/main.go:%[1]d", line, visit))
	injected := eventsOf(run, history.Inject)
	if len(injected) != 1 {
		t.Fatalf("got the faults %+v, want only the stall", injected)
	}
	skipped := fmt.Sprintf("%+v", eventsOf(run, history.Skip))
	for _, reason := range []string{"only a call on a file can fail", "no visit from any node reached before:store/main.go"} {
		if !strings.Contains(skipped, reason) {
			t.Errorf("no fault was skipped because %s: %s", reason, skipped)
		}
	}
	visits, err := sites.ReadVisits(filepath.Join(run.Dir, history.LogsDir))
	must(t, err)
	i := slices.IndexFunc(visits, func(v sites.Visits) bool { return v.Line == line && v.Kind == sites.Channel })
	if i < 0 || visits[i].Starting+visits[i].Running != visit {
		t.Errorf("got the visits %+v, want %d at line %d before the stall", visits, visit, line)
	}
}

func TestProgramHoldsAtASite(t *testing.T) {
	wantProcesses(t)
	testtier.Nightly(t, "builds another program")
	const pkg = "./testdata/forwarder"
	source, err := os.ReadFile(pkg + "/tally/tally.go")
	must(t, err)
	before, _, _ := strings.Cut(string(source), "// request")
	text := fmt.Sprintf("latency:writer-out:stall:for=1500ms@before:tally.go:%d", 1+strings.Count(before, "\n"))
	checkForwarder(t, pkg, 500*time.Millisecond, text)
	checkForwarder(t, pkg, 0, "loss:all:cut:writes=4")

	run, _ := tryForwarder(t, pkg, time.Hour, parsed(t, "%s", text), t.TempDir())
	for _, e := range eventsOf(run, history.Inject) {
		if !slices.Equal(e.Links, []string{"n2>n1"}) || e.Write.Waited != 0 {
			t.Errorf("the fault is not at the site's write: %+v, %+v", e, e.Write)
		}
	}
}
