package replicas

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// runOf is of three nodes with these logs, whose steps are separated by commas.
func runOf(t *testing.T, logs ...string) *history.Run {
	t.Helper()
	run := &history.Run{Manifest: history.Manifest{Nodes: []string{"n1", "n2", "n3"}}, Steps: map[string][]history.Step{}}
	for i, text := range logs {
		var lines strings.Builder
		for step := range strings.SplitSeq(text, ",") {
			lines.WriteString(strings.TrimSpace(step) + "\n")
		}
		steps, err := history.ParseSteps(lines.String())
		if err != nil {
			t.Fatal(err)
		}
		run.Steps[fmt.Sprint("n", i+1)] = steps
	}
	return run
}

// Each property has logs that keep it and, with a step changed, logs that break it.
func TestProperties(t *testing.T) {
	const one = "append 1 1 a, append 1 2 b"
	for _, test := range []struct {
		name   string
		logs   []string
		broken anomaly.Name // the first; empty if none is
		says   []string
	}{
		{"one leader a term", []string{"lead 1 0, " + one, one + ", lead 2 2, append 2 3 c"}, "", nil},
		{"two leaders of a term", []string{"lead 1 0, " + one, one + ", lead 1 2"}, anomaly.ElectionSafety, []string{"n1 and n2 both led term 1."}},
		{"a vote again", []string{"vote 2 0 n3, start 2 0, vote 2 0 n3"}, "", nil},
		{"two votes in a term", []string{"vote 2 0 n3, start 2 0, vote 2 0 n2"}, anomaly.ElectionSafety, []string{"n1 voted in term 2 for n3, and then for n2"}},

		{"a follower mends its tail", []string{"lead 1 0, " + one + ", truncate 2 2, append 2 2 c", "append 1 1 a, lead 2 1, append 2 2 c"}, "", nil},
		{"a leader removes an entry", []string{"lead 1 0, " + one + ", truncate 1 2"}, anomaly.LeaderAppendOnly, []string{`n1 led term 1 and removed entry 2 of term 1 ("b")`}},
		{"a leader rewrites an entry", []string{"lead 1 0, " + one + ", append 1 2 c"}, anomaly.LeaderAppendOnly, []string{`entry 2 of term 1`, `"b" became "c"`}},
		{"a known leader by votes does", []string{"vote 1 0 n1, " + one + ", append 1 2 c", "vote 1 0 n1"}, anomaly.LeaderAppendOnly, nil},
		{"it might have been another", []string{"vote 1 0 n1, " + one + ", append 1 2 c", "vote 1 0 n2"}, "", nil},
		{"a later leader restores a former leader's entry", []string{"lead 1 0, " + one + ", append 2 2 c, append 1 2 b", "append 1 1 a, lead 2 1, append 2 2 c", one + ", lead 3 2"}, "", nil},
		{"an entry is written again", []string{"lead 1 0, " + one + ", append 1 2 b"}, "", nil},

		{"logs match", []string{one, one, one + ", append 2 3 c"}, "", nil},
		{"one entry, two commands", []string{one, "append 1 1 a, append 1 2 x"}, anomaly.LogMatching, []string{`n1 and n2 both have entry 2 of term 1, but with different commands: "b" and "x"`}},
		{"a conflicting tail is kept", []string{"append 1 1 a, append 2 2 c, append 2 3 d", one + ", append 2 3 d"}, anomaly.LogMatching,
			[]string{"n1 and n2 both have entry 3 of term 2", `entry 2 of term 2 ("c") and entry 2 of term 1 ("b")`}},
		{"what is before is not known", []string{"append 1 1 a, append 2 2 c, append 2 3 d", "append 1 1 a, append 2 3 d"}, "", nil},
		{"nor beneath a snapshot", []string{"append 1 1 a, append 2 2 c, append 2 3 d", one + ", snapshot 2 2, append 2 3 d"}, "", nil},

		{"a leader has what is committed", []string{"lead 1 0, " + one + ", commit 1 2", one + ", lead 2 2, append 2 3 c"}, "", nil},
		{"a leader lacks it", []string{"lead 1 0, " + one + ", commit 1 2", "append 1 1 a, lead 2 1, append 2 2 c"}, anomaly.LeaderCompleteness,
			[]string{`n1 knew in term 1 that entry 2 of term 1 ("b") was committed, but n2 won term 2`, "its log ended before that index"}},
		{"a leader has another", []string{"append 1 1 a, append 2 2 b, commit 2 2", "append 1 1 a, append 1 2 x, lead 3 2, append 3 3 c"}, anomaly.LeaderCompleteness,
			[]string{`entry 2 of term 2 ("b")`, `n2 won term 3`, `entry 2 of term 1 ("x")`}},
		{"it was committed later", []string{one + ", commit 3 2", "append 1 1 a, lead 2 1, append 2 2 c"}, "", nil},
		{"a follower learns of a commit under an old term", []string{one + ", append 2 3 c, commit 1 3", one + ", lead 2 2, append 2 3 c"}, "", nil},
		{"a later leader lacks that commit", []string{one + ", append 2 3 c, commit 1 3", one + ", lead 3 2, append 3 3 d"}, anomaly.LeaderCompleteness, []string{"n2 won term 3"}},
		{"it is in the leader's snapshot", []string{one + ", commit 1 2", "snapshot 1 2, lead 2 2, append 2 3 c"}, "", nil},
		{"a vote for an equal log", []string{one + ", vote 2 2 n2", one + ", vote 2 2 n2"}, "", nil},
		{"a vote for a shorter log", []string{one + ", vote 2 2 n2", "append 1 1 a, vote 2 1 n2"}, anomaly.LeaderCompleteness,
			[]string{`n1, whose log ended with entry 2 of term 1 ("b"), voted in term 2 for n2, whose log ended with entry 1 of term 1`}},
		{"a second campaign with a longer log", []string{one + ", vote 2 2 n2", "append 1 1 a, vote 2 1 n2, append 1 2 b, vote 2 2 n2"}, "", nil},
		{"a longer log of an older term", []string{"append 1 1 a, append 2 2 b, vote 3 2 n2", "append 1 1 a, append 1 2 x, append 1 3 y, vote 3 3 n2"}, anomaly.LeaderCompleteness, nil},
		{"a vote whose voter's log is not known", []string{one + ", vote 2 0 n2", "append 1 1 a, vote 2 0 n2"}, "", nil},

		{"one state", []string{one + ", commit 1 2", one + ", commit 2 1, start 2 2, commit 2 2"}, "", nil},
		{"a node that forgets its state", []string{one + ", commit 1 2, truncate 2 2, append 2 2 c, commit 2 2"}, anomaly.StateMachineSafety, []string{`n1, at different times, committed different entries`}},
		{"indices that begin anew, far above, with each term", []string{"append 1 1 a, append 9 38654705665 b, commit 9 38654705665", "append 9 38654705665 b, commit 9 38654705665"}, "", nil},
		{"two states", []string{one + ", commit 1 2", "append 1 1 a, append 2 2 c, commit 2 2"}, anomaly.StateMachineSafety,
			[]string{`n1 and n2 committed different entries at the same index: entry 2 of term 1 ("b") and entry 2 of term 2 ("c")`}},
	} {
		t.Run(test.name, func(t *testing.T) {
			report, violations := Judge(runOf(t, test.logs...))
			i := slices.IndexFunc(violations, func(v anomaly.Violation) bool { return v.Anomaly == test.broken })
			if test.broken == "" && len(violations) > 0 || test.broken != "" && i < 0 {
				t.Fatalf("%+v, want %q; %v", violations, test.broken, report)
			}
			for _, want := range test.says {
				if !strings.Contains(violations[i].Sentence, want) {
					t.Errorf("%s\ndoes not say %s", violations[i].Sentence, want)
				}
			}
			broken := slices.ContainsFunc(report.Properties, func(p Property) bool { return p.Name == test.broken && p.Verdict == Broken })
			if broken != (test.broken != "") {
				t.Errorf("the report says %v", report)
			}
		})
	}
}

