package kernel

import (
	"fmt"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/node/commands"
)

// An Exit is how a program ended. As an error, it reads like that of package os/exec.
type Exit struct {
	Code   int
	Signal syscall.Signal // not 0 if that ended it
	// Escaped is set if the simulation ended it, and has reported why to Config.Escaped.
	Escaped bool
	// OutOfMemory is set if it was killed because it exceeded Config.Memory.
	OutOfMemory bool
}

func (e Exit) Error() string {
	if e.Signal != 0 {
		return "signal: " + e.Signal.String()
	}
	return fmt.Sprint("exit status ", e.Code)
}

// ExitCode returns the status that a shell would report.
func (e Exit) ExitCode() int {
	if e.Signal != 0 {
		return commands.Signal(e.Signal).ExitCode()
	}
	return e.Code
}
