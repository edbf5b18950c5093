package command

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

func TestConfirmationAdvice(t *testing.T) {
	often, once := fixcheck.Tally{Failed: 20, Runs: 50}, fixcheck.Tally{Failed: 1, Runs: 1}
	for name, c := range map[string]struct {
		check fixcheck.Check
		want  string
	}{
		"few failures before": {fixcheck.Check{Before: once, Now: fixcheck.Tally{Runs: 16}}, "for 284 more runs with --confirm-for, or first count"},
		"hopeless":            {fixcheck.Check{Before: fixcheck.Tally{Failed: 1, Runs: 50}, Now: fixcheck.Tally{Runs: 50}}, "rashomon explain runs/bug --for 30m"},
		"few passes now":      {fixcheck.Check{Before: often, Now: fixcheck.Tally{Runs: 2}}, "--confirm-for"},
		"confirmed":           {fixcheck.Check{Before: often, Now: fixcheck.Tally{Runs: 50}}, ""},
		"not fixed":           {fixcheck.Check{Before: once, Now: once}, ""},
		"serves nothing":      {fixcheck.Check{Before: once, Now: fixcheck.Tally{Runs: 16}, Idle: "no read succeeded"}, ""},
	} {
		got := Command{Name: "rashomon"}.confirmationAdvice(c.check, "runs/bug", true)
		if real := (Command{Name: "rashomon"}).confirmationAdvice(c.check, "runs/bug", false); real != strings.Replace(got, "explain", "shrink", 1) {
			t.Errorf("%s, in real time: %q", name, real)
		}
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
