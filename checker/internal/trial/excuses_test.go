package trial

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// runWithFault returns a run of three nodes in which n1 has a fault from 10 s to 20 s, with further events.
func runWithFault(family string, events ...history.Event) *history.Run {
	inject := history.Event{Time: 10 * time.Second, Type: history.Inject, Fault: 1, Family: family, Nodes: []string{"n1"}}
	heal := inject
	heal.Type = history.Heal
	heal.Time = 20 * time.Second
	return &history.Run{
		Manifest: history.Manifest{Version: history.Version, Nodes: []string{"n1", "n2", "n3"}, Defaults: defaults.All(), World: "process"},
		Events:   append([]history.Event{inject, heal}, events...),
	}
}

func exitOf(node string, second time.Duration, status, lastWords string) history.Event {
	return history.Event{Time: second * time.Second, Type: history.Crash, Nodes: []string{node}, Detail: status, Reason: lastWords}
}

func TestWhatAFaultExcuses(t *testing.T) {
	const nilPointer = "panic: runtime error: invalid memory address or nil pointer dereference"
	afterDiskError := func(e history.Event) history.Event {
		e.Activity = &history.Activity{Counts: map[history.Counter]int64{marks.DiskErrors: 1}}
		return e
	}
	loggedSince := func(second time.Duration) history.Event {
		return history.Event{Time: time.Minute, Took: time.Minute - second*time.Second, Type: history.Logged, Nodes: []string{"n1"}, Reason: "INVARIANT BROKEN"}
	}
	for name, c := range map[string]struct {
		family  string
		event   history.Event
		excused bool
	}{
		"an orderly exit":          {"enospc", exitOf("n1", 15, "exit status 1", "cannot write"), true},
		"another node":             {"enospc", exitOf("n2", 15, "exit status 1", "cannot write"), false},
		"an earlier exit":          {"enospc", exitOf("n1", 5, "exit status 1", "cannot write"), false},
		"a later exit":             {"enospc", exitOf("n1", 25, "exit status 1", "cannot write"), false},
		"a panic about the disk":   {"enospc", afterDiskError(exitOf("n1", 15, "exit status 2", "panic: cannot save")), true},
		"another panic":            {"enospc", exitOf("n1", 15, "exit status 2", "panic: index is ahead"), false},
		"a nil pointer":            {"enospc", afterDiskError(exitOf("n1", 15, "exit status 2", nilPointer)), false},
		"a null pointer in Java":   {"eio", exitOf("n1", 15, "exit status 1", "java.lang.NullPointerException"), false},
		"SIGSEGV":                  {"enospc", afterDiskError(exitOf("n1", 15, "signal: segmentation fault", "")), false},
		"a forbidden line":         {"enospc", loggedSince(1), false},
		"a crash on damaged files": {"bitflip", exitOf("n1", 25, "exit status 2", nilPointer), true},
		"a line on damaged files":  {"bitflip", loggedSince(20), true},
		"a line before the damage": {"bitflip", loggedSince(1), false},
	} {
		run := runWithFault(c.family, c.event)
		if got := excused(run, c.event); got != c.excused {
			t.Errorf("%s: got %t, want %t", name, got, c.excused)
		}
		run.Manifest.Defaults = nil
		if c.event.Nodes[0] == "n1" && c.event.Time == 15*time.Second && !excused(run, c.event) {
			t.Errorf("%s: the verdict of a stored run has changed", name)
		}
	}
}

func TestExitsUnderARestartPolicy(t *testing.T) {
	for name, c := range map[string]struct {
		node    string
		second  time.Duration
		crashes int
	}{
		"during its own fault": {"n1", 15, 0},
		"during a peer's":      {"n2", 15, 0},
		"just after":           {"n2", 23, 0},
		"before any fault":     {"n2", 5, 1},
		"long after":           {"n2", 30, 1},
	} {
		exit := exitOf(c.node, c.second, "exit status 1", "leader election lost")
		exit.Mode = marks.Restarted
		exit.Needs = []string{"n1", "n2", "n3"}
		if got := exitsOf(runWithFault("pause", exit)).crashes; len(got) != c.crashes {
			t.Errorf("%s: got the crashes %v", name, got)
		}
	}
}

func TestADiskFaultExcusesOnlyItsVictimsAssertions(t *testing.T) {
	for name, c := range map[string]struct {
		assertion history.Assertion
		excused   bool
	}{
		"the victim":   {history.Assertion{Node: "n1"}, true},
		"another node": {history.Assertion{Node: "n2"}, false},
		"both":         {history.Assertion{Node: "n1", OtherNodes: []string{"n2"}}, false},
	} {
		c.assertion.Location = "wal.go:7"
		if got := ExcusesAssertion(runWithFault("eio"), c.assertion); got != c.excused {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
