package sim

import (
	"errors"
	"fmt"
	_ "unsafe" // for linkname

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
)

// Only the runtime decides which goroutine runs. That of package overlay sets these variables; in
// any other one they are nil.
//
//go:linkname setNode
//go:linkname hold
var (
	// setNode is belong.
	setNode func(node int)
	// hold has the goroutines of the node with that number stand still, or go on. They stop
	// only where they wait, so nobody else may need what they have locked there.
	hold func(node int, still bool)
)

// belong has the calling goroutine, and whatever it begins from now on, be of the node with that
// number, from 1 to cluster.MaxNodes, or with 0 of none.
func belong(node int) {
	if setNode != nil {
		setNode(node)
	}
}

// canPause returns nil, or why nodes cannot be paused.
func canPause() error {
	if hold == nil {
		return errors.New("pausing a simulated node requires the patched Go runtime; use rashomon run, hunt or test")
	}
	return nil
}

// pause has the node stand still, or go on.
func (n *node) pause(still bool) error {
	if err := canPause(); err != nil {
		return fmt.Errorf("%w: %w", err, errors.ErrUnsupported)
	}
	if still {
		hooks.EndHolderDelays()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.alive() {
		return fmt.Errorf("it is %s", n.state)
	}
	n.state = cluster.Running
	if still {
		n.state = cluster.Paused
	}
	hold(n.number, still)
	return nil
}
