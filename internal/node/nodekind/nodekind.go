// Package nodekind classifies programs by how the simulation runs them.
package nodekind

import "github.com/rashomon-io/rashomon/harness/cluster"

// A Kind is a way to simulate a program.
type Kind int

// The kinds of program. One that sets several fields has the first kind that applies.
const (
	Package Kind = iota + 1 // a Program.Package, in a process of its own
	Run                     // a Program.Run, which uses a cluster.Env instead of the simulated kernel
	Main                    // a Program.Main
	Traced                  // an executable or an image, under ptrace
)

// Of returns the kind of a program.
func Of(program cluster.Program) Kind {
	switch {
	case program.Package != "":
		return Package
	case program.Run != nil:
		return Run
	case program.Main != nil:
		return Main
	}
	return Traced
}

// IsFunction reports whether a program of this kind runs in the simulation's own process.
func (k Kind) IsFunction() bool { return k == Run || k == Main }
