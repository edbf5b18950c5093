package roletest

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
)

func shortTrial(t *testing.T, world cluster.World, s service, faults string) harness.Trial {
	t.Helper()
	trial := newTrial(t, s, faults)
	trial.World, trial.Timeout = world, 5*time.Second
	trial.Quiet, trial.Duration, trial.Recovery = 500*time.Millisecond, 3*time.Second, 500*time.Millisecond
	return trial
}

// enoughReplies is how many replies a trial of [lossyTrial] loses at least, unless that takes over a minute.
const enoughReplies = 8

// untilLost goes on after the faults phase until enough replies have been lost. On a busy machine, the agents can
// need the whole phase to prepare one fault.
type untilLost struct{ harness.Nemesis }

func (n untilLost) Play(phase context.Context, stage harness.Stage) error {
	ctx, stop := context.WithCancel(context.WithoutCancel(phase))
	defer stop()
	var lost atomic.Int64
	stopIfDone := func() {
		if phase.Err() != nil && lost.Load() >= enoughReplies {
			stop()
		}
	}
	defer context.AfterFunc(phase, stopIfDone)()
	record := stage.Record
	stage.Record = func(event history.Event) {
		record(event)
		if event.Type == history.Heal {
			lost.Add(1)
			stopIfDone()
		}
	}
	stage.Duration = time.Minute
	err := n.Nemesis.Play(ctx, stage)
	if err == nil && lost.Load() == 0 {
		return errors.New("no reply was lost")
	}
	return err
}

// lossyTrial returns a short trial whose faults are all lost replies.
func lossyTrial(t *testing.T, world cluster.World, s service, faults string) harness.Trial {
	t.Helper()
	trial := shortTrial(t, world, s, faults)
	trial.Nemesis = untilLost{trial.Nemesis}
	return trial
}

// The server that retries applies exactly those increments twice whose replies were lost.
func TestLostReplyRepeatsAnUpdate(t *testing.T) {
	inEachWorld(t, func(t *testing.T, world cluster.World) {
		if world.Name() == docker.World().Name() {
			testtier.Nightly(t, "repeats the trials of netns, which has the same agent")
		}
		const faults = "lostreply:every=100ms:for=50ms"
		recorded, _ := run(t, lossyTrial(t, world, retry, faults), checker.NotAsClaimed)
		modes := xslices.Distinct(xslices.Map(injected(recorded), func(e history.Event) string { return e.Mode }))
		if len(modes) != 2 {
			t.Errorf("the lost replies had the modes %q, want both", modes)
		}

		// Without retries, the client of each lost reply gets an error, and no other does.
		recorded, result := run(t, lossyTrial(t, world, "", faults), checker.AsClaimed)
		unanswered := 0
		for o := range recorded.History.Each() {
			if strings.Contains(o.Error, "lost its store") {
				unanswered++
			}
		}
		row := xslices.Find(result.Coverage, func(row counts.Coverage) bool { return row.Name == family.LostReply.Name })
		if lost := int(row.Counts["lost_replies"]); lost == 0 || lost != unanswered {
			t.Errorf("%d replies count as lost, but %d calls failed", lost, unanswered)
		}
	})
}

// lostLinks returns the links on which replies were lost.
func lostLinks(recorded *history.Run) []string {
	links := xslices.FlatMap(injected(recorded), func(e history.Event) []string { return e.Links })
	return xslices.Distinct(slices.Sorted(slices.Values(links)))
}

// The servers poll the store's main port, where a lost reply does no harm, and retry their updates on its other one.
func TestLostReplyOnOnePort(t *testing.T) {
	inEachWorld(t, func(t *testing.T, world cluster.World) {
		if world.Name() == docker.World().Name() {
			testtier.Nightly(t, "repeats the trials of netns, which has the same agent")
		}
		const system = retry + " " + polls
		for port, want := range map[string]checker.Conformance{"main": checker.AsClaimed, storePort: checker.NotAsClaimed} {
			trial := lossyTrial(t, world, system, "lostreply:reset:every=100ms:port="+port)
			recorded, _ := run(t, trial, want)
			if stored, err := history.ReadManifest(recorded.Dir); err != nil || stored.Version != fileversion.Trial {
				t.Errorf("the run has version %d (%v)", stored.Version, err)
			}
			replay, err := nemesis.Replay(recorded.Events)
			if err != nil {
				t.Fatal(err)
			}
			trial.Nemesis = untilLost{replay}
			trial.Dir = t.TempDir()
			run(t, trial, want)
		}
	})
}

