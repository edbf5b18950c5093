package fusedisk

import (
	"errors"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Disk is a directory that processes see through Serve. The directory itself holds what they see.
// It may be changed directly while nothing is served; such changes count as synced.
type Disk struct {
	tree   tree
	faults *lossy.Disk

	mu    sync.Mutex
	mount *mount          // the file system that is served, or was served last; or nil
	ended <-chan struct{} // closed when no process uses that any more
}

// New returns a Disk for the directory.
func New(dir string) *Disk {
	ended := make(chan struct{})
	close(ended)
	d := &Disk{tree: tree{dir: dir}, ended: ended}
	d.faults = lossy.NewDisk(&d.tree)
	return d
}

// Seed seeds the choice of what faults destroy.
func (d *Disk) Seed(seed uint64) { d.faults.Seed(seed) }

// Activity returns what has happened to the disk since New. Writes to mapped memory are counted
// when the kernel writes them back.
func (d *Disk) Activity() worlds.DiskActivity { return d.faults.Activity() }

// Lost describes what the last power loss has discarded.
func (d *Disk) Lost() []string { return d.faults.Lost() }

// restTimeout bounds the wait for the kernel to clean up after killed processes.
const restTimeout = 30 * time.Second

// rest waits until no process uses the disk, and all that was written has arrived.
func (d *Disk) rest() error {
	d.mu.Lock()
	ended := d.ended
	d.mu.Unlock()
	select {
	case <-ended:
		return nil
	case <-time.After(restTimeout):
		return errors.New("a process is still using the disk; it may have left the node's process group")
	}
}

// Close leaves the directory as processes last saw it. None may use it any more.
func (d *Disk) Close() {
	d.faults.Close()
	discard(d.tree.saved)
}

// Harm injects a fault. If it is AtRest, the node's processes must have ended or be about to.
// cluster.Synced does not cover recent writes to mapped memory.
func (d *Disk) Harm(harm cluster.Harm) error {
	if harm.AtRest() {
		if err := d.rest(); err != nil {
			return err
		}
	}
	mayEvict := d.faults.FailsSyncs() && !harm.AtRest()
	if err := d.faults.Harm(harm); err != nil || harm != cluster.ReadErrors && !mayEvict {
		return err
	}
	d.mu.Lock()
	m := d.mount
	d.mu.Unlock()
	if m != nil { // otherwise the kernel would keep answering reads
		m.dropPageCache()
	}
	return nil
}
