package command

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestFurtherCommands(t *testing.T) {
	c := Command{Name: "mine", Commands: []*cobra.Command{
		{Use: "breach", RunE: func(*cobra.Command, []string) error { return ErrNotAsClaimed }},
		{Use: "riddle", RunE: func(*cobra.Command, []string) error { return ErrUndecided }},
		{Use: "typo", RunE: func(*cobra.Command, []string) error { return errors.New("no such thing") }},
	}}
	for word, want := range map[string]struct {
		code int
		says string
	}{
		"breach": {exitViolation, ""},
		"riddle": {exitUndecided, ""},
		"typo":   {exitUsage, "mine: no such thing\n"},
	} {
		var says strings.Builder
		if code := c.run([]string{word}, io.Discard, &says); code != want.code || says.String() != want.says {
			t.Errorf("%s: exit code %d, %q; want %d, %q", word, code, says.String(), want.code, want.says)
		}
	}
}

// Who asks for help is shown how a command is called, if that takes anything.
func TestExamples(t *testing.T) {
	for _, command := range (Command{Name: "mine"}).rootCommand().Commands() {
		takes := strings.Contains(command.Use, " ")
		command.Flags().VisitAll(func(flag *pflag.Flag) { takes = takes || flag.Name != "json" }) // --json needs no example
		if takes && !command.Hidden && !strings.Contains(command.Example, "  mine "+command.Name()) {
			t.Errorf("%s has no example", command.Name())
		}
	}
}
