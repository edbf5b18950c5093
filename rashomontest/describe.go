package rashomontest

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/feature/description"
)

// This file translates a System into a description.

var dialect = description.Dialect{
	Names: description.Names{
		Nodes: "Nodes", Port: "Port", Restart: "Restart", StopSignal: "StopSignal", StopGracePeriod: "StopGracePeriod",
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
