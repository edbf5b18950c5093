package sim

import (
	"cmp"
	"errors"
	"io"
	"io/fs"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A content is what a file holds.
type content struct {
	*lossy.Content
	memory *memory
}

func (d *disk) newContent(m *memory) *content {
	return &content{lossy.NewContent(m, m.size, &d.meter), m}
}

// copied returns the same files with contents of their own.
func (d *disk) copied(files map[string]*content) map[string]*content {
	copies := map[string]*content{}
	for name, file := range files {
		copies[name] = d.newContent(file.memory.clone())
	}
	return copies
}

// A file is one that is open. It implements cluster.File.
type file struct {
	*mounted
	name    string
	content *content
	offset  int64
	appends bool
}

func (f *file) Read(p []byte) (int, error) {
	if err := f.hold(); err != nil {
		return 0, err
	}
	defer f.disk.mu.Unlock()
	if err := f.disk.refuse("read", f.name, cluster.ReadErrors); err != nil {
		return 0, err
	}
	n, err := f.content.memory.ReadAt(p, f.offset)
	f.offset += int64(n)
	return n, err
}

// Write writes what fits if the disk is full.
func (f *file) Write(p []byte) (int, error) {
	if err := f.hold(); err != nil {
		return 0, err
	}
	defer f.disk.mu.Unlock()
	if err := f.disk.refuse("write", f.name, cluster.WriteErrors); err != nil {
		return 0, err
	}
	if f.appends {
		f.offset = f.content.Len()
	}
	var full error
	if fits := f.disk.fault.Fit(f.content.Content, f.offset, len(p)); fits < len(p) {
		if p, full = p[:fits], f.disk.refuse("write", f.name, cluster.Full); fits == 0 {
			return 0, full
		}
	}
	n, err := f.content.WriteAt(p, f.offset)
	if f.disk.trace.Traces() {
		f.disk.trace.Record("%s: %d bytes written at offset %d", f.name, n, f.offset)
	}
	f.offset += int64(n)
	return n, errors.Join(full, err)
}

func (f *file) Seek(offset int64, whence int) (int64, error) {
	if err := f.hold(); err != nil {
		return 0, err
	}
	defer f.disk.mu.Unlock()
	switch whence {
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		offset += f.content.Len()
	}
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	f.offset = offset
	return offset, nil
}

func (f *file) Truncate(size int64) error {
	if err := f.hold(); err != nil {
		return err
	}
	defer f.disk.mu.Unlock()
	if err := f.disk.refuse("truncate", f.name, cluster.WriteErrors); err != nil {
		return err
	}
	f.disk.trace.Record("%s: length set to %d", f.name, size)
	return f.disk.fault.Truncate(f.content.Content, size)
}

// Sync makes the data durable that were written before it began, and not the file's name.
func (f *file) Sync() (err error) {
	f.disk.trace.Record("%s: sync begins", f.name)
	defer func() { f.disk.trace.EndSync(f.name, err) }()
	var flush *lossy.Flush
	var names int64
	if f.hold() == nil { // otherwise it fails below
		flush, names = f.content.BeginFlush(0, lossy.End), f.disk.meter.NameChanges()
		f.disk.mu.Unlock()
	}
	f.disk.crawl()
	if err := f.hold(); err != nil {
		return err
	}
	defer f.disk.mu.Unlock()
	if err := f.disk.refuse("sync", f.name, cluster.SyncErrors, cluster.WriteErrors); err != nil {
		return cmp.Or(f.disk.fault.Fail(flush), err)
	}
	flush.Finish()
	f.disk.committedNames = max(f.disk.committedNames, names)
	f.disk.meter.Add(worlds.DiskActivity{Syncs: 1})
	return nil
}

func (f *file) Close() error { return nil }