func TestLostReplyPrefersRepliesToTheNamedNode(t *testing.T) {
	inEachWorld(t, func(t *testing.T, world cluster.World) {
		if world.Name() == docker.World().Name() {
			testtier.Nightly(t, "repeats the trials of netns, which has the same agent")
		}
		// The store answers the polls of every server, and calls nobody. N2 polls it, and answers the polls of n3.
		for victim, want := range map[string]string{"n2": "n1>n2", "n1": "n1>n[234]"} {
			recorded, _ := run(t, lossyTrial(t, world, polls, "lostreply:"+victim+":reset:every=100ms"), checker.AsClaimed)
			links := lostLinks(recorded)
			unwanted := func(link string) bool { return !regexp.MustCompile(want).MatchString(link) }
			if len(links) == 0 || slices.ContainsFunc(links, unwanted) {
				t.Errorf("lostreply:%s lost replies on %q, want %s", victim, links, want)
			}
		}
	})
}

// A partition that begins and ends around a lost reply must not stay on that one's port.
func TestLostReplyLeavesItsPortWhole(t *testing.T) {
	trial := shortTrial(t, sim.World(), "", "none")
	step := func(text string, at, length time.Duration) nemesis.Step {
		fault, err := nemesis.Parse(text, 0)
		if err != nil {
			t.Fatal(err)
		}
		return nemesis.Step{Fault: fault.(nemesis.Schedule), At: at * time.Millisecond, For: length * time.Millisecond}
	}
	trial.Nemesis = nemesis.Script{step("lostreply:n2:hang:writes=1:port=store", 0, 800), step("partition:n2:reset", 500, 1000)}
	recorded, _ := run(t, trial, checker.AsClaimed)
	if len(injected(recorded)) != 2 {
		t.Fatalf("injected %v, want both faults", injected(recorded))
	}
	for o := range recorded.History.Each() {
		if o.Invoke > recorded.Healed()+time.Second && o.Outcome != history.OK {
			t.Fatalf("%v failed after the faults", o)
		}
	}
}

func TestLostReplyToAClient(t *testing.T) {
	recorded, result := run(t, shortTrial(t, sim.World(), retry, "lostreply:clients-all:reset:every=300ms"), checker.AsClaimed)
	if lost := len(injected(recorded)); lost == 0 || result.Statistics.Unknown != lost {
		t.Errorf("%d replies were lost, and %d operations have an unknown outcome", lost, result.Statistics.Unknown)
	}
}

func TestFaultOnOnePort(t *testing.T) {
	inEachWorld(t, func(t *testing.T, world cluster.World) {
		const delay = 200 * time.Millisecond
		// The main port is cut throughout, which nobody notices. The store's own is slow only for n2.
		faults := "partition:all:silent:port=main:for=always,latency:n2:to=db:port=store:delay=200ms:for=always"
		recorded, _ := run(t, shortTrial(t, world, "", faults), checker.AsClaimed)
		began, ended := injected(recorded)[1].Time, recorded.PhaseBegins(history.Recovery)-time.Second
		took := map[cluster.Node][]time.Duration{}
		for o := range recorded.History.Each() {
			if began < o.Invoke && o.Invoke < ended && o.Answered() {
				took[o.Node] = append(took[o.Node], o.Complete-o.Invoke)
			}
		}
		if len(took) != 3 {
			t.Fatalf("%d servers answered during the faults, want all", len(took))
		}
		median := func(node cluster.Node) time.Duration {
			return slices.Sorted(slices.Values(took[node]))[len(took[node])/2]
		}
		_, virtual := world.(worlds.Virtual)
		for _, other := range []cluster.Node{"n3", "n4"} {
			// A busy machine delays all servers, so only the difference is known in real time.
			if median("n2") < median(other)+delay || virtual && slices.Max(took[other]) > delay/10 {
				t.Errorf("operations took %v via n2, and %v via %s", took["n2"], took[other], other)
			}
		}
	})
}

func TestUnknownPortIsRefused(t *testing.T) {
	_, _, err := harness.Run(t.Context(), newTrial(t, "", "latency:all:port=peer"))
	if want := `has no port "peer" (it has: main, store)`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}
