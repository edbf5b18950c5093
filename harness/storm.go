package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A storm is the cause with which a message storm cancels a trial.
type storm struct {
	nodes       []cluster.Node
	description string
	at          time.Time
}

func (s storm) Error() string {
	return fmt.Sprintf("message storm between %s: %s", strings.Join(s.nodes, " and "), s.description)
}

// stormed implements cluster.Spec.Stormed.
func (w *watch) stormed(nodes []cluster.Node, description string) {
	w.guard.Fail(storm{nodes, description, time.Now()})
}

// stormOf returns the storm that canceled ctx, if one did.
func stormOf(ctx context.Context) (storm, bool) { return errors.AsType[storm](context.Cause(ctx)) }

// recordStorm completes the events of a trial that a storm has canceled, so that it can be checked,
// replayed and shrunk. The remaining phases have no operations. The recovery phase keeps its length,
// which leaves time for a storm that grows more slowly in a smaller run.
func (c *course) recordStorm(s storm, recovery time.Duration) {
	at := max(c.now()-time.Since(s.at), 1)
	c.recorder.Event(history.Event{Type: history.Storm, Time: at, Nodes: s.nodes, Detail: s.description})
	c.logf("stopped at %.1f s: %v", at.Seconds(), s)
	phases := []history.Phase{history.Quiet, history.Faults, history.Recovery, history.Final}
	for _, phase := range phases[slices.Index(phases, c.phase)+1:] {
		if phase == history.Final {
			time.Sleep(recovery)
		}
		time.Sleep(time.Millisecond) // a replay takes a length of zero for the default
		c.begin(phase)
	}
}
