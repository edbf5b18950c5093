package roletest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func shortTrial(t *testing.T, world cluster.World, s service, faults string) harness.Trial {
	t.Helper()
	trial := newTrial(t, s, faults)
	trial.World, trial.Timeout = world, 5*time.Second
	trial.Quiet, trial.Duration, trial.Recovery = 500*time.Millisecond, 3*time.Second, 500*time.Millisecond
	return trial
}

// The server that retries applies exactly those increments twice whose replies were lost.
func TestLostReplyRepeatsAnUpdate(t *testing.T) {
	inEachWorld(t, func(t *testing.T, world cluster.World) {
		if world.Name() == docker.World().Name() {
			testtier.Nightly(t, "repeats the trials of netns, which has the same agent")
		}
		const faults = "lostreply:every=100ms:for=50ms"
		recorded, _ := run(t, shortTrial(t, world, retry, faults), checker.NotAsClaimed)
		modes := xslices.Distinct(xslices.Map(injected(recorded), func(e history.Event) string { return e.Mode }))
		if len(modes) != 2 {
			t.Errorf("the lost replies had the modes %q, want both", modes)
		}

		// Without retries, the client of each lost reply gets an error, and no other does.
		recorded, result := run(t, shortTrial(t, world, "", faults), checker.AsClaimed)
		unanswered := 0
		for o := range recorded.History.Each() {
			if strings.Contains(o.Error, "lost its store") {
				unanswered++
			}
		}
		row := xslices.Find(result.Coverage, func(row counts.Coverage) bool { return row.Name == history.FamilyLostReply.Name })
		if lost := int(row.Counts["lost_replies"]); lost == 0 || lost != unanswered {
			t.Errorf("%d replies count as lost, but %d calls failed", lost, unanswered)
		}
	})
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
		_, virtual := world.(cluster.Virtual)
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
