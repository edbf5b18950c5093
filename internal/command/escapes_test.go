package command

import (
	"io"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/reports"
)

func TestOutputEscapesNamesAndKeepsLongCommands(t *testing.T) {
	const hostile = "a\x1b[2J\r\n::error::injected"
	command := "rashomon run store --waits " + strings.Repeat("heal1=1s,", 500) + " --seed 4711"
	violation := anomaly.Violation{Anomaly: hostile, Sentence: hostile}
	run := &history.Run{Manifest: history.Manifest{Target: hostile, Command: command}}
	result := checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{violation}, Notes: []string{hostile}}
	trial := campaign.NewRun(result, run.Manifest)
	trial.Cell = campaign.Cell{Target: hostile, Workload: hostile, Nemesis: hostile}
	example := hunting.Example{Violation: violation, Dir: hostile, Command: command}
	found := hunting.Result{
		Target: hostile, NeverHappened: []string{hostile}, Vacuous: map[string]int{hostile: 1}, Faults: map[string]int{hostile: 1},
		Findings: []hunting.Finding{{Example: example, Others: []hunting.Example{example}}},
	}
	for name, test := range map[string]struct {
		print      func(io.Writer)
		hasCommand bool
	}{
		"run":      {func(w io.Writer) { reports.Text(w, run, result) }, true},
		"campaign": {func(w io.Writer) { reports.Campaign(w, "runs", campaign.Sum([]campaign.Run{trial}, nil)) }, true},
		"hunt":     {func(w io.Writer) { _, _ = io.WriteString(w, hunting.Describe(found).Text("rashomon")) }, true},
		"go test":  {func(w io.Writer) { _, _ = io.WriteString(w, harness.Summary(run, result)) }, false},
		"target":   {func(w io.Writer) { _, _ = io.WriteString(w, harness.Target{Name: hostile}.String()) }, false},
		"progress": {func(w io.Writer) { live.To(w).Notice().Set(hostile) }, false},
	} {
		var out strings.Builder
		test.print(&out)
		text := out.String()
		if strings.ContainsAny(text, "\x1b\r") || strings.Contains(text, "\n::error") || !strings.Contains(text, "injected") {
			t.Errorf("%s prints %q", name, text)
		}
		if test.hasCommand && !strings.Contains(text, command+"\n") {
			t.Errorf("%s does not print the whole command", name)
		}
	}
}
