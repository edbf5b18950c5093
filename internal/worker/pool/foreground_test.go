package pool

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestForeground(t *testing.T) {
	run := func(script string) (dir, printed string, err error) {
		var stdout, stderr strings.Builder
		dir = t.TempDir()
		binary := Binary{Path: "sh", Arguments: []string{"-c", "read room; read order; " + script}}
		_, err = Foreground(t.Context(), binary, "trial", dir, &stdout, &stderr)
		return dir, stdout.String() + "|" + stderr.String(), err
	}

	_, printed, err := run(`echo node; printf 'one\ntwo' >&2; printf '\n{"result":{}}\n'`)
	if want := "node\n|one\ntwo\n"; err != nil || printed != want {
		t.Errorf("got %q and %v, want %q", printed, err, want)
	}

	dir, printed, err := run(`echo 'panic: oops' >&2; exit 2`)
	if !errors.As(err, new(*Death)) || printed != "|panic: oops\n" {
		t.Errorf("a crash gives %q and %v", printed, err)
	}
	if _, err := os.Stat(filepath.Join(dir, CrashFile)); err != nil {
		t.Error(err)
	}
}