// What no log tells is not shown, and no log is accused of what it lacks.
func TestNotShown(t *testing.T) {
	report, violations := Judge(runOf(t, "append 1 1 a", "append 1 2 b, cut 0 0 torn"))
	for _, p := range report.Properties {
		if p.Verdict != NotShown || p.Reason == "" {
			t.Errorf("%+v", p)
		}
	}
	if len(violations) > 0 || report.Cut != "n2: torn" {
		t.Errorf("%v %+v", violations, report)
	}
}

// A log that does not tell when it lost something does not accuse, or clear, who led.
func TestUndated(t *testing.T) {
	report, violations := Judge(runOf(t, "append 1 1 a, append 1 2 b, truncate 0 2, lead 1 0"))
	if i := slices.IndexFunc(report.Properties, func(p Property) bool { return p.Name == anomaly.LeaderAppendOnly }); report.Properties[i].Verdict != NotShown || len(violations) > 0 {
		t.Errorf("%v %v", report, violations)
	}
}

func TestCounts(t *testing.T) {
	report, _ := Judge(runOf(t, "append 1 1 a, append 1 2 b, append 1 3 c, append 2 2 d", "lead 2 1, append 1 1 a, append 2 2 d, append 2 3 e, truncate 3 3"))
	if report.Entries != 5 || report.Leaders != 1 || report.Truncated != 2 || report.Deepest != 2 {
		t.Errorf("%+v", report)
	}
}

