package comparison

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

func compare(runs ...view.Entry) Comparison { return New("", []Tried{{Runs: runs}}) }

// screen returns the summary on one line, with single spaces.
func screen(t *testing.T, c Comparison) string {
	t.Helper()
	var text strings.Builder
	c.Summary(&text)
	for line := range strings.Lines(text.String()) {
		if utf8.RuneCountInString(line) > 93 || strings.HasPrefix(strings.TrimSpace(line), "%") {
			t.Errorf("badly wrapped: %s", line)
		}
	}
	return strings.Join(strings.Fields(text.String()), " ")
}

func wantText(t *testing.T, c Comparison, wanted ...string) {
	t.Helper()
	text := screen(t, c)
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from: %s", want, text)
		}
	}
}

const takeover = 1600 * ms

var scripts = map[string]script{
	"consensus":   {readsFrom: takeover, writesFrom: takeover},
	"local reads": {writesFrom: takeover, readsUntil: forever},
	"lease":       {readsFrom: takeover, writesFrom: takeover, readsUntil: time.Second},
	"split brain": {readsFrom: takeover, writesFrom: takeover, readsUntil: forever, writesUntil: forever},
	"steps down":  {readsFrom: 4 * time.Second, writesFrom: 4 * time.Second, readsUntil: forever, writesUntil: 3 * time.Second, lag: 300 * ms},
	"killed":      {family: "kill", readsFrom: takeover, writesFrom: takeover, lag: 500 * ms, rejoins: time.Second},
}

func TestFiguresMatchTheScript(t *testing.T) {
	for name, s := range scripts {
		for _, s.failure = range []string{refuses, hangs, queues} {
			for _, s.leaderOnly = range []bool{false, true} {
				t.Run(fmt.Sprintf("%s,%s,leaderOnly=%t", name, s.failure, s.leaderOnly), func(t *testing.T) {
					if s.failure != hangs || s.leaderOnly || name != "steps down" {
						testtier.Full(t, "35 more simulated trials")
					}
					s.checkFigures(t)
				})
			}
		}
	}
}

func (s script) checkFigures(t *testing.T) {
	entry, discarded := s.try(t)
	system := compare(entry).Systems[0]
	got, phase := system.Cases[0], system.Cases[1]
	if got.Decided != 1 {
		t.Fatalf("undecided: %q", got.Undecided)
	}
	tolerance := faultLength / 50
	// A blocked client sends one request per timeout. Clients that the old leader serves try the others about as seldom.
	if s.failure != refuses || s.leaderOnly && s.writesUntil > 0 {
		tolerance = timeout
	}
	if !s.leaderOnly && (got.LongestRecovery-s.rejoins).Abs() > tolerance {
		t.Errorf("recovered after %v, want %v", got.LongestRecovery, s.rejoins)
	}
	wantOutage := func(name string, u *Uptime, down, of time.Duration) {
		t.Helper()
		if u == nil {
			t.Errorf("%s was not measured", name)
		} else if (time.Duration((1-u.Share)*float64(of))-down).Abs() > tolerance || (u.LongestOutage-down).Abs() > tolerance {
			t.Errorf("%s: share %.3f, longest outage %v; want an outage of %v in %v", name, u.Share, u.LongestOutage, down, of)
		}
	}
	wantOutage("majority reads", got.MajorityReads, s.readsFrom, faultLength)
	wantOutage("majority writes", got.MajorityWrites, s.writesFrom, faultLength)
	if s.family != "kill" {
		wantOutage("minority reads", got.MinorityReads, max(faultLength-s.readsUntil, 0), faultLength)
		wantOutage("minority writes", got.MinorityWrites, max(faultLength-s.writesUntil, 0), faultLength)
	} else if got.MinorityReads != nil || got.MinorityWrites != nil {
		t.Error("the clients of a killed node count as a side")
	}
	if s.failure != refuses && 0 < s.readsUntil && s.readsUntil < s.readsFrom {
		tolerance *= 2 // the outage begins on one side and ends on the other, and both have blocked clients
	}
	for length, c := range map[time.Duration]Case{faultLength: got, time.Second + faultLength + rest: phase} {
		wantOutage(c.Role+" reads", c.Reads, max(s.readsFrom-s.readsUntil, 0), length)
		wantOutage(c.Role+" writes", c.Writes, max(s.writesFrom-s.writesUntil, 0), length)
	}
	if want := s.lag + min(s.writesUntil, faultLength); math.Abs(got.LostSeconds.Mean-want.Seconds()) > (faultLength / 50).Seconds() {
		t.Errorf("lost %.3f s of writes, want %v", got.LostSeconds.Mean, want)
	}
	if got.Lossy.Of != 1 || got.Lost.Certain > discarded || math.Abs(float64(got.Lost.Possible-discarded)) > math.Ceil(float64(discarded)/50) {
		t.Errorf("lost %v writes in %d faults, want %d in one", got.Lost, got.Lossy.Of, discarded)
	}
}

