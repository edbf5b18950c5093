package lossy

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Disk applies the crash model and the disk faults to a Tree. A file system reports each operation
// to it, and it rejects the operation or records how to undo it. It is safe for concurrent use.
//
// Names behave as in ext4; see journal. Modes, owners and times are durable at once.
type Disk struct {
	tree  Tree
	meter Meter

	// harming is held throughout Harm, which uses files while mu is unlocked. It keeps CloseFiles and
	// Close from closing those files or canceling their flushes. It is taken before all other locks.
	harming sync.Mutex

	mu      sync.Mutex
	random  *rand.Rand       // decides what faults destroy
	fault   *Fault           // the lasting fault that is active
	files   map[uint64]*File // the files that are open or not synced, by ID
	opened  uint64           // how many Files have been created
	journal journal
	// layouts has the layouts of the other files, unless they are dense.
	layouts map[uint64]closedLayout
}

// A closedLayout is the layout of a file that is not open. It is void if the length has changed.
type closedLayout struct {
	layout
	length int64
}

// A Tree stores the names and contents that processes see. Its methods skip evidence files (see
// worlds.IsEvidence). They are called with the Disk locked, so they must not call it.
type Tree interface {
	// OpenAll opens the regular files whose paths match, in lexical order. Paths start with a slash.
	// The caller closes the files, even if there is an error.
	OpenAll(match func(path string) bool) ([]Backing, error)
	// Name returns the path of an open file within the tree.
	Name(Backing) string
	// Save copies all files and discards the previous copy.
	Save() error
	// RollBack replaces all files with the copy. Without a copy, it removes them.
	RollBack() error
	// Wipe removes all files, and returns their total length. It keeps the copy.
	Wipe() (int64, error)
}

// A Backing is an open regular file of a Tree.
type Backing interface {
	Store
	io.Closer
	// Status returns the length of the file and whether it still has a name.
	Status() (length int64, linked bool, err error)
}

// NewDisk returns a Disk on which the present contents of tree are durable.
func NewDisk(tree Tree) *Disk {
	d := &Disk{
		tree: tree, files: map[uint64]*File{}, layouts: map[uint64]closedLayout{}, fault: new(Fault),
		random: rand.New(rand.NewPCG(rand.Uint64(), 0)),
	}
	d.journal = journal{inodes: map[uint64]inodeChanges{}, restorable: map[uint64]int{}, released: d.leaveID}
	return d
}

// Seed seeds every choice that a fault makes.
func (d *Disk) Seed(seed uint64) { d.SetSource(rand.NewPCG(seed, 0)) }

// SetSource is like Seed.
func (d *Disk) SetSource(source rand.Source) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.random = rand.New(source)
}

// Activity returns what has happened to the disk.
func (d *Disk) Activity() worlds.DiskActivity { return d.meter.Activity() }

// Close closes all files and leaves the tree as processes last saw it.
func (d *Disk) Close() {
	d.harming.Lock()
	defer d.harming.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forget()
}

// Harm injects a fault. If the fault is AtRest, no file may be open.
func (d *Disk) Harm(harm cluster.Harm) error {
	d.harming.Lock()
	defer d.harming.Unlock()
	if harm == cluster.Synced {
		d.BeginSyncAll().complete()
		return nil
	} else if !harm.AtRest() && harm != cluster.Saved {
		return d.replaceFault(harm)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch kind, _ := harm.Files(); kind {
	case cluster.Unsynced:
		return d.lose(false, d.journal.committed)
	case cluster.Torn:
		return d.lose(true, d.journal.randomPrefix(d.random, d.journal.committed))
	case cluster.POSIX:
		names := int64(0)
		if d.random.IntN(2) == 0 {
			names = d.journal.randomPrefix(d.random, 0)
		}
		return d.lose(d.random.IntN(2) == 0, names)
	case cluster.Flipped, cluster.Truncated:
		d.forget()
		return d.spoil(harm)
	case cluster.Saved: // no sync can finish meanwhile, so a power loss could leave this state
		return d.tree.Save()
	case cluster.RolledBack:
		d.forget()
		clear(d.layouts)
		return d.tree.RollBack()
	case cluster.Wiped:
		d.forget()
		clear(d.layouts)
		removed, err := d.tree.Wipe()
		d.meter.Add(worlds.DiskActivity{BytesDropped: removed})
		return err
	}
	return nil
}

// replaceFault ends the lasting fault that is active, and starts another.
func (d *Disk) replaceFault(harm cluster.Harm) error {
	d.mu.Lock()
	ended := d.fault
	d.fault = NewFault(harm, d.random)
	d.mu.Unlock()
	var errs []error
	for _, f := range d.holdFiles() {
		f.mu.Lock()
		errs = append(errs, ended.End(f.content))
		f.mu.Unlock()
		f.Close()
	}
	return errors.Join(errs...)
}

func (d *Disk) activeFault() *Fault {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fault
}

// FreeBlocks returns the free space in blocks of 4,096 bytes, if a fault limits it.
func (d *Disk) FreeBlocks() (blocks int64, limited bool) { return d.activeFault().freeBlocks() }

// Writable reports whether no active fault can make a write fail or be short. It counts no failure.
func (d *Disk) Writable() bool {
	harm := d.activeFault().harm
	return harm != cluster.Full && harm != cluster.WriteErrors
}

// FailsSyncs reports whether an active fault makes syncs fail. It counts no failure.
func (d *Disk) FailsSyncs() bool {
	harm := d.activeFault().harm
	return harm == cluster.SyncErrors || harm == cluster.WriteErrors
}

// CheckRead returns the error with which a read of file data fails, or nil.
func (d *Disk) CheckRead() error { return d.refuse(cluster.ReadErrors) }

// CheckWrite returns the error with which a change of a file fails, or nil.
func (d *Disk) CheckWrite() error { return d.refuse(cluster.WriteErrors) }

// ChangeAttributes is called before a file's mode, owner or times change. It returns the error with
// which that fails, or nil.
func (d *Disk) ChangeAttributes(id uint64) error {
	err := d.CheckWrite()
	if err == nil {
		d.changedInode(id, attributes)
	}
	return err
}

func (d *Disk) changedInode(id uint64, kind metadata) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.journal.changedInode(id, kind)
}

