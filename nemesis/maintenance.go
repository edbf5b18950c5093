package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// maxErrorNote limits the bytes of an operation's error that an event quotes.
const maxErrorNote = 200

// An operation is a maintenance operation on one node.
type operation = func(context.Context, cluster.Cluster, cluster.Node) error

var (
	snapshot = operationFamily(family.Snapshot, "take a snapshot on", func(m harness.Maintenance) operation { return m.Snapshot })
	compact  = operationFamily(family.Compact, "compact the history on", func(m harness.Maintenance) operation { return m.Compact })
	defrag   = operationFamily(family.Defrag, "defragment the storage of", func(m harness.Maintenance) operation { return m.Defrag })
	admin    = operationFamily(family.Admin, "send administrative requests to", func(m harness.Maintenance) operation { return m.Admin })
)

// operationFamily returns the family that calls one of the target's operations on its victims.
func operationFamily(row *family.Row, action string, choose func(harness.Maintenance) operation) Family {
	return implement(row, Family{
		Doc:    action + " nodes, if the target supports it",
		action: action,
		Shapes: Roles(),
		Inject: func(ctx context.Context, hit Hit) (string, error) {
			return hit.operate(ctx, choose)
		},
		definedBy: func(m harness.Maintenance) bool { return choose(m) != nil },
	})
}

// operate calls an operation on the victims. A failure is noted and not returned: it is normal during an outage,
// and the operation may have had an effect that a replay must repeat.
func (h Hit) operate(ctx context.Context, choose func(harness.Maintenance) operation) (note string, err error) {
	return h.count(ctx, history.Successes, func(ctx context.Context, node cluster.Node) (string, bool, error) {
		do := choose(h.stage.Maintenance)
		if do == nil {
			do = choose(xslices.Find(h.stage.Roles, func(r harness.Role) bool { return r.Name == h.Cluster.Role(node) }).Maintenance)
		}
		if do == nil {
			return "", false, fmt.Errorf("the target lacks this operation for %s: %w", node, errors.ErrUnsupported)
		}
		err := do(ctx, h.Cluster, node)
		switch {
		case err == nil:
			return "succeeded", true, nil
		case errors.Is(err, errors.ErrUnsupported) && len(h.Nodes) == 1:
			return "", false, err
		}
		text := oneLine(err)
		return "failed: " + strings.ToValidUTF8(text[:min(len(text), maxErrorNote)], ""), false, nil
	})
}

// count acts on all victims at once, and counts those for which act reports success. The note lists
// their outcomes, or gives the one that they share.
func (h Hit) count(ctx context.Context, counter history.Counter, act func(context.Context, cluster.Node) (outcome string, ok bool, err error)) (note string, err error) {
	outcomes, succeeded := make([]string, len(h.Nodes)), make([]bool, len(h.Nodes))
	err = each(ctx, h.Nodes, func(ctx context.Context, node cluster.Node) (err error) {
		defer func() {
			if value := recover(); value != nil {
				err = &panicked{fmt.Sprintf("a maintenance operation on %s panicked: %v (%s)", node, value, origin())}
			}
		}()
		i := slices.Index(h.Nodes, node)
		outcomes[i], succeeded[i], err = act(ctx, node)
		return err
	})
	if err != nil {
		return "", err
	}
	h.counts[counter] = int64(len(slices.DeleteFunc(succeeded, func(ok bool) bool { return !ok })))
	if distinct := slices.Compact(slices.Clone(outcomes)); len(distinct) == 1 {
		return distinct[0], nil
	}
	for i, node := range h.Nodes {
		outcomes[i] = node + " " + outcomes[i]
	}
	return strings.Join(outcomes, "; "), nil
}

// placeAtOwners returns the cards of a maintenance fault for the roles that have its operation, if any do.
func (l *roleLayout) placeAtOwners(c card, nodes []cluster.Node) (cards []placedCard) {
	if c.family.definedBy == nil || c.shape.members != nil || c.shape.writer || c.shape.atSite {
		return nil
	}
	for i, role := range l.declared {
		if c.family.definedBy(role.Maintenance) {
			c.Role, c.scope = role.Name, scope{nodes: l.With(role.Name, slices.Concat(nodes, l.spares))}
			cards = append(cards, placedCard{c, turn{i, everyone}})
		}
	}
	return cards
}
