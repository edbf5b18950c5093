package failedrun

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// injected returns the events of a fault that lasts for a second. Its number is the second at which it begins.
func injected(at int, family, node string, part episode.Part) []history.Event {
	inject := history.Event{
		Type: history.Inject, Fault: at, Family: family, Time: time.Duration(at) * time.Second, Nodes: []string{node},
		Episode: part.Episode, Purpose: string(part.Purpose),
	}
	heal := inject
	heal.Type, heal.Time = history.Heal, inject.Time+time.Second
	return []history.Event{inject, heal}
}

// missedAt returns a case in which n2 has missed a write of the given second, as a read shows much later.
func missedAt(at time.Duration, faults ...[]history.Event) *Case {
	write := history.Operation{Node: "n1", Kind: history.Write, Key: "k", Input: history.Ints(1), Invoke: at, Complete: at + time.Millisecond, Outcome: history.OK}
	read := history.Operation{Node: "n2", Kind: history.Read, Key: "k", Invoke: time.Minute, Complete: time.Minute + time.Millisecond, Outcome: history.OK}
	run := &history.Run{Events: xslices.FlatMap(faults, func(events []history.Event) []history.Event { return events })}
	return &Case{Run: run, Violation: anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "k", Witness: []history.Operation{write, read}}}
}

func TestSearchStartsFromTheEpisodeThatHidTheUpdate(t *testing.T) {
	part := func(number int, purpose episode.Purpose) episode.Part {
		return episode.Part{Episode: number, Purpose: purpose}
	}
	c := missedAt(12500*time.Millisecond,
		injected(2, "pause", "n2", part(1, episode.Outage)),
		injected(4, "partition", "n1", part(1, episode.Promotions)),
		injected(10, "slowdisk", "n2", part(2, episode.Second)),
		injected(12, "pause", "n2", part(2, episode.Outage)),
		injected(20, "kill", "n3", part(3, episode.Outage)),
		injected(22, "partition", "n3", part(3, episode.Promotions)),
		injected(24, "partition", "n1", part(3, episode.Promotions)),
		injected(32, "partition", "n1", part(4, episode.Promotions)))
	events := c.events(inspect.Trace{})
	got := xslices.Map(hunches(events)[:2], func(kept []int) string { return fmt.Sprint(c.selection(events, kept).Parts) })
	want := []string{"[{2 outage} {3 promotions}]", "[{2 outage} {3 promotions} {2 second}]"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if parts := c.selection(events, nil).Parts; parts == nil || len(parts) > 0 {
		t.Errorf("a replay without any event plays %#v, but nil would play all", parts)
	}
}

func TestEarlierFaultDoesNotStandInForTheOneThatDidTheHarm(t *testing.T) {
	c := missedAt(12500*time.Millisecond, injected(2, "pause", "n3", episode.Part{}), injected(12, "pause", "n2", episode.Part{}))
	const linked = 0
	for exactUntil, want := range map[time.Duration]string{
		0:                "pause of n2 from 12.000 s to 13.000 s", // The replay had another witness.
		12 * time.Second: "pause of n3 from 2.000 s to 3.000 s",   // The harm was done before the replay differed.
	} {
		events := c.events(inspect.Trace{})
		search := newReduction(xslices.Map(events, func(e event) weight { return e.weight }))
		search.add([]attempt{{omitted: []int{linked}, exactUntil: exactUntil, failed: true}})
		search.finished = true
		if found := findingsOf(events, search, 1).cause(c, inspect.Trace{}); len(found.Events) != 1 || found.Events[0].Text != want {
			t.Errorf("exact until %v: got %v, want %s", exactUntil, found.Events, want)
		}
	}
}

func TestShrunkRunTakesOverTheFindingsThatFitIt(t *testing.T) {
	harmful, other := injected(12, "pause", "n2", episode.Part{}), injected(2, "kill", "n3", episode.Part{})
	events := missedAt(12500*time.Millisecond, other, harmful).events(inspect.Trace{})
	found := findings{events: events, kept: []int{0}, need: needing(1, 0), replays: 7}

	earlier := injected(5, "pause", "n1", episode.Part{})
	earlier[0].Fault, earlier[1].Fault = harmful[0].Fault, harmful[0].Fault
	small := missedAt(5500*time.Millisecond, other, earlier)
	carried, fits := found.carryOver(small.events(inspect.Trace{}))
	if got := carried.cause(small, inspect.Trace{}); !fits || len(got.Events) != 1 || got.Events[0].Text != "pause of n1 from 5.000 s to 6.000 s" {
		t.Errorf("got %+v (fits: %v), want the same fault as the shrunk run has it", got, fits)
	}
	if _, fits := found.carryOver(missedAt(time.Second, other).events(inspect.Trace{})); fits {
		t.Error("the findings fit a run that fails without the needed fault")
	}
}

func TestReplayOfAnOverlapKeepsItsFaultToTheEnd(t *testing.T) {
	cut := injected(2, "partition", "n1", episode.Part{})
	cut[1].Time = 20 * time.Second
	c := &Case{Run: &history.Run{Events: cut}, Violation: anomaly.Violation{Anomaly: "broken: one leader within 5s", Node: "n1", Time: 4 * time.Second}}
	if end := c.shortestPlan(c.events(inspect.Trace{})).End; end < cut[1].Time {
		t.Errorf("the replay heals at %v, but the original only at %v", end, cut[1].Time)
	}
}
