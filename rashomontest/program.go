package rashomontest

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/systemtest"
	"github.com/rashomon-io/rashomon/internal/world/choice"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
)

// Containers describes a system's nodes in the terms of testcontainers-go. Create it with package
// rashomontest/containers.
type Containers func(nodeAt func(cluster.Place) Node) cluster.World

// Compose describes a system's nodes by a Compose file. Create it with package rashomontest/compose.
type Compose func(ports []string) (cluster.Services, func(cluster.Place) cluster.Program, []string, error)

// useCompose gives the target the nodes of the Compose file.
func (s System) useCompose(target *harness.Target) (err error) {
	target.Services, target.Program, target.Notes, err = s.Compose(s.Ports)
	target.Services.HostNames = s.HostNames
	target.Ports = xslices.Map(s.Ports, func(entry string) string {
		name, _, _ := strings.Cut(entry, ":")
		return name
	})
	target.Defaults.Nodes = cmp.Or(target.Defaults.Nodes, len(target.Services.Names))
	return err
}

// validateProgram checks the fields that say how a node runs.
func (s System) validateProgram() error {
	_, attached := s.World.(cluster.Standing)
	kinds := []bool{s.Package != "", s.Command != "" || s.Image != "", s.Containers != nil, s.Compose != nil, s.Main != nil}
	switch {
	case len(slices.DeleteFunc(kinds, func(set bool) bool { return !set })) != 1:
		return errors.New("a System needs exactly one of Package, Command, Image, Containers and Main, or else Compose")
	case s.Compose != nil && (s.Args != nil || s.Env != nil || s.Files != nil || s.Init != nil):
		return errors.New("System.Args, Env, Files and Init do not apply to Compose; put them in the Compose file")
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
	front := s.as(xslices.Find(s.roles(), s.serves))
	source, _, _ := strings.Cut(cmp.Or(front.Package, front.Image, front.Command), "@")
	name, _, _ := strings.Cut(path.Base(source), ":")
	if major, isVersion := strings.CutPrefix(name, "v"); isVersion && major != "" && strings.Trim(major, "0123456789") == "" {
		name = path.Base(path.Dir(source))
	}
	return cmp.Or(s.Name, strings.Trim(name, "./"), "system")
}

// world returns the system's world, and the reason if that should have been the simulation.
func (s System) world() (cluster.World, string, error) {
	images := s.Compose != nil || slices.ContainsFunc(s.roles(), func(r Role) bool { return s.as(r).Image != "" })
	switch described := s.describedWorld(); {
	case described != nil && s.World != nil:
		return choice.Simulation(described, sim.World()), "", nil
	case described != nil:
		return described, "", nil
	case s.World != nil:
		return s.World, "", nil
	case images && systemtest.Containers == nil:
		return nil, "", errors.New(`a System with an Image needs: import _ "github.com/rashomon-io/rashomon/rashomontest/containers"`)
	case images:
		return systemtest.Containers(), "", nil
	}
	world, reason, err := choice.Host.Choose(s.localNodes(), "")
	if world == choice.Sim {
		return sim.World(), "", nil
	}
	return process.World(), reason, err
}

// describedWorld returns the world of the nodes that testcontainers describes, or nil if there are none.
func (s System) describedWorld() (world cluster.World) {
	byRole := map[string]cluster.World{}
	for _, r := range s.roles() {
		if containers := s.as(r).Containers; containers != nil {
			world = containers(nodeAt)
			byRole[r.Name] = world
		}
	}
	if combiner, ok := world.(interface {
		ByRole(map[string]cluster.World) cluster.World
	}); ok && len(s.Roles) > 0 {
		return combiner.ByRole(byRole)
	}
	return world
}

// localNodes returns what decides the world of a system without containers.
func (s System) localNodes() (target choice.Target) {
	var executables []Role
	for _, r := range s.roles() {
		own := s.as(r)
		if own.Command != "" {
			executables = append(executables, r)
			continue
		}
		target.Package, target.Main, target.Simulate = target.Package || own.Package != "", target.Main || own.Main != nil, true
		target.Obstacle = cmp.Or(target.Obstacle, gobuild.SimulationObstacle(cluster.Program{Package: own.Package}))
	}
	if target.Simulate && len(executables) > 0 {
		tested := xslices.Find(executables, func(r Role) bool { return !r.Dependency })
		target.Obstacle = cmp.Or(target.Obstacle, choice.Host.MixObstacle(tested.Name))
	}
	return target
}

func (s System) program(place cluster.Place) cluster.Program {
	node := nodeAt(place)
	s = s.as(s.role(node.Role))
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
