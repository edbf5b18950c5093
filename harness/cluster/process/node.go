//go:build linux || darwin

package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent/vdso"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/changed"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/localport"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// A node is one process at a time, in one place.
type node struct {
	life     lifecycle.Node[*run]
	place    cluster.Place
	spec     cluster.Spec
	guardian *guardian
	ports    []io.Closer   // reservations
	doors    []*proxy.Door // through which clients come, if over links
	disk     *disk         // nil if it cannot be harmed
	power    *proxy.Power
	dir      *datadir.Dir
	changed  *changed.Tracker
	clock    vdso.Group
}

// Life is what lifecycle.Nodes wants.
func (n *node) Life() *lifecycle.Node[*run] { return &n.life }

// reserve returns the address of a port that is the node's until it is closed.
func (n *node) reserve() (string, error) {
	address, held, err := localport.Reserve()
	if err != nil {
		return "", err
	}
	n.ports = append(n.ports, held)
	return address, nil
}

func (n *node) release() error {
	return errors.Join(xslices.Map(n.ports, io.Closer.Close)...)
}

func (n *node) start(ctx context.Context) error {
	program, err := n.program()
	if err == nil && program.Package != "" {
		program.Path, err = gobuild.Executable(ctx, program, false, nil)
	}
	if err != nil {
		return err
	}
	return n.life.Start(ctx, program, func(program cluster.Program, output logs.Output) (*run, error) {
		program.Env = append([]string{output.Antithesis.Start()}, program.Env...)
		cmd, err := n.command(program)
		if err != nil {
			return nil, err
		}
		if err := n.dir.Write(datadir.Files(program)); err != nil {
			return nil, err
		}
		n.restorePower()
		return n.run(ctx, cmd, output)
	}, func() error {
		if n.disk == nil {
			return nil
		}
		return n.disk.Harm(cluster.Synced)
	})
}

// program is what is to be run. Files that only a container can have are refused.
func (n *node) program() (cluster.Program, error) {
	program, err := n.spec.ProgramAt(n.place)
	if err != nil {
		return program, err
	}
	return program, n.dir.Note(program)
}

// command is how the program is run, all but its streams.
func (n *node) command(program cluster.Program) (*exec.Cmd, error) {
	if program.Container.Only {
		return nil, fmt.Errorf("the node runs the image %s, which requires a container; use --world docker", program.Container.Image)
	}
	executable, err := runenv.Executable(program.Path) // the node works elsewhere
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(executable, program.Args...)
	cmd.Dir = n.place.Data
	cmd.Env = slices.Concat(runenv.ForNodes(), program.Env, []string{clusterVariable + "=" + filepath.Dir(n.place.Data)})
	return cmd, nil
}

func (n *node) harm(_ context.Context, harm cluster.Harm) error {
	defer n.life.Hold()() // so that it does not start meanwhile
	if n.disk == nil {
		return errors.New("disk faults were not enabled when the cluster was built")
	}
	if err := n.life.AtRest(); harm.AtRest() && err != nil {
		return err
	}
	if err := n.disk.Harm(harm); err != nil {
		return err
	}
	n.life.Disk.Note(harm)
	return nil
}

func (n *node) closeDoors() {
	if n.power.IsCut() {
		return // a node without power refuses nothing
	}
	for _, door := range n.doors {
		door.Close()
	}
}

// close ends the node for good and gives its port back.
func (n *node) close(ctx context.Context) error {
	n.life.Retire()
	err := n.life.Kill(ctx)
	if err == nil {
		n.life.Wait()
	}
	err = errors.Join(err, n.release())
	if n.disk != nil {
		n.disk.Close()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", n.place.Node, err)
	}
	return nil
}
