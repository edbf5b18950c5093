// Package published runs servers that are programs of published Go modules, in the version
// that the user names: in containers from the official image, or its equivalent; as
// processes, and where no registry answers, built by the user's own Go toolchain.
package published

import (
	"context"
	"fmt"
	"runtime"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/targets/images"
)

// A Server is a server in any of its versions.
type Server struct {
	Name   string // the program's, also in the official image
	Module string
	Main   string // see rebuild.Published
	Image  string // the official one up to the version: "quay.io/coreos/etcd:v"
	// Simulated means that the module's root is a main package that runs in the simulation.
	Simulated bool
}

func (s Server) at(version string) rebuild.Published {
	return rebuild.Published{Name: s.Name, Module: s.Module, Version: version, Main: s.Main}
}

// Program returns how a node runs that version, which Install has got: what it does not set
// is the caller's.
func (s Server) Program(world, version string) cluster.Program {
	if s.Simulated && world == sim.World().Name() {
		return cluster.Program{Package: s.Module + "@v" + version}
	}
	if !worlds.Contained(world) {
		return cluster.Program{Path: s.at(version).Path(runtime.GOOS, runtime.GOARCH)}
	}
	image := images.Published(s.Image+version, s.at(version))
	return cluster.Program{Path: s.Name, Container: cluster.Container{Image: image.Image, Equivalent: image.Local()}}
}

// Install is a harness.Target's: it gets these versions. An empty one is none.
func (s Server) Install(versions ...string) func(context.Context, string, func(string)) error {
	versions = slices.DeleteFunc(versions, func(version string) bool { return version == "" })
	if len(versions) == 0 {
		return nil
	}
	return func(ctx context.Context, world string, progress func(string)) error {
		for _, version := range versions {
			if err := s.install(ctx, world, version, progress); err != nil {
				return err
			}
		}
		return nil
	}
}

func (s Server) install(ctx context.Context, world, version string, progress func(string)) error {
	if s.Simulated && world == sim.World().Name() {
		return nil // the trial builds the package
	}
	if !worlds.Contained(world) {
		_, err := s.at(version).Build(ctx, runtime.GOOS, runtime.GOARCH, progress)
		return err
	}
	if world != worldrules.Docker {
		return nil // who has the engines gets the image
	}
	return ensure(ctx, images.Published(s.Image+version, s.at(version)), progress)
}

// Upgrade is a harness.Target's, from one version to another, which the program runs; nil if there is no
// other. Once all nodes run a higher minor version, there is no way back.
func Upgrade(from, to string, program func(cluster.Place) cluster.Program) *harness.Upgrade {
	if to == "" {
		return nil
	}
	return &harness.Upgrade{From: from, To: to, Program: program, Final: minor(from) != minor(to)}
}

// CheckUpgrade refuses an upgrade from no version, or from a higher minor one.
func CheckUpgrade(from, to string) error {
	older, newer := minor(from), minor(to)
	if to == "" || from != "" && slices.Compare(older[:], newer[:]) <= 0 {
		return nil
	}
	return fmt.Errorf("upgrade=%q requires version= to be set to a release of the same or an earlier minor version", to)
}

// minor is 3 and 5 of the version "3.5.21".
func minor(version string) (series [2]int) {
	fmt.Sscanf(version, "%d.%d", &series[0], &series[1])
	return series
}
