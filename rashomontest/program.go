package rashomontest

import (
	"cmp"
	"errors"
	"path"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Containers describes a system's nodes in the terms of testcontainers-go. Create it with package
// rashomontest/containers.
type Containers func(nodeAt func(cluster.Place) Node) cluster.World

// Compose describes a system's nodes by a Compose file. Create it with package rashomontest/compose.
type Compose func(ports []string) (cluster.Services, func(cluster.Place) cluster.Program, []string, error)

// useCompose gives the description the nodes of the Compose file.
func (s System) useCompose(d *description.System) error {
	services, program, notes, err := s.Compose(s.Ports)
	if err != nil {
		return err
	}
	d.Target.Ports = xslices.Map(s.Ports, func(entry string) string {
		name, _, _ := strings.Cut(entry, ":")
		return name
	})
	services, problem := d.RequirePorts(services)
	if problem != nil {
		return explainProblem(problem)
	}
	services.HostNames = s.HostNames
	d.Target.Services = services
	d.Target.Program = program
	d.Target.Notes = notes
	return nil
}

var errOneProgram = errors.New("a System needs exactly one of Package, Command, Image, Containers and Main, or else Compose")

// validateProgram checks the fields that say how a node runs.
func (s System) validateProgram(r Role) error {
	_, attached := s.World.(worlds.Standing)
	kinds := []bool{r.Package != "", r.Command != "" || r.Image != "", r.Containers != nil, s.Compose != nil, r.Main != nil}
	switch {
	case xslices.Count(kinds, func(set bool) bool { return set }) > 1:
		return errOneProgram
	case s.Compose != nil && (r.Args != nil || r.Env != nil || r.Files != nil || r.Init != nil):
		return errors.New("System.Args, Env, Files and Init do not apply to Compose; put them in the Compose file")
	case r.Main != nil && (r.Args != nil || r.Env != nil):
		return errors.New("System.Args and Env do not apply to Main; use the Node that it is given")
	case r.Containers != nil && (r.Args != nil || r.Env != nil):
		return errors.New("System.Args and Env do not apply to Containers; use testcontainers.WithCmd and WithEnv")
	case r.Init != nil && (r.Containers != nil || attached):
		return errors.New("System.Init does not apply to Containers or to an attached cluster")
	case s.SimulatedMemory != 0 && r.Main != nil:
		return errors.New("System.SimulatedMemory does not apply to Main")
	case r.Containers != nil && s.World != nil && s.World.Name() != worldrules.Sim:
		return errors.New("System.World does not apply to Containers, which run in Docker, unless it is sim.World()")
	case r.Port != 0 && r.Image == "" && r.Containers == nil:
		return errors.New("System.Port applies only to Image and Containers; other nodes must serve on Node.Listen")
	}
	return nil
}

// name returns the Name, or else the last element of the package, command or image, without a version.
func (s System) name() string {
	front := s.role(cmp.Or(s.describeRoles().Topology(0).Serving...))
	source, _, _ := strings.Cut(cmp.Or(front.Package, front.Image, front.Command), "@")
	name, _, _ := strings.Cut(path.Base(source), ":")
	if major, isVersion := strings.CutPrefix(name, "v"); isVersion && major != "" && strings.Trim(major, "0123456789") == "" {
		name = path.Base(path.Dir(source))
	}
	return cmp.Or(s.Name, strings.Trim(name, "./"), "system")
}

func (s System) program(place cluster.Place) cluster.Program {
	node := nodeAt(place)
	r := s.role(node.Role)
	program := cluster.Program{Package: r.Package, Path: r.Command, Container: cluster.Container{Image: r.Image, Only: r.Image != ""}}
	program.SimulatedMemory, program.SimulatedDisk = s.SimulatedMemory, s.SimulatedDisk
	if r.Main != nil {
		program.Main = func(place cluster.Place) error { return r.Main(nodeAt(place)) }
	}
	if r.Args != nil {
		program.Args = r.Args(node)
	}
	if r.Env != nil {
		program.Env = r.Env(node)
	}
	if r.Files != nil {
		program.Files = r.Files(node)
	}
	if r.Init != nil {
		program.Init = r.Init(node)
	}
	return program
}
