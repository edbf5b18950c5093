package description

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/equivalent"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// Build returns the target of a valid system.
func (s System) Build() harness.Target {
	target := s.Target
	target.Roles = s.targetRoles()
	target.Defaults.Nodes = cmp.Or(target.Defaults.Nodes, s.countNodes(), len(target.Services.Names))
	target.Defaults.Workload = cmp.Or(target.Defaults.Workload, s.defaultWorkload())
	if s.Port != nil {
		target.Services.Port = *s.Port
	}
	s.completePrograms(&target)
	s.addReadiness(&target)
	if s.HasLeader() {
		target.Leaderships = s.leaderships
	}
	if s.Membership != nil {
		s.Membership.addTo(&target)
	}
	target.World, target.WorldReason = s.chooseWorld()
	declared := caller.TraitsOf(&target)
	declared.WorldFollowsFaults = s.Worlds.Named == nil
	if s.InstallClients != nil {
		target.Install = s.InstallClients
		declared.InstallBuildsClients = true
	}
	return target
}

// targetRoles returns harness.Target.Roles.
func (s System) targetRoles() []harness.Role {
	if !s.hasRoles() {
		return nil
	}
	return xslices.Map(s.Roles, func(r Role) harness.Role {
		role := harness.Role{Name: r.Name, Serves: r.Serves, Dependency: r.Dependency, Maintenance: r.Maintenance, Health: r.Health}
		if s.hasOwnPort(r) {
			role.Port = *r.Port
		}
		if r.Nodes > 0 {
			role.Count = func(int) int { return r.Nodes }
		}
		if r.Ready != nil {
			role.Ready = func(ctx context.Context, c cluster.Cluster) error {
				return r.Ready(ctx, c, xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return c.Role(node) == r.Name }))
			}
		}
		return role
	})
}

// countNodes returns how many nodes the roles have, or 0 if one takes the remaining nodes.
func (s System) countNodes() int {
	if slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Nodes == 0 }) {
		return 0
	}
	return xslices.Sum(s.Roles, func(r Role) int { return r.Nodes })
}

// defaultWorkload returns the workload of a system without a client, or else "".
func (s System) defaultWorkload() string {
	switch {
	case s.Load == Load{}:
		return driverrun.NoLoad
	case s.Load.Drivers && !s.Load.Client:
		return driverrun.Workload
	}
	return ""
}

// completePrograms completes the programs of the nodes, of their upgrade and of their companions.
func (s System) completePrograms(target *harness.Target) {
	target.Program = s.complete(target.Program)
	if target.Upgrade != nil {
		upgrade := *target.Upgrade
		upgrade.Program = s.complete(upgrade.Program)
		target.Upgrade = &upgrade
	}
	for name, companion := range target.Services.Companions {
		target.Services.Companions[name] = s.withEquivalent(companion)
	}
}

// complete adds the policy of a node's role to its program. It returns an outline without calling the front end.
func (s System) complete(program func(cluster.Place) cluster.Program) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) cluster.Program {
		role := s.role(place.Roles[place.Node])
		if programs.AsksForOutline(place) {
			return role.outline()
		}
		p := program(place)
		policy := role.Policy.or(s.Policy).or(Policy{p.Restart, p.StopSignal, p.StopGracePeriod})
		p.Restart, p.StopSignal, p.StopGracePeriod = policy.Restart, policy.StopSignal, policy.StopGracePeriod
		return s.withEquivalent(p)
	}
}

// outline returns a program of the same kind as the role's, which cannot run.
func (r Role) outline() cluster.Program {
	const unknown = "outline"
	switch {
	case r.Package:
		return cluster.Program{Package: cmp.Or(r.Example.Package, unknown)}
	case r.Main:
		return cluster.Program{Main: func(cluster.Place) error { return errors.ErrUnsupported }}
	case r.Image:
		return cluster.Program{Container: cluster.Container{Image: unknown, Only: true}}
	}
	return cluster.Program{Path: unknown}
}

// withEquivalent lets what "rashomon images" builds stand in for a program's image, unless the system builds that itself.
func (s System) withEquivalent(p cluster.Program) cluster.Program {
	if _, built := s.Target.Services.Builds[p.Container.Image]; !built {
		p.Container.Equivalent = equivalent.Of(p.Container.Image)
	}
	return p
}
