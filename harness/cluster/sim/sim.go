// Package sim is the world of nodes that are goroutines, in virtual time: seconds pass as
// soon as nobody has anything to do, so a trial of twenty takes a fraction of one.
//
// # Nodes
//
// A node is its cluster.Program's Run, with the little that it needs of a machine in memory:
// a network, a disk, a clock, a log. It is unmodified Go, hashicorp/raft for one, but it must
// use those and not packages net and os. While a goroutine waits for anything else, such as a
// socket, no virtual time passes; nor while it waits for a mutex whose holder sleeps, unless
// the program was built as package overlay does. If that lasts, the trial ends, with an error
// that names the functions in the way.
//
// # Death
//
// A killed node is cut off at one moment: whatever it still does reaches neither network nor
// disk nor log. Then its context ends, and its goroutines must; the next life does not wait
// for them. Which are left after the trial is its error.
//
// # Pauses
//
// A paused node's goroutines wait in a line of their own: what arrives for them waits, too, and
// time passes. Only the runtime of package overlay can do that. A goroutine stops where it
// waits, and never while it is in this package's code, which others may be waiting for.
//
// # Links
//
// A connection carries packets each way, which obey their directed link as in TCP: what is
// lost comes late, a silent cut holds packets back until it is lifted, and a reset cut breaks
// the connection. When a link changes, what is under way crosses it anew.
//
// # Disks
//
// A disk remembers what was synced, in sectors and names of files. A killed node finds all that
// it has written; one that has lost power finds that, or a torn mix of both.
package sim

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// World returns the world of virtual time. Supports tells which faults it injects.
func World() cluster.Virtual { return world{} }

type world struct{}

func (world) Name() string { return "sim" }

func (world) Supports(_ context.Context, fault cluster.Fault) error {
	switch fault {
	case cluster.CutFault, cluster.DelayFault, cluster.RateFault, cluster.LossFault, cluster.ClientFault, cluster.KillFault, cluster.ClockFault, cluster.DiskFault, cluster.VersionFault:
		return nil
	case cluster.PauseFault:
		return canPause()
	case cluster.SignalFault:
		return errors.New("simulated nodes have no processes to signal")
	}
	return fmt.Errorf("the simulation does not support the fault %q", fault)
}

func (world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := spec.Validate(); err != nil {
		return nil, fmt.Errorf("cannot build the simulated cluster: %w", err)
	}
	s, err := build(spec, seedOf(ctx))
	if err != nil {
		return nil, err
	}
	return s, nil
}
