// Package worlds has what Rashomon's own worlds can do beyond the interfaces of package cluster, and the limits that they
// share. Use a type assertion to find an ability of a world, and cluster.As to find one of a cluster.
package worlds

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Faults are all that a world is asked about, in the order of reports.
var Faults = []cluster.Fault{cluster.CutFault, cluster.DelayFault, cluster.RateFault, cluster.LossFault, cluster.ClientFault, cluster.KillFault, cluster.StopFault, cluster.PauseFault, cluster.SignalFault, cluster.ClockFault, cluster.DiskFault, cluster.VersionFault, cluster.AddressFault}

// Contained reports whether the nodes of the world of that name are run from images.
func Contained(world string) bool { return world == "docker" || world == "kubernetes" }

// A Standing is a World of one cluster that exists before the trial and after it, and
// that may serve others. Its Build starts nothing, and Start finds the nodes running at
// first. Targets' Programs are not asked.
type Standing interface {
	cluster.World
	// Size is how many nodes it has.
	Size() int
	// KeyPrefix begins every key that a trial may write.
	KeyPrefix() string
}

// A Virtual is a World whose time passes only while everybody waits: then it jumps to when
// somebody wants to go on.
type Virtual interface {
	cluster.World
	// Live calls f in the world's time, with a context that ends soon after ctx, and returns
	// when all that f began has ended. Its error names what has not, or what keeps time from
	// passing. Build must be called there. Channels, contexts and timers that were made
	// outside are not to be used in f, nor the other way round. Time stands still while
	// aside, which f is given, calls a function outside. What is random there follows from
	// the seed, in a program that was built for that. Then f must use files of the run
	// directory by the name that it is given, which is as long in every process.
	Live(ctx context.Context, seed uint64, dir string, f func(ctx context.Context, dir string, aside func(func()))) error
}

// A Deterministic is a Virtual in which the seed may determine a trial's whole history.
type Deterministic interface {
	Virtual
	// Repeats reports whether it does in this process.
	Repeats() bool
}

// A Bypass is a connection of one node to another that crosses no link.
type Bypass struct {
	Link    cluster.Link // that it should have crossed
	Address string       // where it leads to
}

func (b *Bypass) Error() string {
	return fmt.Sprintf("%s connected to %s directly at %s, bypassing network faults; nodes must advertise only the addresses in Place.Peers or Port.Public, or use --world netns", b.Link.From, b.Link.To, b.Address)
}

// An Accompanied is a Cluster that may have companions.
type Accompanied interface {
	cluster.Cluster
	// AwaitCompanions returns nil once each has started, and is healthy if it has a Check. It
	// also waits for services that are being restarted. It must not be called before the nodes have been started.
	AwaitCompanions(context.Context) error
}
