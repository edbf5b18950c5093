package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A failStop is a disk whose first failure ends its node: nobody knows what a file holds then,
// until it is read again.
type failStop struct {
	cluster.Disk
	end context.CancelCauseFunc
}

func (d failStop) check(err error) error {
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, io.EOF) {
		d.end(fmt.Errorf("disk failure: %w", err))
	}
	return err
}

func (d failStop) Open(name string, flags int) (cluster.File, error) {
	file, err := d.Disk.Open(name, flags)
	return &failStopFile{file, d}, d.check(err)
}

func (d failStop) Rename(from, to string) error { return d.check(d.Disk.Rename(from, to)) }
func (d failStop) Remove(name string) error     { return d.check(d.Disk.Remove(name)) }
func (d failStop) Sync() error                  { return d.check(d.Disk.Sync()) }

type failStopFile struct {
	cluster.File
	disk failStop
}

func (f *failStopFile) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	return n, f.disk.check(err)
}

func (f *failStopFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.disk.check(err)
}

func (f *failStopFile) Truncate(size int64) error { return f.disk.check(f.File.Truncate(size)) }
func (f *failStopFile) Sync() error               { return f.disk.check(f.File.Sync()) }
