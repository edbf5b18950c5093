package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/portlinks"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Supports returns nil if the trial can inject faults of this kind, and otherwise the reason. That depends on the
// world and, for faults such as membership changes, on the target.
func (t Trial) Supports(ctx context.Context, fault cluster.Fault) error {
	t.World = cmp.Or(t.World, t.Target.World)
	port, ofPort := portlinks.PortOf(fault)
	switch {
	case t.World == nil:
		return errors.New("the trial has no world")
	case ofPort:
		return t.canLimitTo(port)
	case fault == cluster.MembersFault:
		return t.changeable()
	case fault == cluster.AddressFault:
		return t.canChangeAddresses(ctx)
	case slices.Contains(maintenanceFaults, fault):
		return t.canMaintain(fault)
	case fault == cluster.VersionFault && t.Target.Upgrade == nil:
		return fmt.Errorf("target %s has no version to upgrade to; set one, as in etcd:version=3.5.21,upgrade=3.6.5", t.Target)
	}
	return t.World.Supports(ctx, fault)
}

// spares returns the nodes that may join: enough to replace every member that may leave, and to add two more.
func (t *trialPlan) spares() []cluster.Node {
	if !slices.Contains(t.needs(), cluster.MembersFault) || t.changeable() != nil {
		return nil
	}
	members := len(t.layout.With(t.Target.MembersRole, cluster.Names(t.Nodes)))
	return cluster.Names(min(t.Nodes+members+2, cluster.MaxNodes))[t.Nodes:]
}

// A changeable world answers for the whole trial.
type changeable struct {
	cluster.World
	trial *Trial
}

func (c changeable) Supports(ctx context.Context, fault cluster.Fault) error {
	return Trial{Target: c.trial.Target, World: c.World}.Supports(ctx, fault)
}

// faultWorld returns the world as a nemesis sees it.
func (t *trialPlan) faultWorld() cluster.World { return changeable{t.World, &t.Trial} }

// canMaintain returns why the trial cannot inject a maintenance fault, or nil.
func (t *Trial) canMaintain(fault cluster.Fault) error {
	defined := t.Target.Maintenance.has(fault) || slices.ContainsFunc(t.Target.Roles, func(r Role) bool { return r.Maintenance.has(fault) })
	switch _, attached := t.World.(worlds.Standing); {
	case !defined && t.Target.File != "":
		return fmt.Errorf(`the file of target %s has no %s step under "maintenance"`, t.Target.Name, fault)
	case !defined:
		return fmt.Errorf("target %s has no %s operation", t.Target, fault)
	case attached && fault == cluster.CompactFault:
		return errors.New("compaction would discard history that other users of an attached cluster may need")
	case attached && fault == cluster.AdminFault:
		return errors.New("administrative requests could change an attached cluster for its other users")
	}
	return nil
}

// canChangeAddresses returns why the trial cannot give nodes new IP addresses, or nil.
func (t *Trial) canChangeAddresses(ctx context.Context) error {
	const givenAddresses = "the nodes may know each other by IP address, and could then not find one that has a new address; "
	_, attached := t.World.(worlds.Standing)
	switch services := t.Target.Services; {
	case attached:
	case services.Subnet.Required:
		return fmt.Errorf("the services refer to static addresses in %s, so these cannot change; use host names instead", services.Subnet.Prefix)
	case services.HostNames:
	case t.Target.File != "":
		return errors.New(givenAddresses + `add "host-names: true" to the target file`)
	default:
		return errors.New(givenAddresses + "set System.HostNames or Target.Services.HostNames (among the built-in targets, use etcd:peers=names)")
	}
	return t.World.Supports(ctx, cluster.AddressFault)
}

// canLimitTo returns nil if faults of links can be limited to the named port.
func (t *Trial) canLimitTo(port string) error {
	if _, attached := t.World.(worlds.Standing); attached {
		return errors.New("the faults of an attached cluster cannot be limited to one port")
	}
	if names := append([]string{portlinks.Main}, t.Target.Ports...); !slices.Contains(names, port) {
		return fmt.Errorf("%s has no port %q (it has: %s)", t.Target.Name, port, strings.Join(names, ", "))
	}
	return nil
}

// changeable returns why no node can join or leave, or nil.
func (t *Trial) changeable() error {
	switch _, attached := t.World.(worlds.Standing); {
	case attached:
		return errors.New("membership changes are not supported on an attached cluster")
	case t.Target.Join == nil || t.Target.Leave == nil || t.Target.Members == nil:
		return fmt.Errorf("membership changes are not supported: target %s does not define Join, Leave and Members", t.Target.Name)
	case t.Target.MembersIn != "" && !slices.Contains(strings.Split(t.Target.MembersIn, ","), t.World.Name()):
		return fmt.Errorf("membership changes are not supported here: target %s supports them only in the %s world", t.Target.Name, strings.ReplaceAll(t.Target.MembersIn, ",", " or "))
	case len(t.Target.Roles) > 0 && t.Target.MembersRole == "":
		return fmt.Errorf("membership changes are not supported: the nodes of %s have roles; name the one that changes in members.role, or MembersRole in Go", t.Target.Name)
	}
	return nil
}
