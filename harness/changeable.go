package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// changeable returns why no node can join or leave, or nil.
func (t *Trial) changeable() error {
	switch {
	case t.isShared():
		return errors.New("membership changes are not supported on an attached cluster")
	case t.Target.Join == nil || t.Target.Leave == nil || t.Target.Members == nil:
		return fmt.Errorf("membership changes are not supported: target %s does not define Join, Leave and Members", t.Target.Name)
	case t.Target.MembersIn != "" && !slices.Contains(strings.Split(t.Target.MembersIn, ","), t.World.Name()):
		return fmt.Errorf("membership changes are not supported here: target %s supports them only in the %s world", t.Target.Name, strings.ReplaceAll(t.Target.MembersIn, ",", " or "))
	case len(t.Target.Roles) > 0:
		return fmt.Errorf("membership changes are not supported: the nodes of %s have roles", t.Target.Name)
	}
	return nil
}

// A changeable world also answers whether the target supports membership changes and upgrades.
type changeable struct {
	cluster.World
	trial *Trial
}

func (c changeable) Supports(ctx context.Context, fault cluster.Fault) error {
	switch {
	case fault == cluster.MembersFault:
		return c.trial.changeable()
	case fault == cluster.VersionFault && c.trial.Target.Upgrade == nil:
		return fmt.Errorf("target %s has no version to upgrade to; set one, as in etcd:version=3.5.21,upgrade=3.6.5", c.trial.Target)
	}
	return c.World.Supports(ctx, fault)
}
