package cause

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

const ms = time.Millisecond

// lostWrite has a write via n1 at 1 s, and a read via n2 at 9 s that misses it.
var lostWrite = anomaly.Violation{
	Anomaly: anomaly.LostCommit, Key: "k1", Sentence: "k1 is lost; n3 had been paused.", Circumstances: "; n3 had been paused",
	Witness: []history.Operation{
		{Node: "n1", Invoke: 1000 * ms, Complete: 1002 * ms, Outcome: history.OK},
		{Node: "n2", Invoke: 9000 * ms, Complete: 9002 * ms, Outcome: history.OK},
	},
}

// fault returns the events of a fault. Its number is the time at which it begins.
func fault(family string, from, to int, node string, lost ...string) []history.Event {
	inject := history.Event{Type: history.Inject, Fault: from, Family: family, Time: time.Duration(from) * ms, Nodes: []string{node}}
	heal := inject
	heal.Type, heal.Time, heal.Activity = history.Heal, time.Duration(to)*ms, &history.Activity{Lost: lost}
	return []history.Event{inject, heal}
}

func runWith(faults ...[]history.Event) *history.Run {
	run := &history.Run{Events: []history.Event{{Type: history.PhaseBegins, Phase: history.Quiet}}}
	for _, events := range faults {
		run.Events = append(run.Events, events...)
	}
	return run
}

