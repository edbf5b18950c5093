package sim

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// followHarm records what a fault has left on the disk of a node that is down.
func (n *node) followHarm(harm cluster.Harm) {
	session := n.simulation.inspection
	if !session.Follows() || !harm.AtRest() || harm == cluster.Saved || harm == cluster.Synced {
		return
	}
	fault := "disk fault (" + string(harm) + ")"
	if isPowerLoss(harm) {
		fault = "power loss"
	}
	n.storage().TraceSurvivors()
	session.DiskDamaged(n.place.Node, fault)
}

// followed returns the recorder of a file's contents, which may be nil.
func (d *disk) followed(name string, c *content) inspect.File {
	if c == nil {
		return inspect.File{}
	}
	return inspect.File{Disk: d.trace, ID: c, Name: name}
}

// noteName adds to tracedNames. The caller holds mu.
func (d *disk) noteName(name string) {
	if i, found := slices.BinarySearch(d.tracedNames, name); !found && d.trace.Traces() {
		d.tracedNames = slices.Insert(d.tracedNames, i, name)
	}
}

// TraceSurvivors implements storage.
func (d *disk) TraceSurvivors() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range d.tracedNames {
		if c := d.files[name]; c != nil {
			d.followed(name, c).Survived(c.memory, c.memory.size)
		}
	}
}
