package lossy

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Disk is a directory, which processes see through Serve. Whoever looks at the directory
// itself sees what they see; to change it there is allowed while nothing is served, and is
// as if it had been synced.
//
// Names are kept as journalling file systems of Linux do, such as ext4 and XFS: in order, and
// whatever is synced makes all changes of names durable that came before. Databases rely on
// it: ZooKeeper and bbolt, etcd's store, never sync the directory of a new file. Modes,
// owners and times are durable at once.
type Disk struct {
	dir   string
	meter Meter

	mu      sync.Mutex
	mount   *mount           // the file system that is served, or was last; or nil
	ended   <-chan struct{}  // closed when nobody uses that any more
	random  *rand.Rand       // decides what a torn power loss keeps
	harm    cluster.Harm     // that lasts
	files   map[uint64]*file // those that are open or not synced, by inode
	changes changes          // of names, that are not synced
	saved   changes          // which make each name anew that there was when the disk was saved, in this order
}

// A change of names can be taken back, if all later ones have been.
type change struct {
	undo func() error
	kept *os.File // the content that this needs; or nil
}

type changes []change

// forget gives up what it takes to take them back.
func (all changes) forget() {
	for _, c := range all {
		c.kept.Close() // which does nothing if there is none
	}
}

// New returns the disk that a directory is from now on.
func New(dir string) *Disk {
	ended := make(chan struct{})
	close(ended)
	return &Disk{dir: dir, ended: ended, files: map[uint64]*file{}, random: rand.New(rand.NewPCG(rand.Uint64(), 0))}
}

// Seed seeds the choice of what torn power losses keep.
func (d *Disk) Seed(seed uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.random = rand.New(rand.NewPCG(seed, 0))
}

// Activity returns what has happened to the disk since New. Writes to mapped memory are counted
// when the kernel writes them back.
func (d *Disk) Activity() cluster.DiskActivity { return d.meter.Activity() }

// restTimeout bounds the wait for the kernel to be done with the dead.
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

// Close leaves the directory as processes have seen it. None may use it any more.
func (d *Disk) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
	d.saved.forget()
}

// forget takes what processes see for what the disk has.
func (d *Disk) forget() {
	d.commit()
	for _, f := range d.files {
		f.store.Close()
	}
	clear(d.files)
}

// commit makes all changes of names durable.
func (d *Disk) commit() {
	if len(d.changes) == 0 {
		return
	}
	d.changes.forget()
	d.changes = nil
	for _, f := range d.files {
		d.leave(f)
	}
}

// Harm does that to the disk. If the harm is of a node that is down, its processes must have
// ended, or be about to.
func (d *Disk) Harm(harm cluster.Harm) error {
	if harm.AtRest() {
		if err := d.rest(); err != nil {
			return err
		}
	}
	if harm == cluster.Synced {
		d.sync()
		return nil
	}
	if err := d.suffer(harm); err != nil || harm != cluster.ReadErrors {
		return err
	}
	d.mu.Lock()
	m := d.mount
	d.mu.Unlock()
	if m != nil { // or the kernel would go on to answer
		m.dropPageCache()
	}
	return nil
}

// sync makes durable what has arrived: all but what was written to mapped memory lately.
func (d *Disk) sync() {
	d.mu.Lock()
	files := slices.Collect(maps.Values(d.files))
	for _, f := range files {
		f.handles++ // so that it stays
	}
	d.mu.Unlock()
	for _, f := range files {
		f.mu.Lock()
		f.content.Sync()
		f.mu.Unlock()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range files {
		f.handles--
		d.leave(f)
	}
	d.commit()
}

func (d *Disk) suffer(harm cluster.Harm) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch kind, _ := harm.Files(); kind {
	case cluster.Unsynced:
		return d.lose(func() bool { return false }, 0)
	case cluster.Torn:
		return d.lose(func() bool { return d.random.IntN(2) == 0 }, d.random.IntN(len(d.changes)+1))
	case cluster.Flipped, cluster.Truncated:
		return d.spoil(harm)
	case cluster.Saved:
		return d.save()
	case cluster.RolledBack:
		return d.rollBack()
	}
	d.harm = harm
	return nil
}

