package fromfile

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
)

// This file translates a target file into a description.

var dialect = description.Dialect{
	Names: description.Names{
		Nodes: "count", Port: "port", ExtraPorts: "ports",
		Restart: "restart", StopSignal: "stop-signal", StopGracePeriod: "stop-grace-period",
	},
	LeaderOnlyAdvice: `add "leader-only: true"`,
}

// explainProblem returns the error of a problem, with the keys that lead to it, or nil.
func explainProblem(p *description.Problem) error {
	if p == nil {
		return nil
	}
	if errors.Is(p.Err, description.ErrNoProgram) {
		return errors.New(`missing key "program", "image" or "compose"; add one to say how to start a node, or "go" for a Go package`)
	}
	var keys []string
	if p.Role != "" {
		keys = append(keys, "roles", p.Role)
	} else if p.InRole {
		keys = append(keys, "roles")
	}
	if p.Setting != "" {
		keys = append(keys, p.Setting)
	}
	if keys == nil { // The mistake is in a role without a name.
		keys = []string{"roles"}
	}
	return &entryError{keys, fmt.Errorf("%s: %w", strings.Join(keys, ": "), p.Err)}
}

// describe returns the description of a valid file.
func (s *system) describe() description.System {
	d := s.describeRoles()
	d.Target = s.settingsOfTarget()
	d.Readiness = s.describeReadiness()
	d.Readiness.IsFatal = isBroken
	d.Load = description.Load{Client: s.hasClient(), Drivers: s.Drivers != nil}
	d.Worlds = s.describeWorlds()
	d.Membership = s.describeMembership()
	d.InstallClients = s.install()
	return d
}

// describeRoles returns as much of the description as is known before the file has been validated.
func (s *system) describeRoles() description.System {
	return description.System{
		Dialect: dialect,
		Target:  harness.Target{Ports: s.Ports, LeaderOnly: s.LeaderOnly},
		Roles:   xslices.Map(s.inherited, s.describeRole),
		Compose: s.Compose != "",
		Port:    s.Port,
		Policy:  policyOf(s.Restart, s.StopSignal, s.StopGracePeriod),
		Leader:  s.leaderQuery(s.Leader),

		Readiness: description.Readiness{IsFatal: isBroken},
	}
}

// describeRole translates a role that has inherited.
func (s *system) describeRole(r role) description.Role {
	d := description.Role{
		Name: r.Name, Nodes: r.Count, Serves: r.Serves, Dependency: r.Dependency,
		Maintenance: s.maintenance(r.Maintenance),
		Leader:      s.leaderQuery(inquiry{step: r.Leader}),
		Settings:    r.settings,
		Port:        r.Port,
		Policy:      policyOf(r.Restart, r.StopSignal, r.StopGracePeriod),
		Package:     !r.Go.isEmpty(),
		Image:       !r.runsOnHost() && s.Compose == "",
		Addresses:   s.needsAddresses(r),
	}
	d.Example, _ = s.exampleProgram(r) // validate reports the error.
	if r.Health != nil {
		d.Health = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return s.askAll(ctx, c, "health", r.Health, []cluster.Node{node})
		}
	}
	if r.Ready != nil {
		d.Ready = func(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
			return s.allAnswer(ctx, c, r.Ready, nodes)
		}
	}
	return d
}

func policyOf(restart, signal word, grace duration) description.Policy {
	return description.Policy{Restart: string(restart), StopSignal: string(signal), StopGracePeriod: time.Duration(grace)}
}