// noSpace counts a failure and returns its error.
func (d *Disk) noSpace() error {
	d.meter.Add(worlds.DiskActivity{Failed: 1})
	return syscall.ENOSPC
}

// checkSync returns the error with which a sync fails, or nil.
func (d *Disk) checkSync() error { return d.refuse(cluster.SyncErrors, cluster.WriteErrors) }

// refuse returns EIO, and counts a failure, if one of the faults is active.
func (d *Disk) refuse(by ...cluster.Harm) error {
	if !slices.Contains(by, d.activeFault().harm) {
		return nil
	}
	d.meter.Add(worlds.DiskActivity{Failed: 1})
	return syscall.EIO
}

// AddName calls add, which creates a name, unless a fault prevents it. add must not call the Disk.
func (d *Disk) AddName(isDir bool, add func() (Change, error)) error {
	if err := d.CheckWrite(); err != nil {
		return err
	}
	if !d.activeFault().FitsName(isDir) {
		return d.noSpace()
	}
	return d.record(add)
}

// ChangeName is like AddName for a removal or a renaming, which also work on a full disk.
func (d *Disk) ChangeName(change func() (Change, error)) error {
	if err := d.CheckWrite(); err != nil {
		return err
	}
	return d.record(change)
}

func (d *Disk) record(do func() (Change, error)) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	change, err := do()
	if err != nil {
		return err
	}
	d.meter.ChangedName()
	change.caller = d.meter.CurrentCaller()
	d.journal.add(change, d.meter.NameChanges())
	if change.Creates {
		delete(d.layouts, change.File) // the host has reused the ID
	}
	if change.Freed > 0 {
		d.fault.release(d.blocksOfRemoved(change))
	}
	return nil
}

// blocksOfRemoved returns how many blocks the removal of a file's last name frees at once.
func (d *Disk) blocksOfRemoved(change Change) int64 {
	if f := d.files[change.Removed]; f != nil && f.handles > 0 {
		return 0
	} else if f != nil {
		return f.content.layout.allocated.count()
	} else if closed, known := d.layouts[change.Removed]; known {
		return closed.allocated.count()
	}
	return blocksIn(change.Freed)
}

// SyncDelay returns how long the caller must wait before its next sync because of a fault.
func (d *Disk) SyncDelay() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	delay := d.fault.harm.SyncDelay()
	if delay > 0 {
		d.meter.Add(worlds.DiskActivity{Delayed: 1})
	}
	return delay
}

// holdFiles adds a handle to each file that is open or not synced. The caller closes them.
func (d *Disk) holdFiles() []*File {
	d.mu.Lock()
	defer d.mu.Unlock()
	files := d.sortedFiles()
	for _, f := range files {
		f.handles++
	}
	return files
}

// sortedFiles returns the files in the order in which they were opened. IDs may differ between runs.
func (d *Disk) sortedFiles() []*File {
	return slices.SortedFunc(maps.Values(d.files), func(a, b *File) int { return cmp.Compare(a.order, b.order) })
}

// forget makes what processes see durable and closes all files. d.mu is held, as for the methods below.
func (d *Disk) forget() {
	d.journal.reset(d.meter.NameChanges())
	for _, f := range d.files {
		d.close(f)
	}
}

// lose discards what was not synced. It keeps the changes of names up to the given number, and random
// sectors if torn is set.
func (d *Disk) lose(torn bool, names int64) error {
	var errs []error
	var lost []string
	names = d.lastSpared(names)
	for _, f := range d.sortedFiles() {
		errs = append(errs, f.content.Lose(func() bool { return torn && d.random.IntN(2) == 0 }, names))
		lost = append(lost, f.content.Losses(d.tree.Name(f.backing))...)
	}
	undone, committed, err := d.journal.undoAfter(names)
	d.meter.SetLost(append(lost, undone...))
	d.meter.Add(worlds.DiskActivity{CommittedNamesLost: committed})
	d.forget()
	return errors.Join(append(errs, err)...)
}

// spoil corrupts one of the files that the fault selects.
func (d *Disk) spoil(harm cluster.Harm) error {
	_, part := harm.Files()
	backings, err := d.tree.OpenAll(func(path string) bool { return strings.Contains(path, part) })
	defer func() {
		for _, b := range backings {
			b.Close()
		}
	}()
	if err != nil {
		return err
	}
	contents := make([]*Content, len(backings))
	for i, b := range backings {
		length, _, err := b.Status()
		if err != nil {
			return err
		}
		contents[i] = NewContent(b, length, &d.meter)
	}
	return spoil(contents, harm, d.random)
}
