package view

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestLogClock(t *testing.T) {
	const began = "2026-01-02T03:04:05Z"
	at, err := time.Parse(time.RFC3339, began)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name, line string
		want       time.Duration
	}{
		{"the world's mark", "--- n1 start 1, 2026-01-02T03:04:03.5Z ---", -1500 * ms},
		{"hclog", "2026-01-02T04:04:06.250+0100 [INFO]  raft: entering leader state", 1250 * ms},
		{"package log, in another zone", "2026/01/02 08:34:07.5 listening", 2500 * ms},
		{"etcd", `{"level":"info","ts":"2026-01-02T03:04:06.000001Z","msg":"2025-01-01"}`, s + time.Microsecond},
		{"ZooKeeper", "2026-01-02 03:04:06,789 [myid:1] - INFO", 1789 * ms},
		{"Redis", "17:M 02 Jan 2026 03:04:08.001 * Ready", 3001 * ms},
		{"no time", "\tat java.base/Thread.run", 0},
		{"no such day", "2026-02-31T03:04:06Z", 0},
	} {
		clock := logClock{last: at}
		if got := clock.read(test.line).Sub(at); got != test.want {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

// Of long logs, the page has what was written around the moments, and says how much it leaves out.
func TestLogsAreFolded(t *testing.T) {
	began := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	run := &history.Run{Dir: t.TempDir(), Manifest: history.Manifest{Elected: `line (\d+)500$`}, Events: []history.Event{{Time: time.Second, Type: history.PhaseBegins, Wall: began.Add(time.Second)}}}
	var long strings.Builder
	for i := range 10 * maxLogLines {
		fmt.Fprintf(&long, "%s line %d\n", began.Add(time.Duration(i)*ms).Format(time.RFC3339Nano), i+1)
	}
	for name, text := range map[string]string{"n1/stderr.log": long.String(), "n2/data/server.log": "2026/01/02 03:04:35 \x1b[2J<b>\nand more"} {
		path := filepath.Join(run.Dir, history.LogsDir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	lines, elected := logged(run, []time.Duration{30 * s})
	if len(elected) != 39 || elected[0] != (leader{"n1", "1", 1499 * ms}) {
		t.Errorf("%d elections: %v", len(elected), elected)
	}
	run.Manifest.Elected = "line"
	if _, all := logged(run, nil); len(all) != maxFaults {
		t.Errorf("%d elections of a log that has one in each line", len(all))
	}
	if len(lines) != maxLogLines || lines[0].Folded < 27_000 || lines[1].Folded != 0 || lines[0].Node != "n1" {
		t.Errorf("%d lines, the first of them %+v", len(lines), lines[0])
	}
	var other []logLine
	for _, line := range lines {
		if line.Node == "n2" {
			other = append(other, line)
		}
	}
	want := []logLine{{At: 30 * s, Node: "n2", Text: `2026/01/02 03:04:35 \x1b[2J<b>`}, {At: 30 * s, Node: "n2", Text: "and more"}}
	if diff := cmp.Diff(want, other, cmpopts.IgnoreUnexported(logLine{})); diff != "" {
		t.Error(diff)
	}
}

func TestStates(t *testing.T) {
	nodes := []string{"n1", "n2"}
	run := &history.Run{Manifest: history.Manifest{Nodes: nodes}, Events: []history.Event{
		{Time: 1, Type: history.Inject, Fault: 1, Family: "pause", Nodes: []string{"n1"}, Leader: "n1"},
		{Time: 2, Type: history.Crash, Nodes: []string{"n2"}},
		{Time: 3, Type: history.Heal, Fault: 1, Family: "pause", Leader: "n2"},
		{Time: 4, Type: history.Inject, Fault: 2, Family: "kill", Nodes: []string{"n2"}, Processes: "redis"},
		{Time: 5, Type: history.Members, Nodes: []string{"n1", "n2", "n3"}},
		{Time: 6, Type: history.Heal, Fault: 2, Family: "kill", Leader: "n2"},
		{Time: 7, Type: history.Inject, Fault: 3, Family: "clock", Nodes: []string{"n1"}, Detail: "3.2s behind"},
		{Time: 7, Type: history.Inject, Fault: 4, Family: "partition", Nodes: []string{"n1"}},
		{Time: 8, Type: history.Members, Nodes: nodes},
	}}
	want := []state{
		{"n3", "members", "not a member", 0, 5}, {"n1", "pause", "paused", 1, 3}, {"n2", "crash", "exited", 2, 6},
		{"n2", "kill", "redis down", 4, 6}, {"n1", "clock", "clock 3.2s behind", 7, 9}, {"n3", "members", "not a member", 8, 9},
	}
	if diff := cmp.Diff(want, states(run, 9)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]leader{{"n1", "", 1}, {"n2", "", 3}}, leaders(run.Events, nil)); diff != "" {
		t.Errorf("by faults: %s", diff)
	}
	elected := []leader{{"n2", "2", 2}, {"n1", "1", -1}, {"n2", "3", 5}} // node by node
	if diff := cmp.Diff([]leader{{"n1", "1", -1}, {"n2", "2", 2}, {"n2", "3", 5}}, leaders(run.Events, elected)); diff != "" {
		t.Errorf("by logs, too: %s", diff)
	}
}

func TestLogsLoseTheirColors(t *testing.T) {
	path := filepath.Join(t.TempDir(), "stderr.log")
	if err := os.WriteFile(path, []byte("\x1b[1;32mINFO\x1b[0m ready \x1b[2J\x1b[0m\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var got string
	eachLine(path, time.Time{}, func(line logLine) { got += line.Text })
	if want := `INFO ready \x1b[2J`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
