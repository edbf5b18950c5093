package lossy

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Sync is a running call of fsync or the like. It guarantees only what had changed when it began. The
// caller lets the duration of the sync pass and then calls Finish.
type Sync struct {
	disk    *Disk
	flushes []fileFlush
	commits bool  // it commits the journal
	epoch   int64 // of the journal
	names   int64 // the number of changes of names that preceded it
	// syncsDir says which directories it syncs. It is nil if there are none.
	syncsDir func(id uint64) bool
}

// A fileFlush holds a handle of its file.
type fileFlush struct {
	file  *File
	flush *Flush
}

func (d *Disk) beginSync() *Sync {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.journal.epoch++
	return &Sync{disk: d, epoch: d.journal.epoch, names: d.meter.NameChanges()}
}

// add starts to flush a range of a file, and takes over a handle of it. It reports whether the flush
// allocates blocks.
func (s *Sync) add(f *File, from, to int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	flush := f.content.BeginFlush(from, to)
	s.flushes = append(s.flushes, fileFlush{f, flush})
	return flush.allocates()
}

// addCommit makes the sync commit the journal, which also holds the truncations of other files.
func (s *Sync) addCommit() {
	d := s.disk
	s.commits = true
	var resized []*File
	d.mu.Lock()
	for id, changes := range d.journal.inodes {
		if f := d.files[id]; f != nil && changes[extents] != 0 {
			f.handles++
			resized = append(resized, f)
		}
	}
	d.mu.Unlock()
	for _, f := range resized {
		s.add(f, 0, 0)
	}
}

// BeginSync starts a sync of the pages that a range touches. For fsync and fdatasync the range is from 0
// to End. msync and synchronous writes sync only their own range (msync(2), and RWF_DSYNC in readv(2)).
// dataOnly selects the rule of fdatasync.
func (f *File) BeginSync(from, to int64, dataOnly bool) *Sync {
	d, kind := f.disk, attributes
	if dataOnly {
		kind = extents
	}
	s := d.beginSync()
	d.mu.Lock()
	f.handles++
	changed := d.journal.inodes[f.id][kind] != 0
	d.mu.Unlock()
	if s.add(f, from, to) || changed {
		s.addCommit()
	}
	return s
}

// FailSync makes one sync of a range fail, as if the disk had errors for only that call. The contents
// of the file may change; see eviction.
func (f *File) FailSync(from, to int64) error {
	d := f.disk
	d.mu.Lock()
	fault := NewFault(cluster.SyncErrors, d.random)
	d.mu.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := fault.Fail(f.content.BeginFlush(from, to)); err != nil {
		return err
	}
	return fault.End(f.content)
}

// BeginSyncDir starts an fsync of the directory with the given ID.
func (d *Disk) BeginSyncDir(id uint64) *Sync {
	s := d.beginSync()
	s.syncsDir = func(dir uint64) bool { return dir == id }
	s.addCommit()
	return s
}

// BeginSyncAll starts a call of syncfs.
func (d *Disk) BeginSyncAll() *Sync {
	s := d.beginSync()
	s.commits, s.syncsDir = true, func(uint64) bool { return true }
	for _, f := range d.holdFiles() {
		s.add(f, 0, End)
	}
	return s
}

// Finish ends the sync. If a fault makes it fail, the contents of its files may change; see eviction.
func (s *Sync) Finish() error {
	d := s.disk
	fault, err := d.activeFault(), d.checkSync()
	if err == nil {
		s.complete()
		d.meter.Add(worlds.DiskActivity{Syncs: 1})
		return nil
	}
	s.endFlushes(func(flush *Flush) {
		if failure := fault.Fail(flush); failure != nil {
			err = failure
		}
	})
	return err
}

func (s *Sync) complete() {
	s.endFlushes((*Flush).Finish)
	if !s.commits {
		return
	}
	d := s.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if s.syncsDir != nil {
		d.journal.settle(func(c numberedChange) bool {
			return c.number <= s.names && slices.ContainsFunc(c.Names, func(n Name) bool { return s.syncsDir(n.Dir) })
		})
	}
	d.journal.commit(s.epoch, s.names)
}

func (s *Sync) endFlushes(end func(*Flush)) {
	for _, f := range s.flushes {
		f.file.mu.Lock()
		end(f.flush)
		f.file.mu.Unlock()
		f.file.Close()
	}
}
