package files

import (
	"cmp"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
)

// sync syncs a directory, or a range of a file; see lossy.File.BeginSync. The file may be closed or
// unmapped, and the process killed, while it sleeps.
func (n *inode) sync(from, to int64, dataOnly bool) (err error) {
	if n.disk.config.Trace.Traces() {
		n.trace("sync begins")
		defer func() { n.traceSyncEnd(err) }()
	}
	switch {
	case n.device != noDevice && n.editor == nil:
		return unix.EINVAL
	case !n.faulty():
		return nil
	case n.backing == nil:
		return n.disk.await(n.disk.faults.BeginSyncDir(n.number))
	}
	if err := n.absorb(from/blockSize*blockSize, (to+blockSize-1)/blockSize*blockSize); err != nil {
		return err
	}
	file, err := n.openFaulty()
	if err != nil {
		return err
	}
	running := file.BeginSync(from, to, dataOnly)
	file.Close()
	return n.disk.await(running)
}

// syncData is sync with the rule of fdatasync.
func (n *inode) syncData(from, to int64) error { return n.sync(from, to, true) }

// failSync drops the dirty pages in a range of a file; see lossy.File.FailSync.
func (n *inode) failSync(from, to int64) error {
	if !n.faulty() || n.backing == nil {
		return nil
	}
	if err := n.absorb(0, lossy.End); err != nil {
		return err
	}
	file, err := n.openFaulty()
	if err != nil {
		return err
	}
	defer file.Close()
	return file.FailSync(from, to)
}

// traceSyncEnd records the result of a sync.
func (n *inode) traceSyncEnd(err error) {
	if n.faulty() {
		n.disk.config.Trace.EndSync(n.disk.relative(n.path()), err)
	}
}

func (d *Disk) syncAll() error {
	if err := d.absorbAll(); err != nil {
		return err
	}
	return d.await(d.faults.BeginSyncAll())
}

// await sleeps for the duration of a sync, and finishes it.
func (d *Disk) await(running *lossy.Sync) error {
	time.Sleep(d.config.SyncTime() + d.faults.SyncDelay())
	var err error
	if d.faults.FailsSyncs() { // an eviction must spare the pages that were stored into meanwhile
		err = d.absorbAll()
	}
	return cmp.Or(err, running.Finish())
}
