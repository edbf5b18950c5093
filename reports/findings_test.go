package reports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
)

// The page draws a violation of each group, of the smaller run if there is one, and tells of one that has no result.
func TestFindings(t *testing.T) {
	path := filepath.Join(t.TempDir(), HuntFile)
	small := staleRaft()
	small.Result.Violations[0].Sentence = "the same, made small"
	err := Findings{Title: "hunt of raft", Lines: []string{"30 seeds"}, AsClaimed: checker.NotAsClaimed, Reason: "a <stale> read", Groups: []Group{
		{Title: "stale read after partition: 4 of 30 seeds", Dir: writeRun(t, staleRaft()), Smaller: writeRun(t, small), Commands: []string{"rashomon run <raft>"}},
		{Title: "node crashed: 1 of 30 seeds", Sentence: "panic: \x1b<b>"},
	}}.Write(path)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"<h1>hunt of raft</h1>", "<p>30 seeds</p>", `"verdict bad"><p class="conclusion"><b>FAIL:</b> a &lt;stale&gt; read`, `<h2 id="0">stale read after partition: 4 of 30 seeds</h2>`, `<a href="#1">node crashed: 1 of 30 seeds</a>`, `class="timeline"`, "/report.html\">shrunk run</a>", "/report.html\">original run</a>", "the same, made small", "rashomon run &lt;raft&gt;", `panic: \x1b&lt;b&gt;`} {
		if !strings.Contains(string(page), want) {
			t.Errorf("%q is missing", want)
		}
	}
}

func TestCampaignVerdict(t *testing.T) {
	for _, c := range []struct {
		tally campaign.Tally
		want  checker.Conformance
	}{
		{campaign.Tally{Trials: 4}, checker.AsClaimed},
		{campaign.Tally{Trials: 3}, checker.Undecided},
		{campaign.Tally{Trials: 3, Failures: 1}, checker.Undecided},
		{campaign.Tally{Trials: 4, Undecided: 1}, checker.Undecided},
		{campaign.Tally{Trials: 2, Undecided: 1, Broken: 1}, checker.NotAsClaimed},
	} {
		if got, reason := campaignVerdict(campaign.Campaign{Trials: 4}, []campaign.Tally{c.tally}); got != c.want {
			t.Errorf("%+v: got %s (%s), want %s", c.tally, got, reason, c.want)
		}
	}
}