func TestUnbacked(t *testing.T) {
	const all = "append 1 1 set x 7"
	for _, test := range []struct {
		name string
		logs []string
		want int
	}{
		{"everywhere", []string{all, all, all}, 0},
		{"on two of three", []string{all, all, ""}, 0},
		{"on one", []string{all, "append 2 1 set x 8", "append 2 1 set x 8"}, 1},
		{"truncated", []string{all + ", truncate 2 1", "append 2 1 set y 7", "append 2 1 set y 7"}, 1},
		{"lost with the machine's memory", []string{all + ", start 1 0", all + ", start 1 0", all}, 1},
		{"in a snapshot", []string{all, "snapshot 1 2", "append 2 1 set y 7"}, 0},
		{"in no snapshot", []string{all, "append 2 1 set y 7, commit 2 1, snapshot 2 1", "append 2 1 set y 7"}, 1},
		{"cut", []string{all, "cut 0 0 not copied", "append 2 1 set y 7"}, 0},
		{"in no log", []string{"append 1 1 SET 8", "append 1 1 SET 8", "append 1 1 SET 8"}, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := runOf(t, slices.DeleteFunc(slices.Clone(test.logs), func(log string) bool { return log == "" })...)
			run.History.Operations = []history.Operation{{Kind: history.Write, Key: "x", Input: history.Ints(7), Outcome: history.OK, Process: 3, Node: "n1"}}
			report, violations := Judge(run)
			if report.Unbacked != test.want {
				t.Errorf("%d, want %d", report.Unbacked, test.want)
			}
			told := slices.ContainsFunc(violations, func(v anomaly.Violation) bool {
				return v.Anomaly == anomaly.LostCommit && strings.Contains(v.Sentence, `("set x 7") was acknowledged to p3 via n1`)
			})
			if told != (test.want > 0) {
				t.Errorf("%+v", violations)
			}
		})
	}
}

// What only those had who have left is lost. Where nobody knows whether one has left, it may have been
// on a majority.
func TestUnbackedAfterChanges(t *testing.T) {
	const has, lacks = "append 1 1 set x 7", "append 2 1 set y 7"
	unknown := history.Event{Type: history.Trouble, Family: family.Members.Name, Reason: "nobody knows whether n4 has left"}
	for name, test := range map[string]struct {
		logs   []string
		events []history.Event
		want   int
	}{
		"who had it has left": {[]string{has, lacks, lacks, lacks}, []history.Event{{Type: history.Members, Nodes: []string{"n2", "n3", "n4"}}}, 1},
		"on two of four":      {[]string{has, has, lacks, lacks}, []history.Event{{Type: history.Members, Nodes: []string{"n1", "n2", "n3", "n4"}}}, 1},
		"or of three":         {[]string{has, has, lacks, lacks}, []history.Event{{Type: history.Members, Nodes: []string{"n1", "n2", "n3", "n4"}}, unknown}, 0},
	} {
		run := runOf(t, test.logs...)
		run.Events = test.events
		run.History.Operations = []history.Operation{{Kind: history.Write, Key: "x", Input: history.Ints(7), Outcome: history.OK, Node: "n1"}}
		if report, _ := Judge(run); report.Unbacked != test.want {
			t.Errorf("%s: %d, want %d", name, report.Unbacked, test.want)
		}
	}
}
