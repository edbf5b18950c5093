package files

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
)

// firstVisitorInode keeps the inode numbers of a disk apart from those of the disks that it visits.
const firstVisitorInode = 1 << 30

// Visit lets the processes of d use the data directory of another disk, at its own path. The faults of the other disk apply there.
func (d *Disk) Visit(other *Disk) {
	d.inodes = max(d.inodes, firstVisitorInode)
	d.visited = append(d.visited, other)
	dir := d.hostDir(other.data.parent.path())
	at, _ := dir.search(other.data.name)
	dir.entries = slices.Insert(dir.entries, at, entry{other.data.name, other.data}) // link would change its parent
}

// adopt prepares a file that the process has just opened.
func (t *Table) adopt(f *openFile) {
	if n := f.node; n.disk != t.disk && f.contents != nil {
		visiting := visitedFile{n.backing.open()}
		f.contents.Close()
		f.contents = visiting
	}
}

// A visitedFile is an open file of another disk. The crash model closes all files when that disk's node restarts, and a
// visitor may live longer, so it opens the file for each change.
type visitedFile struct{ backing *backing }

func (f visitedFile) change(do func(writable) error) error {
	contents, err := f.backing.node.openRegular()
	if err != nil {
		return err
	}
	defer contents.Close()
	return do(contents)
}

func (f visitedFile) Write(p []byte, at int64) (count int, err error) {
	err = f.change(func(contents writable) error {
		count, err = contents.Write(p, at)
		return err
	})
	return count, err
}

func (f visitedFile) Truncate(length int64) error {
	return f.change(func(contents writable) error { return contents.Truncate(length) })
}

func (f visitedFile) Allocate(a lossy.Allocation) error {
	return f.change(func(contents writable) error { return contents.Allocate(a) })
}

func (f visitedFile) Close() { plainFile{f.backing}.Close() }
