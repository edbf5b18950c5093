package command

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// replaceProcess returns only if it fails.
func replaceProcess(path string, args, environment []string) error {
	return os.NewSyscallError("exec "+path, syscall.Exec(path, args, environ(environment)))
}

// environ is this process's environment, in which the variables take the place of their like:
// of two, a program would see the first.
func environ(variables []string) []string {
	return (&exec.Cmd{Env: append(os.Environ(), variables...)}).Environ()
}

func (c Command) testCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "test [PACKAGES] [GO TEST FLAGS]",
		Short: "Run go test with deterministic simulation",
		Long: `Runs go test with a patched Go runtime, so that a seed always produces the same
history. This applies to simulated trials and to any other code in a testing/synctest
bubble. Each deterministic test needs its own process, so select one with -run. The
first run compiles the patched runtime, which takes a few minutes.

All arguments are passed to go test, and the exit code is that of go test.`,
		Example:            c.example("  NAME test ./mystore -run TestInVirtualTime -v"),
		DisableFlagParsing: true,
		RunE: func(command *cobra.Command, args []string) error {
			if len(args) == 1 && (args[0] == "--help" || args[0] == "-h") {
				return command.Help()
			}
			tool, err := exec.LookPath("go")
			if err != nil {
				return failureError{fmt.Errorf("test needs the Go toolchain; install Go or add it to PATH: %w", err)}
			}
			dir, chdir, args := cutChdir(args)
			words := append([]string{"go", "test"}, chdir...)
			toolchain, err := overlay.Prepare(command.Context(), dir)
			if err != nil {
				worker.WarnNotDeterministic(command.ErrOrStderr(), err)
			} else {
				tool = toolchain.Go
				words = append(append(words, toolchain.Flags...), "-exec=env "+strings.Join(overlay.Environment, " "))
			}
			if tool, err = filepath.Abs(tool); err == nil {
				err = replaceProcess(tool, append(words, args...), toolchain.Env)
			}
			return failureError{err}
		},
	}
}

// cutChdir splits off the go command's -C flag, which must stay the first flag. The module in
// its directory selects the toolchain.
func cutChdir(args []string) (dir string, flag, rest []string) {
	if len(args) > 0 {
		switch name, value, joined := strings.Cut(args[0], "="); {
		case name != "-C" && name != "--C":
		case joined:
			return value, args[:1], args[1:]
		case len(args) > 1:
			return args[1], args[:2], args[2:]
		}
	}
	return ".", nil, args
}
