//go:build linux || darwin

package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent/vdso"
)

// lackOfClocks returns why clock faults are unavailable on this machine, or nil.
var lackOfClocks = sync.OnceValue(func() error {
	if err := vdso.ProbeGroup(); err != nil {
		return fmt.Errorf("%w; use --world sim or --world docker", err)
	}
	return nil
})

func (l *loopback) SetClock(ctx context.Context, name cluster.Node, clock cluster.Clock) error {
	return l.Act(ctx, "set the clock of", name, func(n *node, _ context.Context) error {
		if clock != (cluster.Clock{}) && lackOfClocks() != nil {
			return fmt.Errorf("%w: %w", lackOfClocks(), errors.ErrUnsupported)
		}
		defer n.life.Hold()() // so that the node does not start meanwhile
		return n.clock.Set(clock)
	})
}

// attachClock gives a new run the node's clock, and lets it continue if it is
// waiting in gateScript.
func (r *run) attachClock(gated bool) error {
	if err := r.node.clock.Attach(r.pid); err != nil || !gated {
		return err
	}
	_, err := io.WriteString(r.stdin, "traced\n")
	return err
}
