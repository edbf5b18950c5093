package files

import "time"

// An Original is a regular file of the host or of an image.
type Original struct {
	Path     string // as processes see it
	RealPath string
	Size     int64
	Modified time.Time
}

// reportOriginal calls Config.Reads for a regular file, if its contents come from outside the simulation.
func (n *inode) reportOriginal() {
	d := n.disk
	if d.config.Reads != nil && d.visible != nil && n.backing.original != "" && n.zone != dataZone {
		d.config.Reads(Original{n.path(), n.backing.original, n.size(), time.Unix(n.modified.Unix())})
	}
}

// detach gives a file of an image, or an imported one, its own copy of the contents, before they change.
func (b *backing) detach() error {
	if b.original == "" {
		return nil
	}
	b.node.reportOriginal()
	b.closeReal()
	source := &backing{node: b.node, fd: -1, original: b.original, length: b.length, extent: b.extent}
	b.original, b.length, b.extent = "", 0, 0
	return b.copyFrom(source)
}
