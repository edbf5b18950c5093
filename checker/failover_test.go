package checker

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// A kill that causes a failover says nothing about partitions.
func TestFailoverIsTrackedByFamily(t *testing.T) {
	const s = time.Second
	failover := history.Event{Time: 61 * s, Type: history.Failover, Fault: 2, Leader: "n3"}
	limit := history.Event{Time: 61 * s, Type: history.Waited, Fault: 2, Detail: history.ForFailover, Reason: "no failover within the limit"}
	for name, c := range map[string]struct {
		paced, declared bool
		during          []history.Event
		want            Conformance
		text            string // in the caveats or the reason
	}{
		"too short":     {paced: true, want: AsClaimed, text: "without causing a failover (partition)"},
		"fixed timing":  {want: AsClaimed, text: "with the fixed timing, no fault on the leader lasted until a failover (partition)"},
		"compared":      {during: []history.Event{{Time: 61 * s, Type: history.Skip, Case: cases.Follower}}, want: AsClaimed, text: "without causing a failover (partition)"},
		"limit reached": {paced: true, during: []history.Event{limit}, want: AsClaimed, text: "without causing a failover (partition)"},
		"failed over":   {paced: true, during: []history.Event{failover}, want: AsClaimed},
		"declared":      {paced: true, declared: true, want: AsClaimed},
	} {
		run := script.Parse(t, served()+"p1 n2 write x 13 [110,111] ok\n p1 n2 read x -> 13 [310,311] ok\n recovery at 100\n final at 300\n done at 400\n")
		m := &run.Manifest
		m.Version, m.Nodes, m.Derived.Faults, m.NoFailover = history.Version, []string{"n1", "n2", "n3"}, c.paced, c.declared
		events := []history.Event{
			{Time: 50 * s, Type: history.Inject, Fault: 1, Family: "kill", Nodes: []string{"n1"}, Leader: "n1"},
			{Time: 52 * s, Type: history.Heal, Fault: 1, Family: "kill", Leader: "n2"},
			{Time: 60 * s, Type: history.Inject, Fault: 2, Family: "partition", Nodes: []string{"n2"}, Leader: "n2", Links: []string{"n2>n1", "n2>n3"}},
		}
		events = append(append(events, c.during...), history.Event{Time: 61*s + s/2, Type: history.Heal, Fault: 2, Family: "partition", Leader: "n2"})
		run.Events = append(events, run.Events...)
		result := Check(t.Context(), run, Register, Options{})
		if said := result.NotTested.String() + result.Why(); result.AsClaimed != c.want || !strings.Contains(said, c.text) || (said == "") != (c.text == "") {
			t.Errorf("%s: %s, with %q; want %s, with %q", name, result.AsClaimed, said, c.want, c.text)
		}
	}
}

func TestNewLeaderThatAcknowledgesNothing(t *testing.T) {
	run := script.Parse(t, `
		p1 n2 write x 1 [11.9,11.95] ok
		p1 n2 write x 2 [12.5,13] info
		p2 n2 write x 3 [14,15] info
		partition n1 from 10 to 20`)
	run.Events[0].Leader = "n1"
	run.Events = []history.Event{run.Events[0], {Time: 12 * time.Second, Took: time.Second / 4, Type: history.Failover, Fault: 1, Leader: "n2"}, run.Events[1]}
	if s := Check(t.Context(), run, Register, Options{}).Statistics; s.IdleLeaders != 1 || s.LeaderChanges[0].Took >= 0 {
		t.Errorf("%d idle leaders in %+v", s.IdleLeaders, s.LeaderChanges)
	}
}

// A read soon after a write may only be stale, so it does not prove that the write is lost.
func TestWitnessOfALossIsTheFinalRead(t *testing.T) {
	run := script.Parse(t, `
		p1 n1 write x 1 [0,1] ok
		p2 n2 read x [1.1,1.2] ok
		p1 n1 write x 2 [2,3] ok
		p2 n2 read x [21,22] ok
		final at 20`)
	result := Check(t.Context(), run, Register, Options{})
	if len(result.Violations) != 1 || result.FirstViolation != 1200*time.Millisecond {
		t.Fatalf("first violation at %v of %+v", result.FirstViolation, result.Violations)
	}
	if v := result.Violations[0]; v.Anomaly != anomaly.LostCommit || v.Witness[len(v.Witness)-1].Invoke != 21*time.Second {
		t.Errorf("%s: %s", v.Anomaly, v.Sentence)
	}
}
