package cause

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

func write(node string, at int, value int64) history.Operation {
	invoke := time.Duration(at) * ms
	return history.Operation{Node: node, Kind: history.Write, Key: "k", Input: history.Ints(value), Invoke: invoke, Complete: invoke + 2*ms, Outcome: history.OK}
}

func read(node string, at int, values ...int64) history.Operation {
	o := write(node, at, 0)
	o.Kind, o.Input, o.Output = history.Read, history.Value{}, history.Ints(values...)
	return o
}

func staleRead(witness ...history.Operation) anomaly.Violation {
	return anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "k", Witness: witness}
}

// edited changes the injection of a fault.
func edited(events []history.Event, edits ...func(*history.Event)) []history.Event {
	for _, edit := range edits {
		edit(&events[0])
	}
	return events
}

func ledBy(node string) func(*history.Event) { return func(e *history.Event) { e.Leader = node } }

func offBy(offset time.Duration) func(*history.Event) {
	return func(e *history.Event) { e.Clock = &history.Clock{Offset: offset} }
}

func of(number int, purpose episode.Purpose) func(*history.Event) {
	return func(e *history.Event) { e.Episode, e.Purpose = number, string(purpose) }
}

// trial returns a run of three nodes whose events are in the order of their times.
func trial(operations []history.Operation, faults ...[]history.Event) *history.Run {
	run := runWith(faults...)
	slices.SortStableFunc(run.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	run.Manifest.Version, run.Manifest.Nodes = history.Version, []string{"n1", "n2", "n3"}
	run.History.Operations = operations
	return run
}

type logLine struct {
	node string
	at   int
	text string
}

// withLogs gives a run a directory with some lines in the nodes' logs.
func withLogs(t *testing.T, run *history.Run, lines ...logLine) *history.Run {
	t.Helper()
	began := time.Unix(1_000_000, 0)
	run.Dir, run.Events[0].Wall = t.TempDir(), began
	for _, line := range lines {
		path := filepath.Join(run.Dir, history.LogsDir, line.node, "stderr.log")
		earlier, _ := os.ReadFile(path)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		times := logtimes.Append(path)
		times.Add(len(line.text)+1, began.Add(time.Duration(line.at)*ms))
		times.Close()
		if err := os.WriteFile(path, append(earlier, line.text+"\n"...), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return run
}

func wantRows(t *testing.T, run *history.Run, v anomaly.Violation, want ...Row) {
	t.Helper()
	if diff := gocmp.Diff(want, Of(run, v).Rows); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestClockThatReversesTwoWritesComesBeforeALaterKill(t *testing.T) {
	witness := []history.Operation{write("n1", 1000, 1), write("n2", 2000, 2), read("n1", 9000, 1)}
	clock := func(offset time.Duration) *history.Run {
		return trial(witness, edited(fault("clock", 1500, 2500, "n2"), offBy(offset)), fault("kill", 3500, 3600, "n1"), fault("kill", 4000, 4100, "n1"))
	}
	restarted := Row{changed, "n1 restarted at 4.100 s"}
	wantRows(t, clock(-time.Hour), staleRead(witness...),
		Row{likely, "wrong clock on n2 from 1.500 s to 2.500 s"}, Row{coincident, "kill of n1 at 3.500 s; kill of n1 at 4.000 s"}, restarted)
	for _, harmless := range []time.Duration{time.Hour, -500 * ms} {
		if rows := Of(clock(harmless), staleRead(witness...)).Rows; rows[0].Label != named {
			t.Errorf("an error of %v keeps the order, but the rows are %v", harmless, rows)
		}
	}
}

func TestKillIsLinkedOnlyIfTheUpdateWasLastSeenBeforeIt(t *testing.T) {
	update, wrong := write("n1", 1000, 2), read("n2", 30000)
	kills := [][]history.Event{fault("kill", 5000, 5100, "n2"), fault("kill", 12000, 12100, "n2"), fault("kill", 20000, 20100, "n2")}
	seen := []history.Operation{update, read("n2", 10000, 2), read("n2", 15000), wrong}
	if got := Of(trial(seen, kills...), staleRead(update, wrong)).Rows[0]; got != (Row{likely, "kill of n2 at 12.000 s"}) {
		t.Errorf("between a right and a wrong read: got %v", got)
	}
	if got := Of(trial([]history.Operation{update, wrong}, kills...), staleRead(update, wrong)).Rows[0]; got.Label != named {
		t.Errorf("any of three kills may have done it, but got %v", got)
	}
}

func TestElectionComesBeforeTheRestartOfANodeThatForwards(t *testing.T) {
	witness := []history.Operation{write("n1", 1000, 2), read("n3", 7200)}
	run := trial(witness, edited(fault("pause", 5000, 8000, "n1"), ledBy("n1")), fault("powerloss", 6500, 6900, "n3"))
	withLogs(t, run, logLine{"n1", 10, "entering leader state"}, logLine{"n2", 7000, "election won"}, logLine{"n2", 7001, "entering leader state"})
	wantRows(t, run, staleRead(witness...),
		Row{likely, "pause of n1 from 5.000 s to 8.000 s, while it led"},
		Row{coincident, "power loss of n3 at 6.500 s"},
		Row{changed, "n3 restarted at 6.900 s; n2 took over from n1 as the leader at 7.000 s"})
}

func TestLinesOfFollowersDoNotNameTheLeader(t *testing.T) {
	witness := []history.Operation{write("n1", 1000, 2), read("n1", 2000)}
	run := trial(witness, edited(fault("latency", 500, 600, "n1"), ledBy("n1")))
	withLogs(t, run, logLine{"n2", 10, "n1 became leader"})
	rows := Of(run, staleRead(witness...)).Rows
	if got, want := rows[len(rows)-1], (Row{changed, "n1 had led since 0.500 s or earlier"}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEpisodeIsToldInOneSentence(t *testing.T) {
	witness := []history.Operation{write("n1", 4000, 2), read("n2", 5001)}
	pause := edited(fault("pause", 2001, 5000, "n2"), ledBy("n2"), of(2, episode.Outage))
	pause[1].Leader = "n1"
	run := trial(witness,
		edited(fault("kill", 100, 200, "n2"), of(1, episode.Outage)),
		edited(fault("clock", 2000, 5100, "n2"), offBy(-time.Minute), of(2, episode.Second)), pause)
	wantRows(t, run, staleRead(witness...),
		Row{likely, "n2's clock had been set back, and n2 had been paused while it led:"},
		Row{"", "wrong clock on n2 from 2.000 s to 5.100 s"},
		Row{"", "pause of n2 from 2.001 s to 5.000 s, while it led"},
		Row{coincident, "kill of n2 at 0.100 s"},
		Row{changed, "n1 took over from n2 as the leader between 2.001 s and 5.000 s"})
}

func TestNodeIsBehindUntilItInstallsASnapshot(t *testing.T) {
	witness := []history.Operation{write("n1", 4000, 2), read("n3", 20000)}
	run := trial(witness, fault("partition", 1000, 2000, "n3"), fault("pause", 19000, 19900, "n3"))
	withLogs(t, run, logLine{"n3", 6000, "Installed remote snapshot"})
	wantRows(t, run, staleRead(witness...),
		Row{likely, "partition of n3 from 1.000 s to 2.000 s"},
		Row{coincident, "pause of n3 from 19.000 s to 19.900 s"},
		Row{changed, "n3 logged that it had installed a snapshot at 6.000 s"})
}

func TestOutageNamesTheFaultAtItsStart(t *testing.T) {
	operations := []history.Operation{write("n1", 1000, 1), write("n1", 2900, 2)}
	for at := 3100; at < 90_000; at += 1000 {
		failed := write("n1", at, 3)
		failed.Outcome, failed.Error = history.Fail, "no connection"
		operations = append(operations, failed, read("n1", at+500, 2))
	}
	run := trial(operations, fault("pause", 1000, 1200, "n1"), fault("kill", 3000, 4000, "n3"), fault("partition", 78_000, 80_000, "n1"))
	rows := Of(run, anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: 90 * time.Second}).Rows
	if want := (Row{likely, "kill of n3 at 3.000 s"}); rows[0] != want {
		t.Errorf("got %v, want %v first", rows, want)
	}
}

func TestFailuresInARowByChanceDoNotHideTheOutageOfANode(t *testing.T) {
	operations := []history.Operation{write("n2", 2900, 1)}
	fail := func(at int) {
		failed := write("n2", at, 3)
		failed.Outcome, failed.Error = history.Fail, "no quorum"
		operations = append(operations, failed)
	}
	for at := 3100; at < 90_000; at += 1000 {
		fail(at)
		operations = append(operations, write("n1", at+850, 2))
	}
	for i := range leastFailures {
		fail(89_960 + 10*i)
	}
	run := trial(operations, fault("pause", 3000, 4000, "n2"), fault("partition", 20_000, 22_000, "n1"))
	rows := Of(run, anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: 90 * time.Second}).Rows
	if want := (Row{likely, "pause of n2 from 3.000 s to 4.000 s"}); rows[0] != want {
		t.Errorf("got %v, want %v first", rows, want)
	}
}

func TestNodeWithoutClientsThatStaysDownIsLinkedToItsLastRestart(t *testing.T) {
	const end = 90 * time.Second
	awaited := []history.Event{{Type: history.Unserved, Time: end, Nodes: []string{"n3"}, Detail: "it accepts no connections"}}
	later := fault("kill", 8000, 9000, "n1")
	v := anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: end}

	rows := Of(trial(nil, fault("kill", 1000, 2000, "n3"), fault("kill", 4000, 5000, "n3"), later, awaited), v).Rows
	if want := (Row{likely, "kill of n3 at 4.000 s"}); rows[0] != want {
		t.Errorf("got %v, want %v first", rows, want)
	}
	if rows := Of(trial(nil, later, awaited), v).Rows; rows[0].Label == likely {
		t.Errorf("n3 was never restarted, but the rows are %v", rows)
	}
}

func TestScenarioIsNeverOfUnknownCause(t *testing.T) {
	witness := []history.Operation{write("n1", 1000, 2), read("n1", 9000)}
	step := history.Event{Type: driverrun.StepEvent, Time: 2001 * ms, Took: 2 * ms, Detail: "kv_test.go:7", Reason: `Inject("latency:n3")`}
	run := trial(witness, fault("latency", 2000, 3000, "n3"), []history.Event{step})
	run.Manifest.Nemesis, run.Manifest.Drivers = driverrun.ScenarioNemesis, history.DrivenAlone
	wantRows(t, run, staleRead(witness...), Row{named, "the scenario's steps, whose last faults were:"}, Row{"", `kv_test.go:7: Inject("latency:n3")`})
	if got, want := Identity(run, staleRead(witness...)), "stale read after latency"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestInconclusiveReplaysLeaveTheEvidence(t *testing.T) {
	run := runWith(fault("partition", 7000, 9500, "n2"), fault("latency", 100, 200, "n3"))
	run.Dir = t.TempDir()
	for faultLeft, want := range map[int][]Row{
		7000: {{likely, "partition of n2 from 7.000 s to 9.500 s"}, {"", "9 replays were too few to prove that"}},
		100:  {{named, "not found; 9 replays did not rule out 1 of 2 injected events"}},
	} {
		c := Cause{Anomaly: lostWrite.Anomaly, Time: lostWrite.At(), Faults: []int{faultLeft}, Undecided: 1, Injected: 2, Replays: 9}
		if err := c.Save(run.Dir); err != nil {
			t.Fatal(err)
		}
		wantRows(t, run, lostWrite, want...)
	}
}

func TestSharedTermIsLocatedByItsLines(t *testing.T) {
	atEnd := []history.Event{
		{Type: history.Restart, Time: 29 * time.Second, Took: time.Second},
		{Type: leadership.SharedTermEvent, Time: 30 * time.Second, Nodes: []string{"n1", "n2"}},
	}
	run := trial(nil, fault("kill", 4000, 4500, "n3"), fault("kill", 9000, 9500, "n3"), atEnd)
	run.Manifest.Elected = `leads term (\d+)`
	withLogs(t, run, logLine{"n1", 10, "leads term 1"}, logLine{"n2", 5000, "leads term 1"}, logLine{"n1", 9600, "leads term 2"})
	rows := Of(run, anomaly.Violation{Anomaly: anomaly.ElectionSafety, Time: 30 * time.Second}).Rows
	if want := (Row{likely, "kill of n3 at 4.000 s"}); rows[0] != want {
		t.Errorf("got %v, want %v first", rows, want)
	}
}

// withDatabase makes n1 a dependency of the other nodes.
func withDatabase(run *history.Run) *history.Run {
	run.Manifest.Roles, run.Manifest.DependencyRoles = map[string]string{"n1": "db", "n2": "api", "n3": "api"}, []string{"db"}
	return run
}

func TestFaultsOfADependencyAreLinked(t *testing.T) {
	crash := anomaly.Violation{Anomaly: anomaly.NodeCrashed, Node: "n2", Time: 2400 * ms}
	wantRows(t, withDatabase(trial(nil, fault("pause", 2000, 2430, "n1"))), crash, Row{likely, "pause of n1 from 2.000 s to 2.430 s"})

	witness := []history.Operation{write("n2", 1000, 2), read("n3", 20000)}
	run := trial(witness, fault("powerloss", 3000, 3100, "n1", "n1 log: 1 byte written, never synced, lost"), fault("pause", 19000, 19500, "n3"))
	want := Row{likely, `power loss of n1 at 3.000 s, which lost an unsynced change to n1's file "log": 1 byte written`}
	if got := Of(withDatabase(run), staleRead(witness...)).Rows[0]; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFirstRestartOfTheNodeThatTookTheUpdateComesFirst(t *testing.T) {
	witness := []history.Operation{write("n2", 1000, 2), read("n3", 40000)}
	most := fault("kill", 14000, 14500, "n2")
	most[0].Nodes = []string{"n2", "n3"}
	wantRows(t, trial(witness, fault("kill", 10000, 10500, "n2"), most), staleRead(witness...),
		Row{likely, "kill of n2 at 10.000 s"}, Row{"", "or kill of n2 and n3 at 14.000 s"})
}

func TestLossThatOnlyShowsAfterTheFinalRestartIsDueToThat(t *testing.T) {
	witness := []history.Operation{write("n1", 1000, 2), read("n1", 9000)}
	run := trial(witness, fault("pause", 1001, 1500, "n1"), []history.Event{{Type: history.Restart, Time: 8500 * ms, Took: 500 * ms}})
	run.Dir = t.TempDir()
	v, restart := staleRead(witness...), Row{likely, "kill and restart of all nodes after the load, at 8.000 s"}
	wantRows(t, run, v, restart, Row{coincident, "pause of n1 from 1.001 s to 1.500 s"})

	inconclusive := Cause{Anomaly: v.Anomaly, Time: v.At(), Restart: true, Undecided: 2, Replays: 80}
	if err := inconclusive.Save(run.Dir); err != nil {
		t.Fatal(err)
	}
	wantRows(t, run, v, restart, Row{"", "80 replays were too few to prove that"})
	if got, want := Identity(run, v), "stale read after restart"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLateReleaseIsNotTheWrongAnswer(t *testing.T) {
	lock := func(kind history.Kind, node string, at int) history.Operation {
		o := read(node, at)
		o.Kind = kind
		return o
	}
	witness := []history.Operation{lock(history.Acquire, "n1", 1000), lock(history.Acquire, "n2", 2200), lock(history.Release, "n1", 6000)}
	run := trial(witness, fault("kill", 1700, 2150, "n1"), fault("pause", 5900, 7000, "n1"))
	rows := Of(run, anomaly.Violation{Anomaly: anomaly.HeldTwice, Key: "k", Witness: witness}).Rows
	if want := (Row{likely, "kill of n1 at 1.700 s"}); rows[0] != want {
		t.Errorf("got %v, want %v first", rows, want)
	}
}

func TestWithoutALeaderOnlyAnAbsenceExplainsADivergence(t *testing.T) {
	witness := []history.Operation{write("n3", 1000, 2), read("n1", 90_000), read("n3", 90_001, 2)}
	diverged := anomaly.Violation{Anomaly: "broken: converges", Key: "k", Witness: witness}
	for want, events := range map[string][]history.Event{likely: fault("pause", 900, 2000, "n1"), named: fault("kill", 1100, 1200, "n3")} {
		run := trial(witness, events)
		run.Manifest.NoFailover = true
		if rows := Of(run, diverged).Rows; rows[0].Label != want {
			t.Errorf("got %v, want the label %q", rows, want)
		}
	}
}

func TestRestartIsNotLinkedOnceItsNodeAnswersRightlyAgain(t *testing.T) {
	witness := []history.Operation{write("n1", 3500, 2), read("n3", 3510)}
	var answers []history.Operation
	for at := 3300; at < 3490; at += 10 {
		answers = append(answers, read("n3", at))
	}
	for want, earlier := range map[string][]history.Operation{likely: nil, named: answers} {
		run := trial(append(earlier, witness...), fault("kill", 2000, 3270, "n3"))
		if rows := Of(run, staleRead(witness...)).Rows; rows[0].Label != want {
			t.Errorf("after %d right answers: got %v, want the label %q", len(earlier), rows, want)
		}
	}
}

func TestKillOfTheNodeThatLacksAnUpdateJustAfterItIsLinked(t *testing.T) {
	witness := []history.Operation{write("n3", 7493, 2), read("n1", 35_000)}
	run := trial(witness, fault("kill", 7536, 8000, "n1"), fault("kill", 21_000, 21_700, "n1"))
	if got, want := Of(run, staleRead(witness...)).Rows[0], (Row{likely, "kill of n1 at 7.536 s"}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
