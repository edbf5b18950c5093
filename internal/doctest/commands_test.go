package doctest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/internal/textbook"
	"github.com/rashomon-io/rashomon/targets"
)

// asCommand is the environment variable that makes the test binary act as rashomon.
const asCommand = "RASHOMON_DOCTEST_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		command.Command{Name: "rashomon", Targets: targets.All, Commands: []*cobra.Command{textbook.Command(targets.All)}}.Main()
	}
	speed.Up()
	os.Exit(m.Run())
}

// A shell runs scripts in a temporary directory, with rashomon in PATH.
type shell struct {
	t        *testing.T
	bin, dir string
}

func newShell(t *testing.T) shell {
	s := shell{t: t, bin: t.TempDir(), dir: t.TempDir()}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(s.bin, "rashomon")); err != nil {
		t.Fatal(err)
	}
	return s
}

// run returns a script's standard output, standard error and exit status.
func (s shell) run(script string) (stdout, stderr string, status int) {
	s.t.Helper()
	var out, errs strings.Builder
	process := exec.CommandContext(s.t.Context(), "sh", "-ec", script)
	process.Dir, process.Stdout, process.Stderr = s.dir, &out, &errs
	process.Env = append(os.Environ(), asCommand+"=1", "GITHUB_STEP_SUMMARY=",
		"PATH="+s.bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	if err := process.Run(); process.ProcessState == nil {
		s.t.Fatal(err)
	}
	return out.String(), errs.String(), process.ProcessState.ExitCode()
}

var (
	commandPattern = regexp.MustCompile("(?:^|[\\s`])(?:\\./cmd/)?rashomon ([a-z][a-z-]*)([^`|#;&\n]*)")
	flagPattern    = regexp.MustCompile(`\s(--[a-z][a-z-]*)`)
)

// The pages use only commands and flags that the help lists, so no removed flag or hidden alias.
func TestCommandsMatchHelp(t *testing.T) {
	testtier.Full(t, "checks every command in the manual")
	shell := newShell(t)
	helps := map[string]string{}
	checked := 0
	for _, p := range allPages(t) {
		var code []string
		for _, line := range p.prose {
			code = append(code, codeSpan.FindAllString(line.text, -1)...)
		}
		for _, b := range p.blocks {
			if b.language == "sh" {
				code = append(code, strings.Split(strings.ReplaceAll(b.code, "\\\n", " "), "\n")...)
			}
		}
		for _, match := range commandPattern.FindAllStringSubmatch(strings.Join(code, "\n"), -1) {
			name := match[1]
			if _, ok := helps[name]; !ok {
				stdout, stderr, status := shell.run("rashomon " + name + " --help && rashomon help all " + name)
				if status != 0 {
					t.Errorf("%s: rashomon %s: %s", p.path, name, stderr)
				}
				helps[name] = stdout
			}
			for _, flag := range flagPattern.FindAllStringSubmatch(match[2], -1) {
				checked++
				if !strings.Contains(helps[name], " "+flag[1]+" ") {
					t.Errorf("%s: the help of rashomon %s does not list %s", p.path, name, flag[1])
				}
			}
		}
	}
	if checked == 0 {
		t.Error("found no flags in the pages")
	}
}
