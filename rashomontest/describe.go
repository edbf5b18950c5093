package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/feature/description"
	"github.com/rashomon-io/rashomon/internal/feature/typedmodel"
	"github.com/rashomon-io/rashomon/internal/world/linked"
	"github.com/rashomon-io/rashomon/internal/world/worldrules"
)

// This file translates a System into a description.

var dialect = description.Dialect{
	Names: description.Names{
		Nodes: "Nodes", Port: "Port", ExtraPorts: "Ports",
		Restart: "Restart", StopSignal: "StopSignal", StopGracePeriod: "StopGracePeriod",
	},
	AlwaysListens:     true,
	LeaderUsesPort:    true,
	LeaderOnlyAdvice:  "set System.LeaderOnly",
	AbandonsSlowNodes: true,
}

// explainProblem returns the error of a problem, with the role and the field that it is in.
func explainProblem(p *description.Problem) error {
	err := p.Err
	if errors.Is(err, description.ErrNoProgram) {
		err = errOneProgram
	}
	switch {
	case p.Role == "" && p.Setting == "":
		return err
	case p.Role == "":
		return fmt.Errorf("invalid System.%s: %w", p.Setting, err)
	case p.Setting == "":
		return fmt.Errorf("role %s: %w", p.Role, err)
	}
	return fmt.Errorf("invalid %s of the role %s: %w", p.Setting, p.Role, err)
}

// describe returns the description, or the first mistake in the system. The model may be nil.
func (s System) describe(model *typedmodel.Workload, hasSteps bool) (description.System, error) {
	d := s.describeRoles()
	d.Target = s.settingsOfTarget()
	d.Readiness = s.describeReadiness(model)
	d.Load = s.load(hasSteps)
	d.Worlds = description.Worlds{Named: s.World, Defaults: []cluster.World{sim.World(), process.World(), linked.World(worldrules.Docker)}}
	err := cmp.Or(s.validateRoles(d), s.useChecks(&d.Target), s.validate(hasSteps), s.useDrivers(&d.Target, hasSteps))
	if err == nil && s.Compose != nil {
		err = s.useCompose(&d)
	}
	if s.Setup != nil {
		s.useSetup(&d.Target)
	}
	return d, err
}

// settingsOfTarget translates the fields that need no check and no rule of the description.
func (s System) settingsOfTarget() harness.Target {
	return harness.Target{
		Name: s.name(), Ports: s.Ports, Services: cluster.Services{HostNames: s.HostNames},
		Program: s.program, Open: s.open, StartRestarts: s.StartRestarts,
		LeaderOnly: s.LeaderOnly, NoFailover: s.NoFailover, VolatileTerm: s.VolatileTerm,
		NoCASOfMissingKeys: s.NoCASOfMissingKeys, TombstoneLifetime: s.TombstoneLifetime,
		Defaults: harness.Defaults{
			Nodes: s.Nodes, Workload: s.Workload, Nemesis: s.Faults, Duration: s.Duration, Rate: s.Rate, Timeouts: s.Timeouts,
		},
	}
}

// useSetup makes Setup the target's Bootstrap.
func (s System) useSetup(target *harness.Target) {
	var started atomic.Pointer[Node] // all nodes have the same Ports for their peers
	program := target.Program
	target.Program = func(place cluster.Place) cluster.Program {
		started.Store(new(nodeAt(place)))
		return program(place)
	}
	target.Bootstrap = func(ctx context.Context, c cluster.Cluster, _ io.Writer) error {
		nodes := slices.Clone(started.Load().Peers)
		for i := range nodes {
			nodes[i].Address = c.Address(nodes[i].Name)
		}
		return s.Setup(ctx, nodes)
	}
}

func (s System) load(hasSteps bool) description.Load {
	return description.Load{Client: s.Dial != nil, Drivers: !s.Drivers.isZero(), Steps: hasSteps}
}

// describeRoles returns the part of the description that needs no model and calls none of the user's functions.
func (s System) describeRoles() description.System {
	return description.System{
		Dialect: dialect,
		Roles:   description.Each(s.Roles, s.describeRole),
		Compose: s.Compose != nil,
		Port:    portOf(s.Port),
		Policy:  description.Policy{Restart: s.Restart, StopSignal: s.StopSignal, StopGracePeriod: s.StopGracePeriod},
		Leader:  leaderQuery(s.Leader),
	}
}

func (s System) describeRole(r Role) description.Role {
	settings := s.inherit(&r)
	d := description.Role{
		Name: r.Name, Nodes: r.Nodes, Serves: r.Serves, Dependency: r.Dependency,
		Leader:   leaderQuery(r.Leader),
		Settings: settings,
		Port:     portOf(r.Port),
		Policy:   description.Policy{Restart: r.Restart, StopSignal: r.StopSignal, StopGracePeriod: r.StopGracePeriod},
		Package:  r.Package != "",
		Main:     r.Main != nil,
		Image:    r.Image != "",
		Example:  cluster.Program{Package: r.Package},
	}
	if r.Containers != nil {
		d.Containers = func() cluster.World { return r.Containers(nodeAt) }
	}
	if r.Health != nil {
		d.Health = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return r.Health(ctx, c.Address(node))
		}
	}
	if r.Ready != nil {
		d.Ready = func(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
			for _, node := range nodes {
				if err := r.Ready(ctx, c.Address(node)); err != nil {
					return fmt.Errorf("%s: %w", node, err)
				}
			}
			return nil
		}
	}
	return d
}

// leaderQuery translates a Leader, which may be nil.
func leaderQuery(leader func(context.Context, string) (bool, error)) description.LeaderQuery {
	if leader == nil {
		return nil
	}
	return func(ctx context.Context, c cluster.Cluster, node cluster.Node) ([]harness.Leadership, error) {
		if leads, err := leader(ctx, c.Address(node)); !leads || err != nil {
			return nil, err
		}
		return []harness.Leadership{{Node: node}}, nil
	}
}

// portOf returns nil for 0, which means the default port.
func portOf(port int) *int {
	if port == 0 {
		return nil
	}
	return &port
}
