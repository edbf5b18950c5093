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
	if d.config.Reads != nil && d.visible != nil && n.backing.original != "" {
		d.config.Reads(Original{n.path(), n.backing.original, n.size(), time.Unix(n.modified.Unix())})
	}
}
