package files

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A dataTree implements lossy.Tree for the data directory.
type dataTree struct{ *Disk }

func (d dataTree) OpenAll(match func(path string) bool) ([]lossy.Backing, error) {
	var opened []lossy.Backing
	for name, n := range d.data.leaves() {
		if n.backing != nil && !n.evidence && match("/"+name) {
			opened = append(opened, n.backing.open())
		}
	}
	return opened, nil
}

func (d dataTree) Name(open lossy.Backing) string { return d.relative(open.(*backing).node.path()) }

// relative returns a path without the data directory. A file in another volume gets its path in the container.
func (d *Disk) relative(name string) string {
	if inVolume, ok := strings.CutPrefix(name, d.data.path()+"/"+volumesDir+"/"); ok && d.root.zone == imageZone {
		return "/" + inVolume
	}
	return cmp.Or(strings.TrimPrefix(strings.TrimPrefix(name, d.data.path()), "/"), ".")
}

// trace records an operation on a file, if faults apply to that.
func (n *inode) trace(format string, arguments ...any) {
	if d := n.disk; d.config.Trace.Traces() && n.faulty() {
		d.config.Trace.Record("%s: %s", d.relative(n.path()), fmt.Sprintf(format, arguments...))
	}
}

// describe returns the text of a change of the name at the location, which it records.
func (l location) describe(change string) string {
	d := l.dir.disk
	text := d.relative(l.path()) + ": " + change
	if l.dir.zone == dataZone && !l.isEvidence() {
		d.config.Trace.Record("%s", text)
	}
	return text
}

func (d dataTree) Save() error { return d.replace(d.saved, d.data) }

func (d dataTree) RollBack() error {
	return errors.Join(d.replace(d.data, d.saved), d.restoreVolumes())
}

func (d dataTree) Wipe() (removed int64, _ error) {
	for _, n := range d.data.leaves() {
		if n.backing != nil && !n.evidence {
			removed += n.size()
		}
	}
	d.data.removeChildren(func(name string) bool { return !worlds.IsEvidence(name) })
	d.volumes, d.wiped = nil, true
	return removed, nil
}

// replace makes the entries of dir copies of those of source. It skips evidence files in both.
func (d dataTree) replace(dir, source *inode) error {
	return d.copyEntries(dir, source, new([]linkedCopy))
}

// A linkedCopy is the copy of a file that has several names.
type linkedCopy struct{ source, copied *inode }

func (d dataTree) copyEntries(dir, source *inode, linked *[]linkedCopy) error {
	dir.removeChildren(func(name string) bool { return !worlds.IsEvidence(name) })
	for _, e := range source.entries {
		if e.node.evidence {
			continue
		}
		if i := slices.IndexFunc(*linked, func(c linkedCopy) bool { return c.source == e.node }); i >= 0 {
			dir.link(e.name, (*linked)[i].copied)
			continue
		}
		n := d.newInode(dataZone, e.node.mode)
		if e.node.links > 1 {
			*linked = append(*linked, linkedCopy{e.node, n})
		}
		n.uid, n.gid, n.target = e.node.uid, e.node.gid, e.node.target
		n.accessed, n.modified = e.node.accessed, e.node.modified
		n.attributes = e.node.attributes
		dir.link(e.name, n)
		var err error
		if n.backing != nil {
			e.node.reportOriginal()
			err = n.backing.copyFrom(e.node.backing)
		} else {
			err = d.copyEntries(n, e.node, linked)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// openFaulty opens a regular file to which faults apply.
func (n *inode) openFaulty() (*lossy.File, error) {
	return n.disk.faults.Open(n.number, func() (lossy.Backing, error) { return n.backing.open(), nil })
}

// openRegular opens a regular file of any zone.
func (n *inode) openRegular() (writable, error) {
	switch {
	case n.faulty():
		return n.openFaulty()
	case n.real:
		if err := n.openReal(); err != nil {
			return nil, err
		}
	}
	n.reportOriginal()
	return plainFile{n.backing.open()}, nil
}

// hold keeps the contents of n, which may be nil, until release is called.
func (n *inode) hold() (release func()) {
	if n == nil || n.backing == nil {
		return nil
	}
	n.backing.holds++
	return func() {
		n.backing.holds--
		n.backing.reap()
	}
}