func TestOverloadIsNotTheSystemsOutage(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, s := range map[string]script{"a stall of the machine": {stalls: 2 * time.Second}, "too many requests": {clogs: 2 * time.Second}} {
		t.Run(name, func(t *testing.T) {
			s.readsUntil, s.writesUntil, s.noFailover = forever, forever, true // It always serves.
			entry, _ := s.try(t)
			c := compare(entry)
			cut, phase := c.Systems[0].Cases[0], c.Systems[0].Cases[1]
			for i, u := range []*Uptime{cut.MajorityReads, cut.MajorityWrites, cut.MinorityReads, cut.MinorityWrites, phase.Reads, phase.Writes} {
				if u.Share != 1 || u.LongestOutage != 0 || u.Unmeasured < stallLength/2 || u.Unmeasured > 2*stallLength {
					t.Errorf("figure %d: share %.3f, longest outage %v, unmeasured %v", i, u.Share, u.LongestOutage, u.Unmeasured)
				}
			}
			wantText(t, c, "served reads and writes on the minority side", "outages that began under overload count as not measured")
		})
	}
}

func TestAStallHidesNoOutageOfTheSystem(t *testing.T) {
	s := scripts["consensus"]
	s.failure, s.stalls = refuses, 400*ms
	entry, _ := s.try(t)
	wantText(t, compare(entry), "store after 1.6 s after 1.6 s no no 1.6 s 1.6 s none")
}

// The deposed leader's compare-and-sets miss its successor's writes, which the store keeps.
func TestWritesThatOnlyTheLosingSideMissedAreNotLost(t *testing.T) {
	s := scripts["split brain"]
	s.failure, s.swaps = refuses, true
	entry, discarded := s.try(t)
	got := compare(entry).Systems[0].Cases[0].Lost
	if got.Certain == 0 || got.Certain > discarded || got.Possible != discarded {
		t.Errorf("lost %v writes, want %d", got, discarded)
	}
}

func TestAnUnidentifiedLossOnlyWidensTheBounds(t *testing.T) {
	s := scripts["split brain"]
	s.failure = refuses
	entry, _ := s.try(t)
	want := compare(entry).Systems[0].Cases[0].Lost
	want.Possible++
	entry.Result.LostCommits.Certain++
	entry.Result.LostCommits.Possible++
	cases := compare(entry).Systems[0].Cases
	if cases[0].Lost != want || want.Certain == 0 {
		t.Errorf("the fault lost %v writes, want %v", cases[0].Lost, want)
	}
	if got := cases[1].Lost.Certain; got != entry.Result.LostCommits.Certain {
		t.Errorf("the run lost %d writes, want %d", got, entry.Result.LostCommits.Certain)
	}
}

func TestStaleCurveMatchesTheLag(t *testing.T) {
	entry, _ := script{lag: 65 * ms, failure: refuses}.try(t)
	curve := compare(entry).Systems[0].calm
	for i := 3; i < 11; i++ {
		want := 0.0
		if measure.StaleAge(i) < 65*ms {
			want = 1
		}
		if point := curve[i]; point.Pairs == 0 || math.Abs(float64(point.Stale)/float64(point.Pairs)-want) > 0.02 {
			t.Errorf("up to %v: %+v, want a share of %g", measure.StaleAge(i), point, want)
		}
	}
}

func TestScreenOfScripts(t *testing.T) {
	for name, test := range map[string]struct {
		script script
		want   []string
	}{
		"consensus": {script: scripts["consensus"], want: []string{
			"store stopped reads and writes on the minority side", "store after 1.6 s after 1.6 s no no 1.6 s 1.6 s none",
			"guarantees store: linearizable timing 1 run, faults of 6.0 s, 300 requests/s, timeout 250 ms",
			"follower cut off, leader killed (not among the faults)",
		}},
		"local reads": {script: scripts["local reads"], want: []string{"served reads but stopped writes", "last writer wins, converges"}},
		"split brain": {script: scripts["split brain"], want: []string{" s of commits (leader cut off)", "store: converges; but commits were lost"}},
		"no failover": {script: script{writesFrom: forever}, want: []string{
			"store showed no violations", "store undecided: no failover", "linearizable; not tested with leader cut off",
		}},
		"none expected":  {script: script{writesFrom: forever, noFailover: true}, want: []string{"store yes no no no 0 s ≥ 6.0 s none"}},
		"leak":           {script: script{readsUntil: forever, writesUntil: forever, leaks: true}, want: []string{"undecided: clients reached"}},
		"slow":           {script: script{slow: 150 * ms, anonymous: true}, want: []string{"store (random node) yes yes no no", "store names no leader"}},
		"unknown leader": {script: script{writesFrom: takeover, anonymous: true}, want: []string{"the leader of store is unknown"}},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "no failover" {
				testtier.Full(t, "a simulated trial for each script")
			}
			test.script.failure = refuses
			entry, _ := test.script.try(t)
			wantText(t, compare(entry), test.want...)
		})
	}
}

