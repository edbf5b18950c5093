package lossy

import (
	"errors"
	"sync"

	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// A File is a regular file that is open or not synced. Reads go to its Backing, after
// [Disk.CheckRead]. The errors of faults are of type syscall.Errno.
type File struct {
	disk    *Disk
	id      uint64
	order   uint64
	backing Backing
	handles int // guarded by disk.mu

	mu      sync.Mutex // guards content; it is taken before disk.mu
	content *Content
}

// Open returns the file with the given ID, such as an inode number. It calls open, which must not call
// the Disk, unless the file is already open or not synced. Each Open needs one [File.Close].
func (d *Disk) Open(id uint64, open func() (Backing, error)) (*File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if known := d.files[id]; known != nil {
		known.handles++
		return known, nil
	}
	backing, err := open()
	if err != nil {
		return nil, err
	}
	length, _, err := backing.Status()
	if err != nil {
		return nil, errors.Join(err, backing.Close())
	}
	d.opened++
	f := &File{disk: d, id: id, order: d.opened, backing: backing, handles: 1, content: NewContent(backing, length, &d.meter)}
	if closed, known := d.layouts[id]; known && closed.length == length {
		f.content.layout = closed.layout
	}
	delete(d.layouts, id)
	d.files[id] = f
	return f, nil
}

// CloseFiles closes the files that killed processes have left open, and cancels their syncs. Unsynced
// changes stay unsynced. It waits for a running call of Harm.
func (d *Disk) CloseFiles() {
	d.harming.Lock()
	defer d.harming.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range d.files {
		f.handles, f.content.flushes = 0, nil
		d.leave(f)
	}
}

// leave closes the backing of a file that is not open and has nothing to lose. d.mu is held.
func (d *Disk) leave(f *File) {
	if f.handles == 0 && (f.content.Synced() || d.journal.restorable[f.id] == 0 && !f.linked()) {
		d.close(f)
	}
}

// leaveID is called when no power loss can restore a name of a file any more. d.mu is held.
func (d *Disk) leaveID(id uint64, wasLast bool) {
	if f := d.files[id]; f != nil {
		d.leave(f)
	} else if wasLast {
		delete(d.layouts, id)
	}
}

// close stops tracking a file. d.mu is held.
func (d *Disk) close(f *File) {
	if c := f.content; !c.layout.isDense(c.length) && f.linked() {
		d.layouts[f.id] = closedLayout{c.layout, c.length}
	}
	f.handles = 0
	f.backing.Close()
	delete(d.files, f.id)
}

func (f *File) linked() bool {
	_, linked, err := f.backing.Status()
	return linked || err != nil
}

// Backing returns the storage of the file, for reading.
func (f *File) Backing() Backing { return f.backing }

// Close undoes one Open.
func (f *File) Close() {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.handles > 0 { // otherwise CloseFiles came first
		f.handles--
		f.disk.leave(f)
	}
}

// Write implements pwrite. On a full disk it writes as much as fits, and fails only if nothing does.
func (f *File) Write(p []byte, at int64) (int, error) {
	if err := f.disk.CheckWrite(); err != nil {
		return 0, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c := f.content
	if fits := f.disk.activeFault().Fit(c, at, len(p)); fits < len(p) {
		if err := f.disk.noSpace(); fits == 0 {
			return 0, err
		}
		p = p[:fits]
	}
	// ext4 logs a new length at once if the block exists, and otherwise when it writes the block back.
	kind := attributes
	if at+int64(len(p)) > c.length && c.layout.written.has(max(at, c.length)/block) {
		kind = extents
	}
	defer f.disk.changedInode(f.id, kind)
	return c.WriteAt(p, at)
}

// Truncate sets the length of the file.
func (f *File) Truncate(length int64) error {
	if err := f.disk.CheckWrite(); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.disk.changedInode(f.id, extents)
	return f.disk.activeFault().Truncate(f.content, length)
}

// Changing records a write within the file that the caller is about to apply to the Backing itself. It
// is for stores into mapped memory, which no fault can reject.
func (f *File) Changing(from, to int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.disk.meter.Wrote(int(to - from))
	f.disk.changedInode(f.id, attributes)
	f.content.remember(from, to, marks.MappedMemory)
	return f.content.touch(from, to, false)
}

// Retry makes the next sync write the sectors in a range that a failed sync has dropped.
func (f *File) Retry(from, to int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.content.retry(from, to)
}
