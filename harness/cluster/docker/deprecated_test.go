package docker

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestDeprecatedReaperExitsWhenDismissed(t *testing.T) {
	if Reaper(nil) == nil {
		t.Error("Reaper accepted no session")
	}
	if os.Getenv("RASHOMON_TEST_REAPER") != "" {
		if err := Reaper([]string{"no-such-session"}); err != nil {
			t.Fatal(err)
		}
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env, child.Stdin = append(os.Environ(), "RASHOMON_TEST_REAPER=1"), strings.NewReader(dismissed)
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
