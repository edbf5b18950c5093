package textbook

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/targets"
)

func TestMain(m *testing.M) {
	targets.Main()
	speed.Up()
	m.Run()
}

func TestVerdicts(t *testing.T) {
	seen, unseen, missed := shows(true, "5 lost"), shows(false, "0 lost"), misses("nobody led")
	for _, test := range []struct {
		name       string
		sentence   Sentence
		evidence   []Evidence
		want       string
		asExpected bool
	}{
		{"can happen, seen once", Sentence{}, []Evidence{unseen, seen}, "confirmed in 1 of 2 trials", true},
		{"can happen, not seen", Sentence{}, []Evidence{unseen, missed}, "not shown: not observed in 1 trial", true},
		{"never, seen once", Sentence{Never: true}, []Evidence{unseen, unseen, seen}, "refuted in 1 of 3 trials (95% CI 6–79%)", false},
		{"never, not seen", Sentence{Never: true}, []Evidence{unseen, unseen, missed}, "not refuted in 2 trials", true},
		{"popular and wrong, seen", Sentence{Never: true, False: true}, []Evidence{seen}, "refuted in 1 of 1 trial", true},
		{"popular and wrong, not seen", Sentence{Never: true, False: true}, []Evidence{unseen}, "not refuted in 1 trial", false},
		{"seen where it does not count", Sentence{Never: true}, []Evidence{{Seen: true, Figures: "too early"}}, "not shown: too early", true},
		{"none counts", Sentence{Never: true}, []Evidence{missed, missed}, "not shown: nobody led", true},
		{"no trial", Sentence{}, nil, "not shown: no trial was run", true},
	} {
		var exhibits []Exhibit
		for _, e := range test.evidence {
			exhibits = append(exhibits, Exhibit{Evidence: e})
		}
		got := test.sentence.judge(exhibits)
		if got.String() != test.want || got.asExpected() != test.asExpected {
			t.Errorf("%s: %q, as expected: %v; want %q, %v", test.name, got, got.asExpected(), test.want, test.asExpected)
		}
	}
}

// That nothing was shown is no pass.
func TestConclude(t *testing.T) {
	expected, missed, wrong := Finding{Verdict: Refuted, Expected: Refuted}, Finding{Verdict: NotShown, Expected: Confirmed}, Finding{Verdict: NotRefuted, Expected: Refuted}
	for _, test := range []struct {
		findings []Finding
		want     error
		line     string
	}{
		{[]Finding{missed, expected}, nil, "PASS: 1 of 2 claims had the expected verdict; 1 not shown"},
		{[]Finding{missed, missed}, command.ErrUndecided, "INCONCLUSIVE: no trial gave evidence for or against a claim"},
		{[]Finding{expected, missed, wrong}, command.ErrNotAsClaimed, "FAIL: 1 of 3 claims had an unexpected verdict, in demo"},
	} {
		if line, got := (Textbook{Claims: []Judged{{Name: "demo", Findings: test.findings}}}).conclude(); got != test.want || line != test.line {
			t.Errorf("%v: %q, %v, want %q, %v", test.findings, line, got, test.line, test.want)
		}
	}
}

// What is acknowledged when some of the dead are back is no minority's; and nothing is shown
// where the checker cannot tell.
func TestEvidence(t *testing.T) {
	const tenth = time.Second / 10
	trial := &Trial{Run: &history.Run{
		Events: []history.Event{
			{Type: history.Inject, Fault: 1, Time: 10 * tenth, Nodes: []string{"n4", "n5"}}, {Type: history.Inject, Fault: 2, Time: 40 * tenth, Nodes: []string{"n3"}},
			{Type: history.Heal, Fault: 1, Time: 62 * tenth, Took: 2 * tenth}, {Type: history.Heal, Fault: 2, Time: 70 * tenth, Took: 5 * tenth},
		},
		History: history.History{Operations: []history.Operation{
			{Kind: history.Write, Invoke: 50 * tenth, Complete: 55 * tenth, Outcome: history.Info},
			{Kind: history.Write, Invoke: 62 * tenth, Complete: 63 * tenth, Outcome: history.OK},
		}},
	}}
	if e := goesOn(2)(trial); !e.Counts || e.Seen {
		t.Errorf("of three dead: %+v", e)
	}
	trial.Reason = "the budget ran out"
	if found, not := trial.finds(true, ""), trial.finds(false, ""); !found.Counts || not.Counts {
		t.Errorf("found: %+v, not: %+v", found, not)
	}
}

