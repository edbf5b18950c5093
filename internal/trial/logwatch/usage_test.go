package logwatch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/identity"
)

func TestCrashIsNamedByItsErrorAndNotByTheUsage(t *testing.T) {
	flags := strings.Repeat("      --id string   node ID, or \"fatal\"\n", 14)
	const cobra = "Usage:\n  store start [flags]\n\nExamples:\nstore start --id a\n\nFlags:\n"
	for name, c := range map[string]struct{ stderr, stdout, want string }{
		"cobra":            {stderr: "starting\nError: cannot join\n" + cobra + flags, want: "Error: cannot join"},
		"cobra, with help": {stderr: "Error: disk is bad\n" + cobra + flags + "\nGlobal Flags:\n" + flags + "\nUse \"store [command] --help\" for more information.\n", want: "Error: disk is bad"},
		"error repeated":   {stderr: "Error: no peers\n" + cobra + flags + "\ncannot run: no peers\n", want: "cannot run: no peers"},
		"package flag":     {stderr: "no data directory\nUsage of /bin/store:\n" + strings.Repeat("  -id string\n    \tnode ID\n", 9), want: "no data directory"},
		"urfave/cli":       {stderr: "bad peer\nNAME:\n   store - a store\n\nUSAGE:\n   store [options]\n\nOPTIONS:\n" + flags, want: "bad peer"},
		"argparse":         {stderr: "usage: store [-h]\n             [--id ID]\nstore: error: no port\n", want: "store: error: no port"},
		"other stream":     {stderr: cobra + flags, stdout: "cannot bind\n", want: "cannot bind"},
		"only the usage":   {stderr: "usage: store ID\n", want: "usage: store ID"},
		"no usage":         {stderr: "memory usage: high\nout of space\n", want: "out of space"},
	} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "n1"), 0o755); err != nil {
			t.Fatal(err)
		}
		for file, text := range map[string]string{"stderr.log": c.stderr, "stdout.log": c.stdout} {
			if err := os.WriteFile(filepath.Join(dir, "n1", file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		quoted := strings.Join(Dir(dir).LastLines("n1"), "\n")
		if got := identity.OfCrash("exit status 1", quoted).Message; got != c.want || strings.Contains(quoted, "node ID") {
			t.Errorf("%s: got %q from %q, want %q", name, got, quoted, c.want)
		}
	}
}
