package command

import (
	"io"
	"os"
	"slices"
	"testing"

	"github.com/spf13/cobra"
)

// A variable that is set already would hide another one of its name, and the program would
// start itself for ever.
func TestEnviron(t *testing.T) {
	t.Setenv("GODEBUG", "madvdontneed=1")
	if got := environ([]string{"GODEBUG=bubbleseed=1"}); slices.Contains(got, "GODEBUG=madvdontneed=1") || !slices.Contains(got, "GODEBUG=bubbleseed=1") {
		t.Errorf("got %q", got)
	}
}

// A line that is drawn again and again takes timers and memory in the trial's own time. So a seed
// would have another history in a terminal than in a hunt.
func TestTerminalsChangeNoSeed(t *testing.T) {
	t.Setenv("GODEBUG", "bubbleseed=1")
	var says io.Writer
	look := &cobra.Command{Use: "look", Run: func(command *cobra.Command, _ []string) { says = command.ErrOrStderr() }}
	if code := (Command{Name: "mine", Commands: []*cobra.Command{look}}).run([]string{"look"}, io.Discard, os.Stderr); code != 0 || says != os.Stderr {
		t.Errorf("exit code %d; it writes to a %T", code, says)
	}
}