// Each trial of the table is possible, as far as the table decides that.
func TestClaimsArePossible(t *testing.T) {
	names := map[string]bool{}
	for _, claim := range Claims {
		if names[claim.Name] {
			t.Errorf("two claims are named %s", claim.Name)
		}
		names[claim.Name] = true
		if claim.Source == "" || len(claim.Sentences) == 0 || len(claim.Setups) == 0 {
			t.Errorf("%s: want a source, sentences and setups", claim.Name)
		}
		for _, sentence := range claim.Sentences {
			if sentence.False && !sentence.Never || !strings.HasSuffix(sentence.Text, ".") {
				t.Errorf("%s: %q is not told as others are, or can never be refuted", claim.Name, sentence.Text)
			}
		}
		for _, setup := range claim.Setups {
			target, err := harness.ParseTarget(targets.All, setup.Target)
			if err != nil {
				t.Errorf("%s: %v", claim.Name, err)
				continue
			}
			if setup.Duration > 15*time.Second {
				t.Errorf("%s: faults for %v make a trial too long", claim.Name, setup.Duration)
			}
			if lack, _ := harness.Serves(t.Context(), target, setup.workload()); lack != nil {
				t.Errorf("%s: %v", claim.Name, lack)
			}
			if setup.Faults == nil || setup.World != "" {
				continue
			}
			if slices.Contains(setup.Faults.Needs(), cluster.ClockFault) && process.World().Supports(t.Context(), cluster.ClockFault) != nil {
				continue
			}
			nodes := setup.Nodes
			if nodes == 0 {
				nodes = 5
			}
			if err := setup.Faults.Possible(t.Context(), process.World(), cluster.Names(nodes), nil); err != nil {
				t.Errorf("%s: %s: %v", claim.Name, setup.Target, err)
			}
		}
	}
}

// withoutSnapshots keeps a snapshot from replacing the entries that a leader would truncate.
func withoutSnapshots(target *harness.Target) {
	target.Settings = slices.Clone(target.Settings)
	for i, setting := range target.Settings {
		if setting.Name == "snapshot_interval" {
			target.Settings[i].Values = []string{"1h"}
		}
	}
}

// Three quick ones, with trials of the built-in systems alone.
func TestQuickClaims(t *testing.T) {
	testtier.RealTime(t, "runs the trials of claims")
	claims, err := byName([]string{"raft-majority", "raft-cut-off-leader", "raft-compaction"})
	if err != nil {
		t.Fatal(err)
	}
	for i := range claims {
		once := claims[i].Setups[0]
		once.Repeat = 1
		if claims[i].Name == "raft-cut-off-leader" { // Every client of the leader writes before it steps down.
			once.Rate, once.Change = 400, withoutSnapshots
		}
		claims[i].Setups = []Setup{once}
	}
	p := player{
		systems: targets.All, worlds: map[string]cluster.World{"sim": sim.World()}, world: "sim",
		command: "rashomon textbook", progress: t.Output(), seed: 1, dir: t.TempDir(),
	}
	book := Textbook{Claims: p.play(t.Context(), claims)}
	for _, judged := range book.Claims {
		for _, finding := range judged.Findings {
			if finding.Verdict != finding.Expected {
				t.Errorf("%s: %q is %s, want it %s", judged.Name, finding.Sentence, finding, finding.Expected)
			}
		}
	}
	if err := book.publish(p.dir); err != nil {
		t.Error(err)
	}
	book.text(io.Discard)
	if page := book.markdown(); !strings.Contains(page, "| The leader waits for every follower before it acknowledges a write. | refuted in 1 of 1 trial |") {
		t.Error(page)
	}
}
