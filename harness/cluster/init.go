package cluster

import (
	"errors"
	"fmt"
	"time"
)

// InitTimeout limits the command of an [Init]. In a simulation, it is virtual time.
const InitTimeout = time.Minute

// An Init prepares a node's empty disk: before the node's first start, after a wipe, and if a rollback has
// restored the disk to before that start. What it writes is durable when the node starts.
type Init struct {
	// Files are like Program.Files, but the node may change or remove them for good. They are written first.
	Files map[string][]byte
	// Args, if not empty, replace Program.Args in a run of the node's program that must exit with status 0
	// within InitTimeout. That run has the node's environment, container, logs and Program.Files.
	Args []string
	// Path, if not empty, replaces Program.Path in that run, even without Args. A Package has no Path.
	Path string
}

// HasCommand reports whether i runs a program.
func (i Init) HasCommand() bool { return i.Path != "" || len(i.Args) > 0 }

// IsZero reports whether i does nothing.
func (i Init) IsZero() bool { return !i.HasCommand() && len(i.Files) == 0 }

// checkInit returns an error if Init cannot take effect in any world.
func (p Program) checkInit() error {
	switch {
	case p.Init.Path != "" && p.Package != "":
		return errors.New("Init.Path cannot be combined with a Package; use Init.Args, which run the package itself")
	case p.Init.HasCommand() && p.IsFunction() && p.Path == "" && p.Package == "" && p.Container.Image == "":
		return errors.New("a node that is a Go function cannot have Init.Args or Init.Path; use Init.Files, or a Package")
	}
	for name := range p.Init.Files {
		if _, rewritten := p.Files[name]; rewritten {
			return fmt.Errorf("file %s is both an init file, which is written once, and a file that is written before each start", name)
		}
	}
	return nil
}