// crawl returns when a sync may begin.
func (d *Disk) crawl() {
	d.mu.Lock()
	delay := d.harm.SyncDelay()
	d.mu.Unlock()
	if delay > 0 {
		d.meter.Add(cluster.DiskActivity{Delayed: 1})
		time.Sleep(delay)
	}
}

// lose takes away what was not synced, but for the sectors that are kept, and the first so
// many changes of names.
func (d *Disk) lose(keep func() bool, names int) error {
	var errs []error
	keptNames := d.meter.NameChanges() - int64(len(d.changes)-names)
	for _, inode := range slices.Sorted(maps.Keys(d.files)) {
		errs = append(errs, d.files[inode].content.Lose(keep, keptNames))
	}
	for _, c := range slices.Backward(d.changes[names:]) {
		errs = append(errs, c.undo())
	}
	d.forget()
	return errors.Join(errs...)
}

// refuse returns what a call is told while the disk suffers from one of these harms.
func (d *Disk) refuse(by ...cluster.Harm) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.harm == cluster.Unharmed || !slices.Contains(by, d.harm) {
		return 0
	}
	d.meter.Add(cluster.DiskActivity{Failed: 1})
	if d.harm == cluster.Full {
		return syscall.ENOSPC
	}
	return syscall.EIO
}

// create makes a name by a call, which the loss of power takes back.
func (d *Disk) create(path string, call func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	err := call()
	if err == nil {
		d.meter.ChangedName()
		d.changes = append(d.changes, change{undo: func() error { return os.RemoveAll(path) }})
	}
	return err
}

// remove removes a name by a call.
func (d *Disk) remove(path string, call func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	removed, err := keep(path, os.Open)
	if err == nil {
		err = call()
	}
	if err != nil {
		removed.kept.Close()
		return err
	}
	d.meter.ChangedName()
	d.changes = append(d.changes, removed)
	return nil
}

// rename has a file take another name, and the place of who had that.
func (d *Disk) rename(from, to string, flags uint) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	replaced, err := keep(to, os.Open)
	if errors.Is(err, fs.ErrNotExist) {
		replaced, err = change{undo: func() error { return nil }}, nil
	}
	if err == nil {
		err = unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, flags)
	}
	if err != nil {
		replaced.kept.Close()
		return err
	}
	d.meter.ChangedName()
	d.changes = append(d.changes, change{kept: replaced.kept, undo: func() error {
		if err := os.Rename(to, from); err != nil {
			return err
		}
		return replaced.undo()
	}})
	return nil
}

// keep returns how to take back that a name is removed, with what open returns of a file.
// Sockets and the like stay away.
func keep(path string, open func(path string) (*os.File, error)) (change, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return change{}, err
	}
	owner := func() error {
		stat := info.Sys().(*syscall.Stat_t)
		return os.Lchown(path, int(stat.Uid), int(stat.Gid))
	}
	switch info.Mode().Type() {
	case fs.ModeDir:
		return change{undo: func() error { return errors.Join(os.Mkdir(path, 0o700), os.Chmod(path, info.Mode()), owner()) }}, nil
	case fs.ModeSymlink:
		target, err := os.Readlink(path)
		return change{undo: func() error { return errors.Join(os.Symlink(target, path), owner()) }}, err
	case 0:
		kept, err := open(path)
		return change{kept: kept, undo: func() error {
			return errors.Join(restore(path, kept, info), owner())
		}}, err
	}
	return change{undo: func() error { return nil }}, nil
}

// restore makes a removed file anew.
func restore(path string, kept *os.File, info fs.FileInfo) error {
	if link(descriptorPath(int(kept.Fd())), path) == nil { // it has another name, and remains one file with that
		return nil
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("restore a removed file: %w", err)
	}
	return errors.Join(copyInto(file, kept), file.Chmod(info.Mode()), file.Close(), os.Chtimes(path, info.ModTime(), info.ModTime()))
}
