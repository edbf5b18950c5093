// Package vdso forwards to the package's current location.
//
// Deprecated: Use github.com/rashomon-io/rashomon/harness/cluster/docker/agent/vdso.
package vdso

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent/vdso"
)

// Clocks controls the clocks of one node's processes.
//
// Deprecated: Use [vdso.Clocks].
type Clocks struct{ clocks *vdso.Clocks }

// New returns Clocks that show the correct time. The caller must call Close.
//
// Deprecated: Use [vdso.New].
func New() *Clocks { return &Clocks{vdso.New()} }

// Set changes the clocks until the next call of Set, Undo or Close.
func (c *Clocks) Set(clock cluster.Clock) error { return c.clocks.Set(clock) }

// Undo restores the correct time. It is the same as Set with the zero Clock.
func (c *Clocks) Undo() error { return c.clocks.Set(cluster.Clock{}) }

// Close restores the correct time and stops answering Gate. It may be called more than once.
func (c *Clocks) Close() error { return c.clocks.Close() }

// Gate waits until the agent controls the process's clock, and then executes args.
//
// Deprecated: Use [vdso.Gate].
func Gate(args []string) error { return vdso.Gate(args) }

// Lacks returns why clock faults are impossible on this machine, or "" if they are possible.
//
// Deprecated: Use [vdso.Lacks].
func Lacks() string { return vdso.Lacks() }
