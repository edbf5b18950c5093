package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// FamiliesOf returns the target's own Faults as families for [With], [Parse] and [Replay].
func FamiliesOf(target harness.Target) []Family {
	var own []Family
	for _, fault := range target.Faults {
		family := Family{Family: fault.Family, Doc: "a fault that " + target.Name + " defines"}
		if fault.Inject != nil {
			family.Inject = func(ctx context.Context, hit Hit) (string, error) { return "", onVictims(ctx, hit, fault.Inject) }
		}
		if fault.Heal != nil {
			family.Heal = func(ctx context.Context, hit Hit) error { return onVictims(ctx, hit, fault.Heal) }
		}
		own = append(own, family)
	}
	return own
}

func onVictims(ctx context.Context, hit Hit, act func(context.Context, cluster.Cluster, cluster.Node) error) error {
	return each(ctx, hit.Nodes, func(ctx context.Context, node cluster.Node) error { return act(ctx, hit.Cluster, node) })
}
