package checker_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestDiskErrorsExcuseOnlyAntithesisAssertions(t *testing.T) {
	for _, c := range []struct {
		location, family string
		violations       int
	}{{"wal.go:7", "powerloss", 1}, {"wal.go:7", "eio", 0}, {"", "eio", 1}} {
		run := &history.Run{
			Manifest: history.Manifest{Version: 2},
			Events:   []history.Event{{Type: history.Inject, Fault: 1, Family: c.family, Nodes: []string{"n1"}}},
			Probes:   &history.Probes{Assertions: []history.Assertion{{Kind: history.Always, Name: "m", Failed: 1, Node: "n1", Location: c.location}}},
		}
		result := checker.Check(t.Context(), run, checker.Register, checker.Options{})
		if len(result.Violations) != c.violations || c.violations == 0 && len(result.Notes) == 0 {
			t.Errorf("%+v: got %+v and %q", c, result.Violations, result.Notes)
		}
	}
}

func TestAssertionWithoutLocation(t *testing.T) {
	for _, a := range []history.Assertion{{Unlocated: true}, {Location: "file:0"}} {
		a.Kind, a.Name, a.Failed, a.Node = history.Always, "m", 1, "n1"
		run := &history.Run{Manifest: history.Manifest{Version: 2}, Probes: &history.Probes{Assertions: []history.Assertion{a}}}
		found := checker.Check(t.Context(), run, checker.Register, checker.Options{}).Violations
		if len(found) != 1 || found[0].Sentence != `The assertion "m" failed on n1.` {
			t.Errorf("%+v: got %+v", a, found)
		}
		run.Events = []history.Event{{Type: history.Inject, Fault: 1, Family: "eio", Nodes: []string{"n1"}}}
		if found := checker.Check(t.Context(), run, checker.Register, checker.Options{}).Violations; len(found) > 0 {
			t.Errorf("%+v: a disk error did not excuse %+v", a, found)
		}
	}
}
