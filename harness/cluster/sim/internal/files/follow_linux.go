package files

import "github.com/rashomon-io/rashomon/internal/world/inspect"

// followed returns the recorder of the contents of n, which may be nil. It records only regular files of the data directory.
func (n *inode) followed() inspect.File {
	if n == nil || !n.disk.config.Trace.Session.Follows() || n.backing == nil || !n.faulty() {
		return inspect.File{}
	}
	return inspect.File{Disk: n.disk.config.Trace, ID: n.number, Name: n.disk.relative(n.path()), Unlinked: n.links == 0}
}

// followReplaced records the effect of replace.
func (l location) followReplaced(from *location) {
	if from != nil {
		from.node.followed().Renamed()
	}
	switch {
	case l.node == nil || l.node.links > 0:
	case from == nil:
		l.node.followed().Removed()
	default:
		l.node.followed().Replaced()
	}
}

// TraceSurvivors passes the contents of all files to the trace.
func (d *Disk) TraceSurvivors() {
	for _, n := range d.data.leaves() {
		if n.backing != nil {
			b := n.backing.open()
			n.followed().Survived(b, b.extent)
			b.Close()
		}
	}
}
