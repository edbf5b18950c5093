package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A bypassed error ends a trial's first attempt, so that it can start over in its Fallback.
type bypassed struct{ reason string }

func (b bypassed) Error() string { return b.reason }

// checkLinks returns a bypassed error if the nodes evade network faults, and the Fallback would prevent that.
func (t *trialPlan) checkLinks(ctx context.Context, c cluster.Cluster) error {
	if t.Fallback == nil {
		return nil
	}
	bypass, found := errors.AsType[*worlds.Bypass](c.Linked())
	if !found {
		return nil
	}
	if err := t.Fallback.Supports(ctx, cluster.CutFault); err != nil {
		t.tell("%s connects to %s directly, bypassing network faults, and %v", bypass.Link.From, bypass.Link.To, err)
		return nil
	}
	return bypassed{fmt.Sprintf("%s connects to %s directly and network faults would miss that", bypass.Link.From, bypass.Link.To)}
}

// checkPorts takes the error of a start. Local processes cannot listen on the addresses that their peers dial, or all on
// one port. If a node has tried to, it returns a bypassed error, or else adds advice.
func (t *trialPlan) checkPorts(ctx context.Context, err error) error {
	if t.World.Name() != "process" || !strings.Contains(strings.ToLower(err.Error()), "address already in use") {
		return err
	}
	if t.Fallback != nil && t.Fallback.Supports(ctx, cluster.CutFault) == nil {
		return bypassed{"a node cannot listen on its address while the nodes share 127.0.0.1"}
	}
	return fmt.Errorf("%w; a local process can listen only on its Listen addresses, and only with SO_REUSEADDR, so a server that "+
		"lacks that option, or needs a fixed port or its advertised address, must run in the netns world", err)
}

// fallBack returns the plan in the Fallback world, if err calls for another attempt there.
func (t *trialPlan) fallBack(err error) (next *trialPlan, again bool) {
	bypass, found := errors.AsType[bypassed](err)
	if !found {
		return t, false
	}
	t.tell("switching to the %s world, because %s (--world %s prevents the switch)",
		t.Fallback.Name(), bypass.reason, t.World.Name())
	t.clearLogs()
	return t.derive(func(t *trialPlan) { t.World, t.Fallback = t.Fallback, nil }), true
}

// clearLogs removes the logs of an attempt that is given up.
func (t *trialPlan) clearLogs() {
	logs := filepath.Join(t.Dir, history.LogsDir)
	if err := errors.Join(os.RemoveAll(logs), os.MkdirAll(logs, 0o755)); err != nil {
		t.tell("cannot remove the first cluster's logs: %v", err)
	}
}

// ChooseWorld returns the world in which [Run] would run the trial. If the trial has a Fallback, it
// starts a cluster to find out. A cluster that fails to start leaves the choice at World.
func ChooseWorld(ctx context.Context, trial Trial) (cluster.World, error) {
	if trial.Fallback == nil {
		return trial.World, nil
	}
	plan, err := resolve(ctx, trial)
	if err != nil {
		return nil, err
	}
	dir, err := claimed.Temp("", "rashomon-look-")
	if err != nil {
		return nil, err
	}
	defer dir.Remove()
	if plan, err = plan.inDir(dir.Path).makeDir(); err != nil {
		return nil, err
	}
	left, err := newSite(plan).visit(ctx, func(context.Context, *deployment) error { return nil })
	plan, _ = plan.fallBack(err)
	return plan.World, errors.Join(left, ctx.Err())
}
