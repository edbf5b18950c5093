// Package sim runs a cluster in virtual time. The clock jumps to the next timer whenever all goroutines
// are blocked, so a trial takes a fraction of its duration.
//
// It is the default for a Go package. An executable or an image is simulated on request:
//
//	system.World = sim.World()
//	rashomontest.Hunt(t, system)
//
// # Nodes
//
// A node is its [cluster.Program]'s Package, its Main or Run function, its image, or the executable at its Path.
//
// Package is a main package, which is built with a patched runtime. Each start is a process
// of its own that runs only while the harness waits for it. Its system calls, including those of C code,
// go to a simulated operating system. A kill is a real SIGKILL. It requires Linux on amd64 or arm64.
//
// An executable or an image runs under ptrace, one thread at a time, and its system calls go to the same operating
// system. It requires Linux on amd64. The image is used if Container.Only is set or Path is empty.
//
// Main is ordinary code that uses packages net, os and time. It runs in the harness's process, so all
// nodes share their globals. The patched runtime passes its system calls, and the sockets of
// the clients, to the same operating system. A kill destroys the node's goroutines and releases their
// locks.
//
// A Package or Main that uses something which is not simulated, such as a child process or cgo in Main,
// ends the trial with an error.
//
// Run does all its I/O through a [cluster.Env], and works with any runtime. A kill disconnects the Env
// and then cancels the context; a graceful stop only cancels it. Goroutines that are left after the trial are an error.
//
// Virtual time stops while a goroutine waits for anything outside the simulation. Without the patched
// runtime, it also stops while a goroutine waits for a mutex. If that lasts, the trial ends with an error
// that names the blocked functions.
//
// # Pauses
//
// The patched runtime does not schedule a paused node's goroutines. They stop only where they block, and
// never while they hold one of this package's locks.
//
// # Links
//
// A connection carries packets in both directions, and each direction obeys its link as TCP would: a lost
// packet arrives late, a silent cut holds packets back until it heals, and a reset cut breaks the
// connection. When a link changes, packets in flight cross it again. Datagrams are not retransmitted.
//
// # Disks
//
// A disk tracks which sectors and names have been synced. A killed node finds everything that it wrote.
// After a power loss it finds what it synced, or a torn mix of both.
package sim

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/calendar"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// World returns the world of virtual time. Supports tells which faults it injects.
func World() worlds.Virtual { return world{} }

type world struct{}

func (world) Name() string { return "sim" }

func (world) Supports(_ context.Context, fault cluster.Fault) error {
	switch fault {
	case cluster.CutFault, cluster.DelayFault, cluster.RateFault, cluster.LossFault, cluster.ClientFault, cluster.KillFault, cluster.StopFault, cluster.SignalFault, cluster.ClockFault, cluster.DiskFault, cluster.VersionFault, cluster.AddressFault, sites.Fault, sites.HoldFault:
		return nil
	case cluster.PauseFault:
		return canPause()
	}
	return fmt.Errorf("the simulation does not support the fault %q", fault)
}

func (world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := spec.Validate(); err != nil {
		return nil, fmt.Errorf("cannot build the simulated cluster: %w", err)
	}
	s, err := build(spec, seedOf(ctx), inspect.Of(ctx), outsideOf(ctx))
	if err != nil {
		return nil, err
	}
	s.bubble, _ = ctx.Value(bubbleKey{}).(*bubble)
	s.setDate(calendar.Of(ctx))
	s.inspectAtBeats()
	if s.contained {
		return s.startServices(), nil
	}
	return s, nil
}
