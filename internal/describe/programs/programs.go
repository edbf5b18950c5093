// Package programs finds out how a target's nodes are run, without starting a cluster.
package programs

import (
	"cmp"
	"maps"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// First returns the program of the first node in the named world, of a cluster that has one node of each role.
func First(target harness.Target, world string) (cluster.Program, error) {
	all, err := OfRoles(target, world)
	return all[0], err
}

// OfRoles is like [First], but returns a program for each role. It returns one also with an error.
func OfRoles(target harness.Target, world string) (programs []cluster.Program, err error) {
	nodes := cluster.Names(max(len(target.Roles), 1))
	place := Placeholder(target, nodes, world)
	for i, role := range target.Roles {
		place.Roles[nodes[i]] = role.Name
	}
	place.Settings, _ = target.ResolveSettings(nil) // a trial reports invalid settings
	for _, place.Node = range nodes {
		program, invalid := cluster.Spec{Program: target.Program}.ProgramAt(place)
		programs, err = append(programs, program), cmp.Or(err, invalid)
	}
	return programs, err
}

// UsesPackages reports whether any node of the target is a Go package.
func UsesPackages(target harness.Target) bool { return Kinds(target).Package }

// UsesProcesses reports whether the simulation runs the target's nodes as processes of their own, which needs the patched runtime.
func UsesProcesses(target harness.Target) bool {
	kinds := Kinds(target)
	return kinds.Separate || kinds.Package
}

// Unmodified reports whether the target's nodes use the simulation's operating system, unlike a [cluster.Program.Run].
// They cannot be simulated at all without the patched runtime.
func Unmodified(target harness.Target) bool { return UsesProcesses(target) || Kinds(target).Main }

// Packages returns the programs with a Package among those of the trial's nodes, their upgrades, and
// their variants with one setting changed. It leaves out invalid programs, which a trial reports.
func Packages(trial harness.Trial, world string) (programs []cluster.Program) {
	target := trial.Target
	versions := []func(cluster.Place) cluster.Program{target.Program}
	if target.Upgrade != nil {
		versions = append(versions, target.Upgrade.Program)
	}
	settings, _ := target.ResolveSettings(trial.Settings)
	variants := []map[string]string{settings}
	for _, setting := range target.Settings {
		if _, fixed := trial.Settings[setting.Name]; fixed || settings == nil {
			continue
		}
		for _, value := range setting.Values[1:] {
			variant := maps.Clone(settings)
			variant[setting.Name] = value
			variants = append(variants, variant)
		}
	}
	nodes := cluster.Names(min(max(cmp.Or(trial.Nodes, target.Defaults.Nodes, 5), 1), cluster.MaxNodes))
	place := Placeholder(target, nodes, world)
	for i, variant := range variants {
		if i > 0 && len(programs) == 0 {
			break
		}
		for _, place.Node = range nodes {
			place.Settings = variant
			for _, version := range versions {
				if program, err := (cluster.Spec{Program: version}).ProgramAt(place); err == nil && program.Package != "" {
					programs = append(programs, program)
				}
			}
		}
	}
	return programs
}

// Placeholder returns a place without real addresses or a directory.
func Placeholder(target harness.Target, nodes []cluster.Node, world string) cluster.Place {
	const address = "127.0.0.1:1"
	place := cluster.Place{
		World: world, Listen: address, Roles: Topology(target, len(nodes)).Roles,
		Peers: map[cluster.Node]string{}, Ports: map[string]cluster.Port{}, Public: map[cluster.Node]map[string]string{},
	}
	for _, node := range nodes {
		place.Peers[node], place.Public[node] = address, map[string]string{}
		for _, port := range target.Ports {
			place.Ports[port], place.Public[node][port] = cluster.Port{Listen: address, Public: address}, address
		}
	}
	return place
}

// Topology returns the roles of so many nodes. A trial reports it if they do not fit.
func Topology(target harness.Target, nodes int) topology.Topology {
	t, _ := topology.Assign("", xslices.Map(target.Roles, func(r harness.Role) topology.Role {
		return topology.Role{Name: r.Name, Count: r.Count, Serves: r.Serves, Dependency: r.Dependency}
	}), nodes)
	return t
}

// Groups counts the target's groups of nodes; see package topology.
func Groups(target harness.Target) int {
	return 1 + len(target.Roles) - len(Topology(target, max(len(target.Roles), target.Defaults.Nodes)).Serving)
}
