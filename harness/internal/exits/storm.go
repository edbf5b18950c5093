package exits

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Storm is the cause with which a message storm cancels a trial.
type Storm struct {
	Nodes       []cluster.Node
	Description string
	At          time.Time
}

func (s Storm) Error() string {
	return fmt.Sprintf("message storm between %s: %s", strings.Join(s.Nodes, " and "), s.Description)
}

// Stormed implements cluster.Spec.Stormed.
func (w *Watch) Stormed(nodes []cluster.Node, description string) {
	w.Guard.Fail(Storm{nodes, description, time.Now()})
}

// StormOf returns the storm that canceled ctx, if one did.
func StormOf(ctx context.Context) (Storm, bool) { return errors.AsType[Storm](context.Cause(ctx)) }
