package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// This file translates a System into a description.

var dialect = description.Dialect{
	Names: description.Names{
		Nodes: "Nodes", Port: "Port", ExtraPorts: "Ports",
		Restart: "Restart", StopSignal: "StopSignal", StopGracePeriod: "StopGracePeriod",
	},
	LeaderOnlyAdvice: "set System.LeaderOnly",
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
	nodes := new(startedNodes)
	d := s.describeRoles()
	for i, r := range s.Roles {
		d.Roles[i].Maintenance = r.Maintenance.translate(nodes)
	}
	d.Target = s.settingsOfTarget()
	d.Target.Maintenance = s.Maintenance.translate(nodes)
	caller.TraitsOf(&d.Target).OfSystem = true
	d.Readiness = s.describeReadiness(model)
	d.Load = s.load(hasSteps)
	d.Worlds = description.Worlds{Named: s.World, Defaults: []cluster.World{sim.World(), process.World(), worldrules.Linked(worldrules.Docker)}}
	err := cmp.Or(s.validateRoles(d), s.useChecks(&d.Target), s.validate(hasSteps), s.useDrivers(&d.Target, hasSteps))
	err = cmp.Or(err, s.useMembership(&d, nodes), s.useUpgrade(&d.Target))
	if err == nil && s.Compose != nil {
		err = s.useCompose(&d)
	}
	d.Target.Program = nodes.watch(d.Target.Program)
	s.useSetup(&d.Target, nodes)
	return d, err
}

// settingsOfTarget translates the fields that need no check and no rule of the description.
func (s System) settingsOfTarget() harness.Target {
	return harness.Target{
		Name: s.name(), Ports: s.Ports, Services: cluster.Services{HostNames: s.HostNames},
		Program: s.program, Open: s.open, StartRestarts: s.StartRestarts,
		LeaderOnly: s.LeaderOnly, NoFailover: s.NoFailover, VolatileTerm: s.VolatileTerm,
		NoCASOfMissingKeys: s.NoCASOfMissingKeys, TombstoneLifetime: s.TombstoneLifetime,
		Faults: s.OwnFaults, LogFiles: s.LogFiles, ReplicatedLog: s.ReplicatedLog,
		Defaults: harness.Defaults{
			Nodes: s.Nodes, Workload: s.Workload, Nemesis: s.Faults, Duration: s.Duration, Rate: s.Rate, Timeouts: s.Timeouts,
			Concurrency: s.Concurrency, Timeout: s.Timeout, Interval: s.Interval, Quiet: s.Warmup, Recovery: s.Recovery,
		},
	}
}

// useSetup gives the target the system's Setup and Prepare.
func (s System) useSetup(target *harness.Target, nodes *startedNodes) {
	if s.Setup != nil {
		target.Bootstrap = func(ctx context.Context, c cluster.Cluster, _ io.Writer) error { return nodes.call(ctx, c, s.Setup) }
	}
	if s.Prepare != nil {
		target.Prepare = func(ctx context.Context, c cluster.Cluster) error { return nodes.call(ctx, c, s.Prepare) }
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
		Leader:  cmp.Or(leaderQuery(s.Leader), shardQuery(s.Shards)),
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
	d.Health = atNode(r.Health)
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
func leaderQuery(leader func(context.Context, string) (bool, error)) *description.LeaderQuery {
	if leader == nil {
		return nil
	}
	return shardQuery(func(ctx context.Context, address string) (map[string]uint64, error) {
		if leads, err := leader(ctx, address); !leads || err != nil {
			return nil, err
		}
		return map[string]uint64{"": 0}, nil
	})
}

// shardQuery translates System.Shards, which may be nil.
func shardQuery(shards func(context.Context, string) (map[string]uint64, error)) *description.LeaderQuery {
	if shards == nil {
		return nil
	}
	ask := func(ctx context.Context, c cluster.Cluster, node cluster.Node) ([]harness.Leadership, error) {
		terms, err := shards(ctx, c.Address(node))
		return xslices.Map(slices.Sorted(maps.Keys(terms)), func(shard string) harness.Leadership {
			return harness.Leadership{Node: node, Shard: shard, Term: terms[shard]}
		}), err
	}
	return &description.LeaderQuery{Ask: ask, AtMainPort: true}
}

// portOf returns nil for 0, which means the default port.
func portOf(port int) *int {
	if port == 0 {
		return nil
	}
	return &port
}
