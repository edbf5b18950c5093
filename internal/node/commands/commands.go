// Package commands runs drivers in the containers of a cluster whose Services set Commands.
package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Command is a program with its arguments and further environment. An empty Dir means the container's own.
type Command struct {
	Args, Env []string
	Dir       string
}

// A Host is a cluster of containers. Each is named like its node or companion.
type Host interface {
	// RunIn runs a command as the container's user. The command and its children are killed when it or ctx ends. If it has
	// been started, its error has a method ExitCode.
	RunIn(ctx context.Context, container string, command Command, output io.Writer) error
	// Executables returns the paths of the executable files in the subdirectories of dir, relative to that and sorted. It
	// returns none for a container that has ended.
	Executables(ctx context.Context, container, dir string) ([]string, error)
	// CollectAssertions brings each container's logs.AntithesisFiles up to date.
	CollectAssertions(context.Context) error
}

// HostOf returns the cluster as a Host.
func HostOf(c cluster.Cluster) (Host, error) {
	host, ok := cluster.As[Host](c)
	if !ok {
		return nil, errors.New("drivers can run in a container only if the nodes do; use images, and --world docker or sim")
	}
	return host, nil
}

// OutputVariable names a directory in which programs without an Antithesis SDK append to the file OutputFile.
const OutputVariable, OutputFile = "ANTITHESIS_OUTPUT_DIR", "sdk.jsonl"

// Killed is the status of a command that SIGKILL has ended.
const Killed = 128 + 9

// An Exit is the status of a command that has failed.
type Exit int

func (e Exit) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// ExitCode returns the status.
func (e Exit) ExitCode() int { return int(e) }

// A Signal is what has ended a command. As an error, it reads like that of package os/exec.
type Signal syscall.Signal

func (s Signal) Error() string { return "signal: " + syscall.Signal(s).String() }

// ExitCode returns the status that a shell would report.
func (s Signal) ExitCode() int { return 128 + int(s) }