func TestEvidence(t *testing.T) {
	ofLeader := fault("partition", 1005, 6000, "n3")
	ofLeader[0].Leader, ofLeader[0].Links = "n3", []string{"n3>n1", "n3>n2", "n1>n3", "n2>n3"}
	simulated := runWith()
	simulated.Manifest.Virtual = true
	for name, c := range map[string]struct {
		run  *history.Run
		want []Row
	}{
		"a lost write comes before nearer faults": {
			runWith(fault("latency", 900, 9500, "n2"), fault("powerloss", 500, 600, "n1", "n1 k0: 1 byte written, never synced, lost"),
				fault("powerloss", 1500, 2000, "n1", "n1 k0: 1 byte written, never synced, lost", "n1 k1: 24 bytes written, never synced, torn (3 lost)"),
				fault("clock", 8000, 9500, "n2"), fault("kill", 9100, 9500, "n2")),
			[]Row{
				{likely, `power loss of n1 at 1.500 s, which tore an unsynced change to n1's file "k1": 24 bytes written`},
				{coincident, "3 faults (latency, wrong clock, power loss)"},
			},
		},
		"a fault of the reader's node is linked": {
			runWith(fault("pause", 8000, 8990, "n3"), fault("partition", 7000, 9500, "n2")),
			[]Row{{likely, "partition of n2 from 7.000 s to 9.500 s"}, {coincident, "pause of n3 from 8.000 s to 8.990 s"}},
		},
		"the failover after a lost write comes before the reader's faults": {
			runWith(ofLeader, fault("partition", 7000, 9500, "n2")),
			[]Row{{likely, "partition of n3 from 1.005 s to 6.000 s, while it led"}, {coincident, "partition of n2 from 7.000 s to 9.500 s"}},
		},
		"a fault that is only near": {
			runWith(fault("clock", 8000, 9500, "n2")),
			[]Row{{named, "not found; nothing in the run links a fault to the violation, or rules one out"}, {coincident, "wrong clock on n2 from 8.000 s to 9.500 s"}},
		},
		"no fault":                  {runWith(), []Row{{coincident, "no fault"}}},
		"no fault in simulation":    {simulated, []Row{{coincident, "no fault, but the simulation also delays messages and goroutines at random"}}},
		"a fault of unknown effect": {runWith([]history.Event{{Type: history.Trouble, Fault: 1}}), nil},
	} {
		if diff := cmp.Diff(Statement{Sentence: "k1 is lost.", Rows: c.want}, Of(c.run, lostWrite)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestFaultDuringAFailedUpdateIsLinked(t *testing.T) {
	read := history.Operation{Node: "n2", Kind: history.Read, Key: "k", Output: history.Ints(7), Invoke: 9000 * ms, Complete: 9002 * ms, Outcome: history.OK}
	swap := func(value int64, at time.Duration) history.Operation {
		return history.Operation{Node: "n3", Kind: history.CompareAndSet, Key: "k", Input: history.Ints(5, value), Invoke: at, Complete: at + 100*ms, Outcome: history.Fail}
	}
	run := runWith(fault("pause", 1010, 1020, "n3"), fault("pause", 2010, 2020, "n3"), fault("pause", 2030, 2040, "n4"), fault("pause", 8500, 8900, "n2"))
	run.History.Operations = []history.Operation{swap(6, 1000*ms), swap(7, 2000*ms), read}
	rows := Of(run, anomaly.Violation{Anomaly: anomaly.PhantomRead, Key: "k", Witness: []history.Operation{read}}).Rows
	want := []Row{{likely, "pause of n3 from 2.010 s to 2.020 s"}, {coincident, "3 faults (pause)"}}
	if diff := cmp.Diff(want, rows); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWrongClockDuringAFailedUpdateIsNoEvidence(t *testing.T) {
	read := history.Operation{Node: "n2", Kind: history.Read, Key: "k", Output: history.Ints(7), Invoke: 3000 * ms, Complete: 3002 * ms, Outcome: history.OK}
	write := history.Operation{Node: "n3", Kind: history.Write, Key: "k", Input: history.Ints(7), Invoke: 2000 * ms, Complete: 2100 * ms, Outcome: history.Fail}
	run := runWith(fault("clock", 1000, 2500, "n3"))
	run.History.Operations = []history.Operation{write, read}
	if rows := Of(run, anomaly.Violation{Anomaly: anomaly.PhantomRead, Key: "k", Witness: []history.Operation{read}}).Rows; rows[0].Label != named {
		t.Errorf("got %v", rows)
	}
}

func TestDistantFault(t *testing.T) {
	late := anomaly.Violation{Anomaly: anomaly.StaleRead, Witness: []history.Operation{{Node: "n1", Invoke: time.Hour, Complete: time.Hour + ms}}}
	rows := Of(runWith(fault("newip", 4000, 4100, "n3")), late).Rows
	if diff := cmp.Diff([]Row{{coincident, "no fault (the last was the address change of n3 at 4.000 s)"}}, rows); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestReplaysComeBeforeEvidence(t *testing.T) {
	run := runWith(fault("partition", 7000, 9500, "n2"))
	run.Dir = t.TempDir()
	for _, c := range []struct {
		cause Cause
		want  []Row
	}{
		{Cause{Events: []Event{{Text: "a", Needed: true}, {Text: "b", Needed: true}}}, []Row{{needed, "a"}, {"", "b"}}},
		{
			Cause{Events: []Event{{Text: "a", Needed: true}, {Text: "b"}}, Undecided: 7, Replays: 80, Open: []string{"kill 7"}},
			[]Row{{needed, "a"}, {likely, "b"}, {"", "and perhaps some of 7 other events, which 80 replays did not rule out (kill 7)"}},
		},
		{Cause{}, []Row{{needed, "nothing that was injected; it also happens without faults, delays and unusual settings"}}},
		{
			Cause{Undecided: 30, Injected: 72, Replays: 4, Open: []string{"wrong clock 21", "partition 9"}},
			[]Row{{named, "not found; 4 replays did not rule out 30 of 72 injected events (wrong clock 21, partition 9)"}},
		},
	} {
		c.cause.Anomaly, c.cause.Time = lostWrite.Anomaly, lostWrite.At()
		if err := c.cause.Save(run.Dir); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(c.want, Of(run, lostWrite).Rows); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
	other := lostWrite
	other.Anomaly = anomaly.StaleRead
	if _, found := Read(run.Dir).Find(other); found {
		t.Error("the cause of one violation was given for another")
	}
}

func TestNewerRecordIsKept(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, File), []byte(`{"version": 2, "causes": [{}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if record := Read(dir); record.Causes != nil {
		t.Errorf("read %v from a newer format", record)
	}
	if err := (Cause{}).Save(dir); err == nil {
		t.Error("a newer record was replaced")
	}
}

func TestCrashIsExplainedByItsOwnFiles(t *testing.T) {
	loss := fault("powerloss", 500, 600, "n1", "n1 log: 1 byte written, never synced, lost", "n2 state: 2 bytes written, never synced, lost")
	loss[0].Nodes = []string{"n1", "n2", "n3"}
	for node, clause := range map[string]string{"n2": `, which lost an unsynced change to n2's file "state": 2 bytes written`, "n3": ""} {
		got := Of(runWith(loss), anomaly.Violation{Anomaly: anomaly.NoRestart, Node: node, Time: 600 * ms}).Rows
		want := []Row{{likely, "power loss of n1, n2 and n3 at 0.500 s" + clause}, {changed, node + " restarted at 0.600 s"}}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", node, diff)
		}
	}
}

func TestIdentityHasTheNeededKinds(t *testing.T) {
	run := runWith(fault("latency", 100, 9500, "n2"), fault("powerloss", 500, 600, "n3"), fault("pause", 700, 800, "n3"), fault("clock", 9100, 9200, "n1"))
	run.Dir, run.Manifest.Version = t.TempDir(), history.Version
	if got := Identity(run, lostWrite); got != "lost commit of unknown cause" {
		t.Errorf("without replays: %s", got)
	}
	linked := *run
	linked.Events = append(fault("partition", 8000, 9500, "n2"), run.Events...)
	if got := Identity(&linked, lostWrite); got != "lost commit after partition" {
		t.Errorf("with a fault of the reader's node: %s", got)
	}
	linked.Events[0].Role = "api"
	if got := Identity(&linked, lostWrite); got != "lost commit after api cut off" {
		t.Errorf("with a fault of the reader's role: %s", got)
	}
	for want, events := range map[string][]history.Event{
		"lost commit without faults":   nil,
		"lost commit of unknown cause": append(fault("clock", 100, 200, "n1"), history.Event{Type: history.Restart, Time: 9900 * ms, Took: ms}),
		"lost commit after restart":    append(fault("clock", 100, 200, "n1"), history.Event{Type: history.Restart, Time: 8900 * ms, Took: ms}),
	} {
		if got := Identity(&history.Run{Manifest: run.Manifest, Events: events}, lostWrite); got != want {
			t.Errorf("without replays: got %q, want %q", got, want)
		}
	}
	for want, c := range map[string]Cause{
		"lost commit of unknown cause": {Faults: []int{700}, Undecided: 1},
		"lost commit after powerloss":  {Faults: []int{100, 500}},
		"lost commit after pause":      {Faults: []int{500, 700}, Events: []Event{{Kind: "pause"}, {Kind: "powerloss"}}},
		"lost commit without faults":   {},
	} {
		c.Anomaly, c.Time = lostWrite.Anomaly, lostWrite.At()
		err := c.Save(run.Dir)
		if got := Identity(run, lostWrite); got != want {
			t.Errorf("got %q (%v), want %q", got, err, want)
		}
	}
}

func TestLostReplyIsLinkedOnlyToARequestUnderWay(t *testing.T) {
	for from, want := range map[int]string{9001: "lost commit after lostreply", 8900: "lost commit of unknown cause"} {
		events := fault("lostreply", from, 9500, "n2")
		events[0].Write = new(history.HeldWrite)
		run := runWith(events)
		run.Dir, run.Manifest.Version = t.TempDir(), history.Version
		if got := Identity(run, lostWrite); got != want {
			t.Errorf("from %d ms: got %q, want %q", from, got, want)
		}
	}
}
