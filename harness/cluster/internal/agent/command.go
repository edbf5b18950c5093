package agent

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// CommandFile holds the command line that the role "command" runs, with a NUL between its words.
// It lets a node run its init command and its server in the same container.
const CommandFile = "/.rashomon-command"

// runCommandFile becomes the program in CommandFile. It returns only if that fails.
func runCommandFile([]string) error {
	line, err := os.ReadFile(CommandFile)
	if err != nil {
		return err
	}
	return become(strings.Split(string(line), "\x00"))
}

// become replaces this process with a command. It returns only if that fails.
func become(args []string) error {
	path, err := exec.LookPath(args[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("start %s: %w", path, syscall.Exec(path, args, os.Environ()))
}
