//go:build !linux

package sim

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

var errNeedsLinux = errors.New("only Linux can simulate nodes that do not use Program.Run; use the process world, or a Linux container")

// There are no systems and machines here.
type (
	system  struct{}
	machine struct{}
)

func (*simulation) startSystem(uint64, map[string]cluster.Program) error { return errNeedsLinux }
func (s *simulation) startServices() cluster.Cluster                     { return s }
func (*simulation) reboot(cluster.Node)                                  {}
func (*system) close() error                                             { return nil }
func (*machine) prepare() (cluster.Program, error)                       { return cluster.Program{}, errNeedsLinux }
func (*machine) runInit(cluster.Program) error                           { return errNeedsLinux }
func (*machine) storage() storage                                        { return nil }
func (*machine) boot(context.Context, *life, cluster.Program) error      { return errNeedsLinux }

func awaitDebugger(*inspect.Session, int) {}