func TestScreenOfSchedules(t *testing.T) {
	s := scripts["consensus"]
	s.failure = refuses
	entry, _ := s.try(t)
	cut := xslices.Find(entry.Run.Events, func(e history.Event) bool { return e.Type == history.Inject })
	changed := func(change func(*history.Event), more ...history.Event) view.Entry {
		run := *entry.Run
		run.Events = slices.Concat(run.Events, more)
		for i := range run.Events {
			if run.Events[i].Fault == 1 && change != nil {
				change(&run.Events[i])
			}
		}
		slices.SortStableFunc(run.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
		return view.Entry{Run: &run, Result: entry.Result}
	}
	fault := func(role string, from, to time.Duration) []history.Event {
		return []history.Event{
			{Type: history.Inject, Fault: 2, Family: "kill", Case: role, Nodes: []string{"n1"}, Time: cut.Time + from},
			{Type: history.Heal, Fault: 2, Family: "kill", Case: role, Time: cut.Time + to},
		}
	}
	healEarly := func(e *history.Event) { e.Time = min(e.Time, cut.Time+500*ms) }

	want := screen(t, compare(entry))
	for name, same := range map[string]view.Entry{
		"a search": changed(nil, fault(cases.Search, -100*ms, -50*ms)...),
		"no cases": changed(func(e *history.Event) {
			e.Case, e.Leader = "", map[history.EventType]string{history.Inject: "n1"}[e.Type]
		}),
	} {
		if c := compare(same); screen(t, c) != want || len(c.Schedules[0].Faults) != 1 {
			t.Errorf("with %s: %s\nwant %s", name, screen(t, c), want)
		}
	}
	wantText(t, compare(entry, changed(healEarly)), "after 1.6 s no no 1.6 s 1.6 s none 1 of 2 faults undecided: no failover")
	wantText(t, compare(changed(healEarly, fault(cases.Leader, time.Second, faultLength)...)), "leader killed store undecided: the system had not recovered")
	wantText(t, compare(changed(nil, history.Event{Type: history.Skip, Fault: 2, Family: "kill", Case: cases.Leader, Reason: "no time"})), "leader killed (no time)")

	measurement := changed(func(e *history.Event) { e.Case = cases.Measurement })
	measurement.Run.Manifest.Seed++
	measurement.Result.AsClaimed = checker.NotAsClaimed
	c := compare(entry, measurement)
	wantText(t, c, "FAIL: store", "broke its claim in the run that measured its timing")
	if got := c.Systems[0]; len(c.Schedules) != 1 || len(got.Cases) != 2 || got.During.Of != entry.Result.Statistics.During.Operations {
		t.Errorf("the measurement counts for the figures: %s", screen(t, c))
	}
}

func TestScreenOfOperations(t *testing.T) {
	s := scripts["consensus"]
	s.failure = refuses
	entry, _ := s.try(t)
	for want, change := range map[string]func(*history.Operation){
		"store – after 1.6 s – no – 1.6 s unknown": func(o *history.Operation) { o.Kind = "custom" },
		"undecided: clients reached":               func(o *history.Operation) { o.ServedBy = "n1" },
		"store after 1.6 s after 1.6 s no no": func(o *history.Operation) {
			if o.Kind == history.Write && !o.Answered() && o.Input.At(0)%2 == 0 {
				o.Kind, o.Error = history.CompareAndSet, "" // a mismatch
			}
		},
	} {
		run, err := withHistory(entry.Run)
		if err != nil {
			t.Fatal(err)
		}
		for i := range run.History.Operations {
			change(&run.History.Operations[i])
		}
		wantText(t, compare(view.Entry{Run: run, Result: entry.Result}), want)
	}
}

func TestWipeIsChargedToItsOwnFault(t *testing.T) {
	testtier.Full(t, "two simulated trials")
	for name, want := range map[string]time.Duration{"consensus": 0, "split brain": faultLength} {
		s := scripts[name]
		s.failure, s.wipes = refuses, true
		entry, _ := s.try(t)
		old := entry
		old.Result.LostAt = nil // as in earlier releases
		for _, c := range []Comparison{compare(entry), compare(old)} {
			cut, mixed := c.Systems[0].Cases[0], c.Systems[0].Cases[1]
			if math.Abs(cut.LostSeconds.Mean-want.Seconds()) > (want/50).Seconds() || cut.Lossy.Of != 1 ||
				mixed.Role != cases.Mixed || cut.Lost.Certain+mixed.Lost.Certain != entry.Result.LostCommits.Certain {
				t.Errorf("%s: want %v lost in the partition, and %v writes in all: %s", name, want, entry.Result.LostCommits, screen(t, c))
			}
		}
	}
}
