package files

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
)

// A mappedFile is a regular file that has mappings. It keeps the file open.
//
// A process stores into a shared mapping without a system call. So once such a mapping is writable, the
// crash model sees the file through a shadow, and absorb reports the differences as writes. That must
// precede anything that makes the file durable, loses its unsynced data or copies it.
type mappedFile struct {
	node     *inode
	contents writable
	mappings int
}

// addMapping registers a mapping of an open regular file. The caller must call release.
func (n *inode) addMapping() (*mappedFile, error) {
	if n.mapped == nil {
		contents, err := n.openRegular()
		if err != nil {
			return nil, err
		}
		n.mapped = &mappedFile{node: n, contents: contents}
	}
	n.mapped.mappings++
	return n.mapped, nil
}

// allowStores must be called before a shared mapping becomes writable.
func (f *mappedFile) allowStores() error {
	b, d := f.node.backing, f.node.disk
	if b.shadow != nil {
		return nil
	}
	if d.scan == nil {
		d.scan = make([]byte, scanSize)
	}
	b.shadow = shadow{}
	if err := b.updateShadow(0, maxLength, func(_, _ int64) error { return nil }); err != nil {
		b.shadow = nil
		return err
	}
	d.shadowed = append(d.shadowed, f.node)
	return nil
}

// release accounts for the end of one mapping.
func (f *mappedFile) release() {
	f.mappings--
	if f.mappings > 0 {
		return
	}
	n, d := f.node, f.node.disk
	d.failure = cmp.Or(d.failure, n.absorb(0, maxLength))
	d.shadowed = slices.DeleteFunc(d.shadowed, func(other *inode) bool { return other == n })
	n.mapped, n.backing.shadow = nil, nil
	f.contents.Close()
}

// absorb turns what has been stored into a range of the file through mappings into writes.
func (n *inode) absorb(from, to int64) error {
	b := n.backing
	if b == nil || b.shadow == nil {
		return nil
	}
	file, faulty := n.mapped.contents.(*lossy.File)
	if faulty {
		// Storing the same bytes again after a failed sync leaves no difference, but Linux writes them.
		file.Retry(from, to)
	}
	return b.updateShadow(from, to, func(from, to int64) error {
		if faulty {
			if err := file.Changing(from, to); err != nil {
				return err
			}
		}
		b.setStored(b.stored + b.growth(from, int(to-from)))
		b.extent = max(b.extent, to)
		b.writes++
		n.touch()
		return nil
	})
}

// absorbAll calls absorb for all files. It returns the first error that absorb has had since NewDisk,
// here or in release.
func (d *Disk) absorbAll() error {
	for _, n := range d.shadowed {
		d.failure = cmp.Or(d.failure, n.absorb(0, maxLength))
	}
	return d.failure
}
