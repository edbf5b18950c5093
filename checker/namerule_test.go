package checker

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

func TestViolationNamesTheRuleForFileNames(t *testing.T) {
	const posix = "may need the POSIX rule"
	counted := func(lost int64) *history.Activity {
		return &history.Activity{Counts: map[history.Counter]int64{history.BytesDropped: 0, history.CommittedNamesLost: lost}}
	}
	for name, test := range map[string]struct {
		mode     string
		at       time.Duration
		activity *history.Activity
		want     string
	}{
		"a committed name was lost": {"posix", 50 * time.Second, counted(1), posix},
		"none was lost":             {"posix", 50 * time.Second, counted(0), ""},
		"nothing was counted":       {"posix", 50 * time.Second, nil, posix},
		"after the violation":       {"posix", 70 * time.Second, counted(1), ""},
		"default mode":              {"torn", 50 * time.Second, counted(0), ""},
		"default mode on Env.Disk":  {"torn", 50 * time.Second, counted(2), posix},
	} {
		run := script.Parse(t, served()+"p1 n1 read x -> 3 [60,61] ok\n recovery at 100\n final at 300\n done at 400\n")
		run.Manifest.Version = history.Version
		run.Events = append([]history.Event{
			{Time: test.at, Type: history.Inject, Fault: 1, Family: "powerloss", Mode: test.mode, Nodes: []string{"n1"}},
			{Time: test.at + time.Second, Type: history.Heal, Fault: 1, Family: "powerloss", Activity: test.activity},
		}, run.Events...)
		got := Check(t.Context(), run, Register, Options{}).Violations[0].Sentence
		if strings.Contains(got, "ext4") != (test.want == posix) || !strings.Contains(got, test.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
