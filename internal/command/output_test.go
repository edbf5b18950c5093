package command

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// requireJSON is the script command "json FILE": the file must be exactly one JSON document.
func requireJSON(ts *testscript.TestScript, negated bool, args []string) {
	if negated || len(args) != 1 {
		ts.Fatalf("usage: json FILE")
	}
	if text := ts.ReadFile(args[0]); !json.Valid([]byte(text)) || strings.TrimSpace(text) == "null" {
		ts.Fatalf("%s is not one JSON document:\n%s", args[0], text)
	}
}

func TestFlagHeadingsAreKnownAndDescriptionsHaveNoGoTypes(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(command *cobra.Command) {
		command.Flags().VisitAll(func(flag *pflag.Flag) {
			if placeholder, _ := pflag.UnquoteUsage(flag); strings.HasPrefix(placeholder, "uint") || placeholder == "stringArray" {
				t.Errorf("%s --%s takes a %s", command.CommandPath(), flag.Name, placeholder)
			}
			if heading, ok := flag.Annotations[groupAnnotation]; ok && (len(heading) != 1 || !slices.Contains(headings, heading[0])) {
				t.Errorf("%s --%s has the heading %q", command.CommandPath(), flag.Name, heading)
			}
		})
		for _, child := range command.Commands() {
			visit(child)
		}
	}
	visit(rashomon.rootCommand())
}

// An earlier release recorded this campaign with quiet: 500ms. It must be
// recognized as the same campaign with the same cells.
func TestRenamedFlagKeepsTheIdentityOfACampaign(t *testing.T) {
	testtier.Full(t, "runs the command with workers")
	const release = "testdata/releases/c37197a"
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(release, "campaign"))); err != nil {
		t.Fatal(err)
	}
	for _, flags := range [][]string{nil, {"--warmup=500ms"}} {
		code, stdout, stderr := Execute(append([]string{"campaign", filepath.Join(release, "files/campaign.yaml"), "--id=nightly-1", "--dir", dir, "--json"}, flags...)...)
		var document campaignDocument
		if err := json.Unmarshal([]byte(stdout), &document); err != nil || code != 0 || !strings.Contains(stderr, "resuming nightly-1") {
			t.Fatalf("%q: exit code %d, %v\n%s", flags, code, err, stderr)
		}
		if document.Trials != 4 || len(document.Combinations) != 2 {
			t.Errorf("%q: got %d trials in %d combinations, want the recorded 4 in 2", flags, document.Trials, len(document.Combinations))
		}
	}
}

func TestCampaignReason(t *testing.T) {
	lww := campaign.Tally{Cell: campaign.Cell{Target: "lww"}, Trials: 2, Invalid: 1, Anomalies: []campaign.Count{{Anomaly: "stale read"}}}
	raft := campaign.Tally{Cell: campaign.Cell{Target: "raft"}, Trials: 2}
	undecided, broken := raft, raft
	undecided.Undecided = 1
	broken.Broken, broken.Worst = 1, campaign.Run{AsClaimed: checker.NotAsClaimed, Anomalies: []string{"lost commit"}}
	for _, test := range []struct {
		tallies []campaign.Tally
		missing int
		want    string
	}{
		{nil, 0, "no trial was run"},
		{[]campaign.Tally{raft}, 0, "no violations found in 2 trials"},
		{[]campaign.Tally{raft}, 1, "no unexpected violations so far, with 1 trial still to run"},
		{[]campaign.Tally{raft, lww}, 0, "the violations found (stale read) are expected, because lww does not claim to prevent them"},
		{[]campaign.Tally{undecided, lww}, 0, "1 of 4 trials could not be decided"},
		{[]campaign.Tally{undecided, broken}, 1, "1 of 4 trials failed: raft has an unexpected violation (lost commit)"},
	} {
		if got := campaignReason(test.tallies, test.missing); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
