package harness

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
)

// A bypassed error ends a trial's first attempt, so that it can start over in its Fallback.
type bypassed struct{ *cluster.Bypass }

// checkLinks returns a bypassed error if the nodes evade network faults, and the Fallback would prevent that.
func (t *Trial) checkLinks(ctx context.Context, c cluster.Cluster) error {
	if t.Fallback == nil {
		return nil
	}
	bypass, found := errors.AsType[*cluster.Bypass](c.Linked())
	if !found {
		return nil
	}
	if err := t.Fallback.Supports(ctx, cluster.CutFault); err != nil {
		t.tell("%s connects to %s directly, bypassing network faults, and %v", bypass.Link.From, bypass.Link.To, err)
		return nil
	}
	return bypassed{bypass}
}

// fallBack reports whether err calls for another attempt, and then moves the trial to its Fallback.
func (t *Trial) fallBack(err error) bool {
	bypass, found := errors.AsType[bypassed](err)
	if !found {
		return false
	}
	t.tell("switching to the %s world, because %s connects to %s directly and network faults would miss that (--world %s prevents the switch)",
		t.Fallback.Name(), bypass.Link.From, bypass.Link.To, t.World.Name())
	t.World, t.Fallback = t.Fallback, nil
	logs := filepath.Join(t.Dir, history.LogsDir)
	if err := errors.Join(os.RemoveAll(logs), os.MkdirAll(logs, 0o755)); err != nil {
		t.tell("cannot remove the first cluster's logs: %v", err)
	}
	return true
}

// ChooseWorld returns the world in which [Run] would run the trial. If the trial has a Fallback, it
// starts a cluster to find out. A cluster that fails to start leaves the choice at World.
func ChooseWorld(ctx context.Context, trial Trial) (cluster.World, error) {
	if trial.Fallback == nil {
		return trial.World, nil
	}
	if err := trial.complete(ctx); err != nil {
		return nil, err
	}
	dir, err := claimed.Temp("", "rashomon-look-")
	if err != nil {
		return nil, err
	}
	defer dir.Remove()
	trial.Dir = dir.Path
	if err := trial.makeDir(); err != nil {
		return nil, err
	}
	left, err := newRun(&trial).visit(ctx, func(context.Context) error { return nil })
	trial.fallBack(err)
	return trial.World, errors.Join(left, ctx.Err())
}
