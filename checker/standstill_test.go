package checker

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// standstillRun returns a trial of three nodes in which nothing is served while n1 is down, from 10 s to 60 s.
func standstillRun() *history.Run {
	const s = time.Second
	nodes := []string{"n1", "n2", "n3"}
	run := &history.Run{
		Manifest: history.Manifest{
			Version: history.Version, Nodes: nodes, Defaults: defaults.All(), File: "store.yaml", Timeout: s, RatePerSecond: 10, World: "process",
		},
		Events: []history.Event{
			{Time: 5 * s, Type: history.PhaseBegins, Phase: history.Faults},
			{Time: 10 * s, Type: history.Inject, Fault: 1, Family: "kill", Nodes: nodes[:1]},
			{Time: 60 * s, Type: history.Heal, Fault: 1, Family: "kill", Nodes: nodes[:1]},
			{Time: 61 * s, Type: history.PhaseBegins, Phase: history.Recovery},
			{Time: 70 * s, Type: history.PhaseBegins, Phase: history.Final},
			{Time: 72 * s, Type: history.PhaseBegins, Phase: history.Done},
		},
	}
	var latest int64
	for i := range 710 {
		at := time.Duration(i+1) * s / 10
		o := history.Operation{Process: i % 3, Node: nodes[i%3], Key: "k", Invoke: at, Complete: at + time.Millisecond, Outcome: history.OK}
		switch {
		case at >= 10*s && at <= 60*s:
			o.Kind, o.Input = history.Write, history.Ints(int64(i))
			o.Outcome, o.Error = history.Fail, "no quorum"
		case i%2 == 0 && at < 69*s:
			latest = int64(i)
			o.Kind, o.Input = history.Write, history.Ints(latest)
		default:
			o.Kind, o.Output = history.Read, history.Ints(latest)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func TestWhatExplainsAStandstill(t *testing.T) {
	const s = time.Second
	beside := func(fault history.Event, from, to time.Duration) func(*history.Run) {
		return func(run *history.Run) {
			fault.Fault = 2
			inject, heal := fault, fault
			inject.Type, inject.Time = history.Inject, from
			heal.Type, heal.Time = history.Heal, to
			addEvents(run, inject, heal)
		}
	}
	clock := func(offset time.Duration) history.Event {
		return history.Event{Family: "clock", Nodes: []string{"n2"}, Clock: &cluster.Clock{Offset: offset}}
	}
	stall := func(took time.Duration) func(*history.Run) {
		return func(run *history.Run) { addEvents(run, history.Event{Time: 50 * s, Type: history.Stall, Took: took}) }
	}
	roles := func(dependencies ...string) func(*history.Run) {
		return func(run *history.Run) {
			run.Manifest.Roles = map[string]string{"n1": "db", "n2": "api", "n3": "api"}
			run.Manifest.ServingRoles = []string{"api"}
			run.Manifest.DependencyRoles = dependencies
		}
	}
	twoMembers := func(from, to time.Duration) func(*history.Run) {
		return func(run *history.Run) {
			all := run.Manifest.Nodes
			addEvents(run, history.Event{Time: from, Type: history.Members, Nodes: all[:2]}, history.Event{Time: to, Type: history.Members, Nodes: all})
		}
	}
	for name, c := range map[string]struct {
		change func(*history.Run)
		want   Conformance
	}{
		"nothing":                   {func(*history.Run) {}, NotAsClaimed},
		"a declaration":             {func(run *history.Run) { run.Manifest.NoFailover = true }, AsClaimed},
		"an earlier release":        {func(run *history.Run) { run.Manifest.Defaults = nil }, AsClaimed},
		"a longer timeout":          {func(run *history.Run) { run.Manifest.Timeouts.Failover = time.Minute }, AsClaimed},
		"the only node of a role":   {roles(), AsClaimed},
		"a dependency":              {roles("db"), AsClaimed},
		"a wrong clock":             {beside(clock(s), 8*s, 40*s), AsClaimed},
		"an earlier wrong clock":    {beside(clock(time.Hour), 6*s, 9*s), NotAsClaimed},
		"a briefly wrong clock":     {beside(clock(s), 8*s, 12*s), NotAsClaimed},
		"a deadline by wrong clock": {beside(clock(time.Hour), 8*s, 12*s), AsClaimed},
		"a second absence":          {beside(history.Event{Family: "pause", Nodes: []string{"n2"}}, 20*s, 40*s), AsClaimed},
		"two members at the time":   {twoMembers(6*s, 62*s), AsClaimed},
		"two members before it":     {twoMembers(6*s, 8*s), NotAsClaimed},
		"a long stall":              {stall(20 * s), Undecided},
		"a short stall":             {stall(s), NotAsClaimed},
	} {
		run := standstillRun()
		c.change(run)
		result := Check(t.Context(), run, Register, Options{})
		if result.AsClaimed != c.want || result.Shows(anomaly.NoFailover) != (c.want == NotAsClaimed) {
			t.Errorf("%s: got %s (%s) with %+v, want %s", name, result.AsClaimed, result.Why(), result.Violations, c.want)
		} else if c.want == NotAsClaimed && !strings.HasSuffix(result.Violations[0].Sentence, "add failover: false to store.yaml.") {
			t.Errorf("%s: got %s", name, result.Violations[0].Sentence)
		}
	}
}

func addEvents(run *history.Run, events ...history.Event) {
	run.Events = append(run.Events, events...)
	slices.SortStableFunc(run.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
}
