package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// playOn plays a nemesis for ten seconds on five nodes that say these things, and then what
// was recorded, on five that say others.
func playOn(t *testing.T, n harness.Nemesis, seed uint64, says, again []said, check func(first, second *fake)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		first, second := newFake(5), newFake(5)
		first.says = says
		if err := n.Possible(t.Context(), fakeWorld{first}, first.nodes, nil); err != nil {
			t.Fatal(err)
		}
		wantHealed(t, first, n.Play(t.Context(), first.stage(10*time.Second, seed)))
		if again != nil {
			replayed, err := Replay(first.events)
			if err != nil {
				t.Fatal(err)
			}
			second = newFake(5)
			second.says = again
			wantHealed(t, second, replayed.Play(t.Context(), second.stage(10*time.Second, seed)))
		}
		check(first, second)
	})
}

// A fault begins when its moment comes, hits who wrote the line, and keeps its length; and
// so it does when it is replayed.
func TestMoment(t *testing.T) {
	n := Script{
		{Fault: parse(t, `kill:writer@log:"voted (yes|no)"`, 0), For: time.Second},
		{Fault: parse(t, `rooms:n1,n2,n3/n4,n5:silent@n2:log:"pre-commit, sent"`, 0), At: 2 * time.Second, For: 3 * time.Second},
	}
	says := []said{
		{ms, "n3", "began"}, {500 * ms, "n4", "voted yes for 7"}, {600 * ms, "n5", "voted yes for 7"},
		{time.Second, "n2", "pre-commit, sent"}, {3 * time.Second, "n1", "pre-commit, sent"}, {4 * time.Second, "n2", "pre-commit, sent to n3"},
	}
	again := []said{{2 * time.Second, "n1", "voted no"}, {5 * time.Second, "n2", "pre-commit, sent"}}
	playOn(t, n, 1, says, again, func(first, second *fake) {
		wantEvents(t, first,
			`500ms inject kill writer [n4] n4 logged "voted yes for 7"`, "1.5s heal kill writer [n4]",
			`4s inject partition rooms:n1,n2,n3/n4,n5 silent [n4 n5] n2 logged "pre-commit, sent to n3"`, "7s heal partition rooms:n1,n2,n3/n4,n5 silent [n4 n5]")
		wantEvents(t, second,
			`2s inject kill writer [n1] n1 logged "voted no"`, "3s heal kill writer [n1]",
			`5s inject partition rooms:n1,n2,n3/n4,n5 silent [n4 n5] n2 logged "pre-commit, sent"`, "8s heal partition rooms:n1,n2,n3/n4,n5 silent [n4 n5]")
		if kill := first.events[1]; kill.Moment.Pattern != "voted (yes|no)" || kill.Moment.Delay != time.Millisecond || kill.Planned != 0 {
			t.Errorf("%+v, %+v", kill, kill.Moment)
		}
	})
}

// A schedule waits from its beginning, comes at most as often as planned, and leaves the
// planned distance between its faults, however often the line is written.
func TestMomentsOfASchedule(t *testing.T) {
	var often []said
	for at := 100 * ms; at < 10*time.Second; at += 10 * ms {
		often = append(often, said{at, "n2", "applied"})
	}
	for seed := range uint64(20) {
		playOn(t, Combine(When("applied", Kills("writer")), Latency("all")), seed, often, nil, func(f, _ *fake) {
			planned, _ := mustPlan(t, Combine(When("applied", Kills("writer")), Latency("all")), 5, 10*time.Second, seed)
			var begun []time.Duration
			for _, e := range f.events {
				if e.Type == history.Inject && e.Family == "kill" {
					begun = append(begun, e.Time)
				}
			}
			var want []time.Duration
			for _, p := range planned {
				if p.family == &kill {
					want = append(want, p.begin)
				}
			}
			if len(begun) == 0 || len(begun) > len(want) || begun[0] > 110*ms || want[0] != 0 {
				t.Fatalf("seed %d: killed at %v, planned at %v", seed, begun, want)
			}
			for i := 1; i < len(begun); i++ {
				if early := want[i] - want[i-1] - (begun[i] - begun[i-1]); early > 2*ms {
					t.Errorf("seed %d: kill %d came %v too early: %v, planned at %v", seed, i, early, begun, want)
				}
			}
		})
	}
}

