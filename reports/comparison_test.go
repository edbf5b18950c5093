package reports

import (
	"bytes"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/reports/internal/comparison"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// compared is a comparison of systems with one run each.
func compared(entries ...Entry) Comparison {
	var all []Tried
	for _, e := range entries {
		all = append(all, Tried{Name: enter(e).Name(), Runs: []Entry{e}})
	}
	return NewComparison("rashomon compare --seed 42", all)
}

// seeded is the entry under another seed, with figures that vary.
func seeded(e Entry, seed uint64) Entry {
	run := *e.Run
	run.Manifest.Seed = seed
	run.Dir += "-" + string('a'+rune(seed%26))
	e.Run = &run
	wiggle := int(seed%3) * 10
	during := &e.Result.Statistics.During
	during.OK -= wiggle
	during.PerSecond -= float64(wiggle)
	if e.Result.StaleReads.Certain > 0 {
		e.Result.StaleReads.Certain += wiggle
		e.Result.StaleReads.Possible += wiggle
	}
	return e
}

// fourSystems are fixtures in no good order: weak, sound, vacuous, never tried.
func fourSystems(seeds ...uint64) []Tried {
	stale, rest := staleRaft(), others()
	for _, e := range []*Entry{&stale, &rest[0]} {
		e.Result.Statistics.Reads, e.Result.Statistics.Writes = 1500, 700
		e.Result.Statistics.LeaderChanges = []statistics.LeaderChange{{Fault: 1, At: 3 * s, Took: 310 * ms}, {Fault: 2, At: 7 * s, Took: -1}}
		e.Result.Minority = counts.Sides{StaleReads: e.Result.StaleReads.Certain, LostCommits: e.Result.LostCommits.Certain}
	}
	stale.Result.Statistics.Minority = statistics.Service{Operations: 180, OK: 171}
	elsewhere := slices.Clone(stale.Run.Events)
	elsewhere[4].Nodes = []string{"n2"}
	stale.Run.Events = elsewhere
	all := []Tried{{Name: "raft:reads=local"}, {Name: "raft"}, {Name: "lww"}, {Name: "etcd", Untried: []Untried{{Seed: 7, Reason: "no image"}}}}
	for _, seed := range seeds {
		for i, e := range []Entry{stale, rest[0], rest[1]} {
			all[i].Runs = append(all[i].Runs, seeded(e, seed))
		}
	}
	return all
}

func TestComparisonText(t *testing.T) {
	for name, seeds := range map[string][]uint64{"compare.txt": {7}, "compare-repeat.txt": {7, 8, 9}} {
		var b bytes.Buffer
		NewComparison("rashomon compare", fourSystems(seeds...)).Text(&b)
		for line := range strings.Lines(b.String()) {
			if strings.ContainsAny(line, "│┌└") && utf8.RuneCountInString(line) > 120 {
				t.Errorf("wider than a terminal: %s", line)
			}
		}
		golden(t, name, b.Bytes())
	}
}

func TestComparisonSummary(t *testing.T) {
	var b bytes.Buffer
	ComparisonSummary(&b, NewComparison("rashomon compare", fourSystems(7)))
	golden(t, "compare-summary.txt", b.Bytes())

	// A run that breaks the claim is shown in place of an earlier one whose violations are expected.
	systems := fourSystems(7, 8, 9)
	systems[0].Runs[1].Result.AsClaimed = checker.NotAsClaimed
	b.Reset()
	ComparisonSummary(&b, NewComparison("rashomon compare", systems))
	if text := b.String(); !strings.Contains(text, "\nraft reads=local, seed 8:\n") || strings.Count(text, "\n  stale read: ") != 1 {
		t.Errorf("want the verdict and one violation of seed 8 in\n%s", text)
	}
}

func TestComparisonOrder(t *testing.T) {
	var names []string
	for _, system := range NewComparison("", fourSystems(7)).Systems {
		names = append(names, system.Name)
	}
	if diff := cmp.Diff([]string{"raft", "raft reads=local", "lww", "etcd"}, names); diff != "" {
		t.Error(diff)
	}
}

// What becomes of locks is no matter of a comparison of registers.
func TestComparisonClaim(t *testing.T) {
	systems := fourSystems(7)
	e := &systems[0].Runs[0]
	run := *e.Run
	run.Manifest.Claim = history.Claim{CAP: "CP", Expect: []string{string(anomaly.HeldTwice)}}
	e.Run = &run
	c := NewComparison("", systems)
	which := slices.IndexFunc(c.Systems, func(s System) bool { return s.Name == enter(*e).Name() })
	if !c.Systems[which].Claim.Linearizable() {
		t.Errorf("claim %+v", c.Systems[which].Claim)
	}
}

func TestComparisonSums(t *testing.T) {
	c := NewComparison("", fourSystems(7, 8, 9))
	local := c.Systems[1]
	if local.StaleReads.Count != 12*3+30 || local.StaleReads.Possible != 14*3+30 || local.StaleReads.Of != 4500 {
		t.Errorf("%+v", local.StaleReads)
	}
	if i := local.StaleReads.Interval; i == nil || i.Low >= 66./4500 || i.High <= 72./4500 || i.High < 0.56 { // as for no stale read in three runs
		t.Errorf("interval %+v", i)
	}
	if local.NewLeader.Mean != 0.31 || local.LeaderChanges.Count != 3 || local.LeaderChanges.Of != 6 {
		t.Errorf("%+v, %+v", local.NewLeader, local.LeaderChanges)
	}
	if got := local.MinorityWrong; got != (counts.Sides{StaleReads: 36, LostCommits: 3}) {
		t.Errorf("%+v", got)
	}
	if got := local.PerSecondDuring; math.Abs(got.Mean-106.9) > 1e-9 || got.Interval == nil || got.Low >= got.Mean || got.High <= got.Mean {
		t.Errorf("%+v %+v", got, got.Interval)
	}
	one := NewComparison("", fourSystems(7)).Systems[1]
	for _, i := range []*Interval{one.StaleReads.Interval, one.AsClaimed.Interval, one.During.Interval, one.Recovery.Interval} {
		if i != nil {
			t.Errorf("one run has the interval %+v", *i)
		}
	}
}

// variants are runs of one system, each changed.
func variants(changes ...func(*checker.Result)) System {
	var runs []Entry
	for _, change := range changes {
		e := staleRaft()
		change(&e.Result)
		runs = append(runs, e)
	}
	return NewComparison("", []Tried{{Runs: runs}}).Systems[0]
}

func TestComparisonTellsRecoveriesNotSeen(t *testing.T) {
	took := func(d time.Duration) func(*checker.Result) {
		return func(r *checker.Result) { r.Statistics.Recovery = d }
	}
	unharmed := func(r *checker.Result) { r.Statistics.Faults, r.Statistics.Recovery = nil, -1 }
	for _, test := range []struct {
		system System
		want   string
	}{
		{variants(took(1200*ms), took(-1), took(-1), unharmed), "1.20 s\n1 of 3 observed"},
		{variants(took(-1)), "not observed"},
		{variants(unharmed), "–"},
	} {
		if got := cell(t, test.system, "recovery time"); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

// A run that answered nothing during faults was slow, and not without a rate.
func TestComparisonCountsRunsThatAnsweredNothing(t *testing.T) {
	during := func(s statistics.Service) func(*checker.Result) {
		return func(r *checker.Result) { r.Statistics.During = s }
	}
	fast := during(statistics.Service{Operations: 600, OK: 300, PerSecond: 100, P50: 2 * ms, P99: 4 * ms})
	system := variants(fast, fast, during(statistics.Service{Operations: 600}), during(statistics.Service{}))
	if m := system.PerSecondDuring; m.Runs != 3 || math.Abs(m.Mean-200./3) > 1e-9 {
		t.Errorf("%+v", m)
	}
	if got, want := cell(t, system, "p50 / p99 during faults"), "2.0 ms / 4.0 ms"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// What a check did not come to may be anomalies without end.
func TestComparisonOfUndecidedRunsHasNoUpperBound(t *testing.T) {
	with := func(verdict checker.Verdict, undecided int, stale counts.Bounds) func(*checker.Result) {
		return func(r *checker.Result) {
			r.Verdict, r.KeysUnknown, r.StaleReads, r.Statistics.Reads = verdict, undecided, stale, 2500
		}
	}
	none := with(checker.Unknown, 3, counts.Bounds{})
	some := with(checker.Invalid, 0, counts.Bounds{Certain: 50, Possible: 70})
	most := with(checker.Invalid, 1, counts.Bounds{Certain: 50, Possible: 70})
	for _, test := range []struct {
		system System
		want   string
	}{
		{variants(none, none), "≥ 0 of 5,000"},
		{variants(some, most), "≥ 2.0 %\n≥ 100 of 5,000"},
		{variants(some, none), "≥ 1.0 %\n≥ 50 of 5,000"},
	} {
		if got := cell(t, test.system, "stale reads"); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
		if s := test.system.StaleReads; s.Interval != nil || s.Possible != 0 {
			t.Errorf("an upper bound: %+v", s)
		}
		c := Comparison{Systems: []System{test.system}}
		if _, err := comparison.NewPage("page.html", comparison.Comparison(c)); err != nil {
			t.Error(err)
		}
	}
}

// What is not counted is neither 0 nor, with undecided keys, 0 at least.
func TestWhatAModelDoesNotCountIsUnmeasured(t *testing.T) {
	for _, test := range []struct {
		model             string
		stale, lost, side string
	}{
		{checker.Register.String(), "2", "3", "0, 0"},
		{checker.Set.String(), "2", "3", "0, 0"},
		{checker.Counter.String(), "2", "3", "–"},
		{checker.Queue.String(), "–", "3", "–"},
		{checker.Bank(3, 10).String(), "2", "–", "–"},
		{checker.Lock.String(), "–", "–", "–"},
		{checker.IDs.String(), "–", "–", "–"},
	} {
		e := staleRaft()
		e.Result.Model, e.Result.Statistics.Reads, e.Result.Statistics.Writes = test.model, 20, 30
		e.Result.StaleReads, e.Result.LostCommits = counts.Bounds{Certain: 2, Possible: 2}, counts.Bounds{Certain: 3, Possible: 3}
		shown := map[string]string{"stale reads": view.Unmeasured, "lost commits": view.Unmeasured, "anomalies, minority side": view.Unmeasured}
		for _, row := range view.Rows(enter(e)) {
			shown[row[0]] = row[1]
		}
		side := strings.NewReplacer(" stale reads", "", " lost commits", "").Replace(shown["anomalies, minority side"])
		if diff := cmp.Diff([]string{test.stale, test.lost, test.side}, []string{shown["stale reads"], shown["lost commits"], side}); diff != "" {
			t.Errorf("%s: %s", test.model, diff)
		}

		e.Result.KeysUnknown = 1
		system := compared(e).Systems[0]
		for head, want := range map[string]string{"stale reads": test.stale, "lost commits": test.lost, "minority side: stale, lost": test.side} {
			if got := cell(t, system, head); (got == view.Unmeasured) != (want == view.Unmeasured) {
				t.Errorf("%s: %s is %q", test.model, head, got)
			}
		}
	}
}

func overview(t *testing.T, c Comparison) *view.Comparison {
	t.Helper()
	page, err := comparison.NewPage("page.html", comparison.Comparison(c))
	if err != nil {
		t.Fatal(err)
	}
	return page.Comparison
}

func scheduleLine(s Schedule) string {
	return comparison.Comparison{Schedules: []Schedule{s}}.ScheduleLines()[0]
}

// cell is what the tables show of a system under a head.
func cell(t *testing.T, s System, head string) string {
	t.Helper()
	for _, table := range overview(t, Comparison{Systems: []System{s}}).Tables {
		if i := slices.Index(table.Header, head); i > 0 {
			return table.Rows[0][i]
		}
	}
	return view.Unmeasured // The page leaves out a column without figures.
}

func TestScheduleTellsWhoseRoleMadeItDiffer(t *testing.T) {
	c := NewComparison("", fourSystems(7))
	if len(c.Schedules) != 1 {
		t.Fatalf("%d schedules", len(c.Schedules))
	}
	schedule := c.Schedules[0]
	want := "seed 7: 4 faults, same schedule for every system; hit different nodes: #2; skipped in some systems: #4"
	if got := scheduleLine(schedule); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if diff := cmp.Diff([]string{"n4", "n2", "n4", "–"}, schedule.Faults[1].Became); diff != "" {
		t.Error(diff)
	}

	leaderless := fourSystems(7)
	for _, system := range []int{0, 2} {
		events := slices.Clone(leaderless[system].Runs[0].Run.Events)
		for i := range events {
			events[i].NoLeader = strings.HasPrefix(events[i].Shape, "leader")
			events[i].Shape = strings.Replace(events[i].Shape, "leader", "random", 1)
		}
		leaderless[system].Runs[0].Run.Events = events
	}
	schedule = NewComparison("", leaderless).Schedules[0]
	names := enter(leaderless[0].Runs[0]).Name() + ", " + enter(leaderless[2].Runs[0]).Name()
	want = "seed 7: 4 faults, same schedule for every system; hit different nodes: #2; no leader is known for " + names + "; skipped in some systems: #4"
	if got := scheduleLine(schedule); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if got, want := schedule.Faults[1].Fault, c.Schedules[0].Faults[1].Fault; got != want {
		t.Errorf("fault 2 is %q, and not %q", got, want)
	}

	other := fourSystems(7)
	events := slices.Clone(other[1].Runs[0].Run.Events)
	events[5].Shape = "leader"
	other[1].Runs[0].Run.Events = events
	schedule = NewComparison("", other).Schedules[0]
	if schedule.Differs != 3 || !strings.Contains(scheduleLine(schedule), "NOT the same") {
		t.Errorf("another plan goes unnoticed: %s", scheduleLine(schedule))
	}
}

func TestWriteComparison(t *testing.T) {
	dir := t.TempDir()
	all := fourSystems(7, 8)
	for i := range all {
		for j := range all[i].Runs {
			run := writeRun(t, all[i].Runs[j])
			all[i].Runs[j].Run.Dir = run
			all[i].Runs[j].Run.History = history.History{} // it is read again
		}
	}
	c := NewComparison("rashomon compare", all)
	if err := WriteComparison(dir, c); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, history.ReportFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"<b>INCONCLUSIVE:</b> there is no verdict for lww, etcd", "4 systems compared", "no image", "PASS × 2", "nearby operations on the same key", ">seed 8<"} {
		if !bytes.Contains(page, []byte(want)) {
			t.Errorf("%q is missing", want)
		}
	}
	if bytes.Contains(page, []byte("PASS:")) {
		t.Error("a system with several runs is labelled with the result of one")
	}
	text, err := os.ReadFile(filepath.Join(dir, ComparisonFile))
	if err != nil {
		t.Fatal(err)
	}
	var read Comparison
	if err := json.Unmarshal(text, &read); err != nil {
		t.Fatal(err)
	}
	if read.Version != fileversion.Comparison || len(read.Systems) != 4 || read.Systems[1].StaleReads.Interval == nil || read.Systems[1].StaleReads.Count != c.Systems[1].StaleReads.Count {
		t.Errorf("%s", text)
	}
}

func TestDecodedComparisonIsRefused(t *testing.T) {
	text, err := json.Marshal(NewComparison("", fourSystems(7)))
	if err != nil {
		t.Fatal(err)
	}
	var decoded Comparison
	if err := json.Unmarshal(text, &decoded); err != nil {
		t.Fatal(err)
	}
	const advice = "pass them to NewComparison"
	dir := t.TempDir()
	var long, short, page bytes.Buffer
	decoded.Text(&long)
	ComparisonSummary(&short, decoded)
	if !strings.Contains(long.String(), advice) || !strings.Contains(short.String(), advice) {
		t.Errorf("Text wrote %q and ComparisonSummary %q, want %q", &long, &short, advice)
	}
	for name, err := range map[string]error{"Page": decoded.Page(&page), "WriteComparison": WriteComparison(dir, decoded)} {
		if err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%s returned %v, want %q", name, err, advice)
		}
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 || page.Len() > 0 {
		t.Errorf("wrote the files %v (%v) and a page of %d bytes, want nothing", files, err, page.Len())
	}
}

// However many systems there are, each is a row, and the page stays bounded.
func TestManySystems(t *testing.T) {
	testtier.Full(t, "renders large reports")
	e := staleRaft()
	c := compared(slices.Repeat([]Entry{e}, 100)...)
	var b bytes.Buffer
	c.Text(&b)
	if longest := slices.MaxFunc(strings.Split(b.String(), "\n"), func(a, b string) int { return len([]rune(a)) - len([]rune(b)) }); strings.ContainsAny(longest, "│┌└") && utf8.RuneCountInString(longest) > 120 {
		t.Errorf("wider than a terminal: %s", longest)
	}
	const maxDrawn = 40
	if drawn := len(overview(t, c).Times[0].Systems); drawn != maxDrawn {
		t.Errorf("the chart names %d systems, want %d", drawn, maxDrawn)
	}
	if diff := cmp.Diff(100, len(overview(t, c).Tables[0].Rows)); diff != "" {
		t.Error(diff)
	}
}

func TestNothingCompared(t *testing.T) {
	c := NewComparison("rashomon compare", []Tried{{Name: "etcd", Untried: []Untried{{Seed: 1, Reason: "no engine"}}}})
	var b bytes.Buffer
	c.Text(&b)
	if !strings.Contains(b.String(), "etcd: could not run seed 1: no engine") {
		t.Errorf("%s", &b)
	}
	if err := WriteComparison(t.TempDir(), c); err != nil {
		t.Error(err)
	}
}

func TestComparisonSentences(t *testing.T) {
	sound := func(r *checker.Result) { *r = others()[0].Result }
	for want, change := range map[string]func(*checker.Result){
		"PASS showed no violations.": sound,
		"PASS lost commits, as its claim allows.": func(r *checker.Result) {
			r.Statistics.Writes, r.LostCommits.Certain, r.StaleReads = 1000, 48, counts.Bounds{}
		},
		"PASS had violations (stale read, lost commit), as its claim allows.": func(r *checker.Result) { r.Model, r.Statistics = "own", statistics.Statistics{} },
		"FAIL lost commits, and returned stale data. It broke its claim: disorder.": func(r *checker.Result) {
			r.AsClaimed, r.KeysUnknown, r.Statistics, r.Violations[1].Anomaly = checker.NotAsClaimed, 1, statistics.Statistics{Reads: 100}, anomaly.Disorder
		},
		"INCONCLUSIVE showed no violations, but that is not conclusive: None of 0 operations succeeded.": func(r *checker.Result) { *r = others()[1].Result },
	} {
		system := variants(change)
		system.Cases = nil // package comparison tests their part of the sentence
		shown := overview(t, Comparison{Systems: []System{system}})
		if s := shown.Sentences[0]; s.Status+" "+s.Reason != want || shown.Banner.Status != s.Status {
			t.Errorf("under %s, got %s %s\nwant %s", shown.Banner.Status, s.Status, s.Reason, want)
		}
	}
}

func TestPercentagesAreNotBroken(t *testing.T) {
	var b bytes.Buffer
	for indent := range 7 {
		text := strings.Repeat("x", indent) + strings.Repeat(" 12.5 %", 40)
		WriteTable(&b, []string{"share"}, [][]string{{text}})
		view.WriteWrapped(&b, "", 0, text)
	}
	if got := strings.Count(b.String(), "12.5 %"); got != 7*2*40 {
		t.Errorf("%d whole percentages in\n%s", got, &b)
	}
	b.Reset()
	if err := compared(staleRaft()).Page(&b); err != nil {
		t.Fatal(err)
	}
	if page := b.String(); strings.Contains(page, "0 %") || !strings.Contains(page, "100\u00a0%") {
		t.Error("the page may break a line before a percent sign")
	}
}
