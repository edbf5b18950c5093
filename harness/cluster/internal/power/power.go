// Package power cuts and restores the power of a node that has an agent.
package power

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// The steps of a power loss. The agent receives them in a DiskRequest, which keeps them in order with
// the damage to the disk.
const (
	// Off stops the node's processes and then silences its network.
	Off cluster.Harm = "power-off"
	// Discard destroys the connections that the killed processes left in the kernel.
	Discard cluster.Harm = "power-discard"
	// On ends the silence.
	On cluster.Harm = "power-on"
)

// Send has a node's agent take one step.
type Send func(context.Context, cluster.Harm) error

// A Switch remembers whether a node has power. The zero value is on.
type Switch struct {
	cut    atomic.Bool // Off was sent, and may have taken effect even if it failed
	silent atomic.Bool // Off succeeded
}

// Cut silences the node and kills it. It calls kill even if the agent cannot silence the node.
func (s *Switch) Cut(ctx context.Context, send Send, kill func(context.Context) error) error {
	s.cut.Store(true)
	if err := send(ctx, Off); err != nil {
		return errors.Join(err, kill(ctx))
	}
	s.silent.Store(true)
	if err := kill(ctx); err != nil {
		return err
	}
	return send(ctx, Discard)
}

// Restore undoes Cut. It does nothing if the node has power.
func (s *Switch) Restore(ctx context.Context, send Send) error {
	if !s.cut.Load() {
		return nil
	}
	if err := send(ctx, On); err != nil {
		return err
	}
	s.cut.Store(false)
	s.silent.Store(false)
	return nil
}

// Silent reports whether the node's network is silenced.
func (s *Switch) Silent() bool { return s.silent.Load() }
