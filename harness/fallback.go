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
)

// A bypassed error ends a trial's first attempt, so that it can start over in its Fallback.
type bypassed struct{ reason string }

func (b bypassed) Error() string { return b.reason }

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
	return bypassed{fmt.Sprintf("%s connects to %s directly and network faults would miss that", bypass.Link.From, bypass.Link.To)}
}

// checkPorts takes the error of a start. Local processes cannot listen on the addresses that their peers dial, or all on
// one port. If a node has tried to, it returns a bypassed error, or else adds advice.
func (t *Trial) checkPorts(ctx context.Context, err error) error {
	if t.World.Name() != "process" || !strings.Contains(strings.ToLower(err.Error()), "address already in use") {
		return err
	}
	if t.Fallback != nil && t.Fallback.Supports(ctx, cluster.CutFault) == nil {
		return bypassed{"a node cannot listen on its address while the nodes share 127.0.0.1"}
	}
	return fmt.Errorf("%w; a local process can listen only on its Listen addresses, so a server that needs a fixed port or its advertised address must run in the netns world", err)
}

// fallBack reports whether err calls for another attempt, and then moves the trial to its Fallback.
func (t *Trial) fallBack(err error) bool {
	bypass, found := errors.AsType[bypassed](err)
	if !found {
		return false
	}
	t.tell("switching to the %s world, because %s (--world %s prevents the switch)",
		t.Fallback.Name(), bypass.reason, t.World.Name())
	t.World, t.Fallback = t.Fallback, nil
	t.clearLogs()
	return true
}

// clearLogs removes the logs of an attempt that is given up.
func (t *Trial) clearLogs() {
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
