package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// A Disk tracks whether a node's disk still needs its cluster.Init. The zero value is an empty disk.
type Disk struct {
	Initialized bool
	saved       bool // Initialized, in the copy that a rollback restores
}

// Note records a harm that was done to the disk.
func (d *Disk) Note(harm cluster.Harm) {
	switch harm {
	case cluster.Saved:
		d.saved = d.Initialized
	case cluster.RolledBack:
		d.Initialized = d.saved
	case cluster.Wiped:
		d.Initialized = false
	}
}

// Initialize passes the command of program.Init to run, if the disk needs it. It returns the program to
// start next. A world writes the Init.Files of both programs, because only those that are due remain.
func (d *Disk) Initialize(program cluster.Program, run func(cluster.Program) error) (_ cluster.Program, err error) {
	switch command := program; {
	case d.Initialized:
		program.Init = cluster.Init{}
	case program.Init.HasCommand():
		command.Args = program.Init.Args
		if program.Init.Path != "" {
			command.Path = program.Init.Path
		}
		program.Init, err = cluster.Init{}, run(command)
		d.Initialized = err == nil // even if the server cannot be started
	}
	return program, err
}

// InitTitle returns the title in the logs of the init command that precedes a start.
func InitTitle(start int) string { return fmt.Sprintf("start %d (init)", start) }

// InitTimedOut describes the end of an init command that took too long.
var InitTimedOut = fmt.Sprintf("did not finish within %v", cluster.InitTimeout)

// InitFailed reports how an init command has ended to lost, which ends the trial and may be nil. It returns
// the error of the start.
func InitFailed(lost func(name, how string), node cluster.Node, how, log string) error {
	if lost != nil {
		lost(node, "could not be initialized: its init command "+how)
	}
	return fmt.Errorf("its init command %s; see %s", how, log)
}

// runInit runs an init command to its end. The caller holds the node.
func (n *Node[R]) runInit(ctx context.Context, command cluster.Program, begin Begin[R]) error {
	output, err := n.openOutput(InitTitle(n.starts), 0)
	if err != nil {
		return err
	}
	defer output.Close()
	run, err := begin(command, output)
	if err != nil {
		return fmt.Errorf("its init command: %w", err)
	}
	ended := make(chan Ending, 1)
	go func() {
		run.Await()
		ended <- run.End()
	}()
	limit, cancel := context.WithTimeout(ctx, cluster.InitTimeout)
	defer cancel()
	select {
	case ending := <-ended:
		if ending.Lost != nil {
			ending.How = ending.Lost.Error()
		} else if ending.Status() == Status(0) {
			return nil
		}
		return InitFailed(n.Lost, n.Name, ending.How, output.Stderr.Name())
	case <-limit.Done():
		if err = run.Signal(ctx, syscall.SIGKILL); err == nil {
			<-ended
		}
		return errors.Join(err, InitFailed(n.Lost, n.Name, InitTimedOut, output.Stderr.Name()))
	}
}

func (n *Node[R]) openOutput(title string, start int) (logs.Output, error) {
	output, err := logs.OpenOutput(n.Logs, n.Name, title)
	output.Antithesis = &logs.Rotator{File: logs.NewAntithesisFile(n.Logs, start)}
	return output, err
}
