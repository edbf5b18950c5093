package rashomontest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/feature/systemtest"
	"github.com/rashomon-io/rashomon/internal/world/choice"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
)

// Containers describes a system's nodes in the terms of testcontainers-go. Create it with package
// rashomontest/containers.
type Containers func(nodeAt func(cluster.Place) Node) cluster.World

// validateProgram checks the fields that say how a node runs.
func (s System) validateProgram() error {
	_, attached := s.World.(cluster.Standing)
	kinds := []bool{s.Package != "", s.Command != "" || s.Image != "", s.Containers != nil, s.Main != nil}
	switch {
	case len(slices.DeleteFunc(kinds, func(set bool) bool { return !set })) != 1:
		return errors.New("a System needs exactly one of Package, Command, Image, Containers and Main")
	case s.Main != nil && (s.Args != nil || s.Env != nil):
		return errors.New("System.Args and Env do not apply to Main; use the Node that it is given")
	case s.Containers != nil && (s.Args != nil || s.Env != nil):
		return errors.New("System.Args and Env do not apply to Containers; use testcontainers.WithCmd and WithEnv")
	case s.Init != nil && (s.Containers != nil || attached):
		return errors.New("System.Init does not apply to Containers or to an attached cluster")
	case s.SimulatedMemory != 0 && s.Main != nil:
		return errors.New("System.SimulatedMemory does not apply to Main")
	case s.Containers != nil && s.World != nil && s.World.Name() != choice.Sim:
		return errors.New("System.World does not apply to Containers, which run in Docker, unless it is sim.World()")
	case s.Port < 0 || s.Port > math.MaxUint16:
		return fmt.Errorf("invalid System.Port %d (want 1 to %d)", s.Port, math.MaxUint16)
	case s.Port != 0 && s.Image == "" && s.Containers == nil:
		return errors.New("System.Port applies only to Image and Containers; other nodes must serve on Node.Listen")
	}
	return nil
}

func (s System) services() cluster.Services {
	return cluster.Services{Port: s.Port, HostNames: s.HostNames}
}

// name returns the Name, or else the last element of the package, command or image, without a version.
func (s System) name() string {
	source, _, _ := strings.Cut(cmp.Or(s.Package, s.Image, s.Command), "@")
	name, _, _ := strings.Cut(path.Base(source), ":")
	if major, isVersion := strings.CutPrefix(name, "v"); isVersion && major != "" && strings.Trim(major, "0123456789") == "" {
		name = path.Base(path.Dir(source))
	}
	return cmp.Or(s.Name, strings.Trim(name, "./"), "system")
}

// world returns the system's world, and the reason if that should have been the simulation.
func (s System) world() (cluster.World, string, error) {
	switch {
	case s.Containers != nil && s.World != nil:
		return choice.Simulation(s.Containers(nodeAt), sim.World()), "", nil
	case s.Containers != nil:
		return s.Containers(nodeAt), "", nil
	case s.World != nil:
		return s.World, "", nil
	case s.Image != "" && systemtest.Containers == nil:
		return nil, "", errors.New(`a System with an Image needs: import _ "github.com/rashomon-io/rashomon/rashomontest/containers"`)
	case s.Image != "":
		return systemtest.Containers(), "", nil
	}
	target := choice.Target{Package: s.Package != "", Main: s.Main != nil, Simulate: s.Command == ""}
	if target.Simulate {
		target.Obstacle = gobuild.SimulationObstacle(cluster.Program{Package: s.Package})
	}
	world, reason, err := choice.Host.Choose(target, "")
	if world == choice.Sim {
		return sim.World(), "", nil
	}
	return process.World(), reason, err
}

func (s System) program(place cluster.Place) cluster.Program {
	node := nodeAt(place)
	program := cluster.Program{Package: s.Package, Path: s.Command, Container: cluster.Container{Image: s.Image, Only: s.Image != ""}}
	program.SimulatedMemory, program.SimulatedDisk = s.SimulatedMemory, s.SimulatedDisk
	if s.Main != nil {
		program.Main = func(place cluster.Place) error { return s.Main(nodeAt(place)) }
	}
	if s.Args != nil {
		program.Args = s.Args(node)
	}
	if s.Env != nil {
		program.Env = s.Env(node)
	}
	if s.Files != nil {
		program.Files = s.Files(node)
	}
	if s.Init != nil {
		program.Init = s.Init(node)
	}
	return program
}