// What does not come is told, and nothing is done.
func TestMomentThatDoesNotCome(t *testing.T) {
	s := parse(t, `kill:n1@log:"sent",pause:n2@n3:log:"sent"`, 5*time.Second)
	playOn(t, s, 1, []said{{9900 * ms, "n2", "sent"}}, nil, func(f, _ *fake) {
		got := f.told()
		slices.Sort(got)
		if diff := cmp.Diff([]string{
			`10s heal kill [n1]`, `10s skip pause no log line from n3 matched "sent" in time`, `9.9s inject kill [n1] n2 logged "sent"`,
		}, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// Two steps of a script that wait for the same moment from the same time begin together, and
// later ones later, wherever they stand.
func TestMomentForTwo(t *testing.T) {
	n := Script{{Fault: When("sent", Pauses("n4")), At: time.Second, For: time.Second}, {Fault: When("sent", Kills("writer")), For: time.Second}, {Fault: When("sent", Kills("n3")), For: 1500 * ms}}
	playOn(t, n, 1, []said{{5 * time.Second, "n1", "sent"}, {5500 * ms, "n1", "sent"}, {7 * time.Second, "n2", "sent"}}, nil, func(f, _ *fake) {
		wantEvents(t, f, `5s inject kill writer [n1] n1 logged "sent"`, `5s inject kill [n3] n1 logged "sent"`, "6s heal kill writer [n1]", "6.5s heal kill [n3]",
			`7s inject pause [n4] n2 logged "sent"`, "8s heal pause [n4]")
	})
}

// A script does what it says, when it says it, as bad as it says.
func TestScript(t *testing.T) {
	late := cluster.Condition{Delay: 50 * ms}
	n := Script{
		{Fault: Latency("all"), For: 9 * time.Second, Effect: Effect{Condition: late}},
		{Fault: Kills("n1"), At: time.Second, For: 2 * time.Second},
		{Fault: Partitions("n2,n3:silent"), At: 2 * time.Second},
		{Fault: Kills("n4"), At: time.Minute},
	}
	if want := "latency:all at 0s for 9s, kill:n1 at 1s for 2s, partition:n2,n3:silent at 2s, kill:n4 at 1m0s"; n.Name() != want {
		t.Errorf("its name is %q", n.Name())
	}
	playOn(t, n, 1, nil, nil, func(f, _ *fake) {
		wantEvents(t, f, "0s skip kill it would start at 1m0s, after the end of the fault phase",
			"0s inject latency all 50ms", "1s inject kill [n1]", "2s inject partition silent [n2 n3]", "3s heal kill [n1]", "9s heal latency all 50ms", "10s heal partition silent [n2 n3]")
		if cut := f.events[4]; len(cut.Links) != 12 {
			t.Errorf("cut are %v", cut.Links)
		}
	})
	for want, step := range map[string]Step{
		"step 1, none: the step has no fault":        {},
		"must not be negative":                       {Fault: Kills(), At: -1},
		"Effect does not apply to a kill fault":      {Fault: Kills(), Effect: Effect{Condition: late}},
		"Effect does not apply to a partition fault": {Fault: Partitions(), Effect: Effect{Condition: late}},
		"Effect does not apply to a latency fault":   {Fault: Latency(), Effect: Effect{Clock: cluster.Clock{Offset: 1}}},
		"delay -1ns": {Fault: Latency(), Effect: Effect{Condition: cluster.Condition{Delay: -1}}},
		"the schedule names n9, which is not in the cluster": {Fault: Kills("n9")},
	} {
		f := newFake(5)
		if err := (Script{step}).Possible(t.Context(), fakeWorld{f}, f.nodes, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// When makes the words that Parse reads, also of patterns with quotes.
func TestWhen(t *testing.T) {
	for _, test := range []struct {
		s       Schedule
		pattern string
		line    string
	}{
		{When("voted, yes", Combine(Kills("writer"), Rooms([]string{"n1", "n2"}, []string{"n3"}))), `voted, yes`, "n1 voted, yes"},
		{WhenNode("n2", `"level":"warn"`, Pauses("leader@java")), `\x22level\x22:\x22warn\x22`, `{"level":"warn"}`},
		{When(`a\\"b\"`, Kills()), `a\\\x22b\x22`, `a\"b"`},
	} {
		again := parse(t, test.s.Name()+",latency", 0)
		if again.Name() != test.s.Name()+",latency" || again.picks[0].moment != test.s.picks[0].moment || again.picks[0].moment.Pattern != test.pattern {
			t.Errorf("%s became %s, %+v", test.s.Name(), again.Name(), again.picks[0].moment)
		}
		w := newWatch([]fault{{injection: test.s.picks[0].injection}})
		for _, node := range []cluster.Node{"n1", "n2"} {
			w.reportingTo(w)(node, test.line)
		}
		if came := w.take(); len(came) != 1 {
			t.Errorf("%q was not seen: %v", test.line, came)
		}
	}
	for want, wrong := range map[string]func(){
		"missing closing )":                func() { When("(", Kills()) },
		"already has a log trigger":        func() { When("a", When("b", Kills())) },
		`"x" is not a node`:                func() { WhenNode("x", "a", Kills()) },
		"followed by a regular expression": func() { When("", Kills()) },
		"log: must be followed by":         func() { When("a\nb", Kills()) },
	} {
		func() {
			defer func() {
				if said := fmt.Sprint(recover()); !strings.Contains(said, want) {
					t.Errorf("panics with %q, want %q", said, want)
				}
			}()
			wrong()
		}()
	}
}
