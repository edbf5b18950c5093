package harness

import (
	"fmt"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// An Upgrade is another version of a target, which its nodes can run on the data that
// they have.
type Upgrade struct {
	From, To string // the versions, such as "3.5.21" and "3.6.5"
	// Program returns how one node runs the version To.
	Program func(cluster.Place) cluster.Program
	// Final means that there is no way back once all nodes have run it together.
	Final bool
}

// Versions are those that the nodes of a trial run: some the Upgrade, the others not. All
// methods may be called concurrently.
type Versions struct {
	upgrade Upgrade

	mu       sync.Mutex
	upgraded []cluster.Node
	back     bool // is where the nodes are going
	returned bool // they have gone back once
}

// Due returns those of the nodes of which one is to be replaced next, or why none can be:
// until all are upgraded, and then back, again and again. Of a Final upgrade the way back is
// tried once, before the last node.
func (v *Versions) Due(nodes []cluster.Node) ([]cluster.Node, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	isUpgraded := func(node cluster.Node) bool { return slices.Contains(v.upgraded, node) }
	left := slices.DeleteFunc(slices.Clone(nodes), isUpgraded)
	switch {
	case len(left) == 0 && v.upgrade.Final:
		return nil, fmt.Errorf("all nodes already run %s, and the target does not support downgrades", v.upgrade.To)
	case len(left) == len(nodes):
		v.back = false
	case len(left) == 0, len(left) == 1 && v.upgrade.Final && !v.returned:
		v.back, v.returned = true, true
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(node cluster.Node) bool { return isUpgraded(node) != v.back }), nil
}

// Turn has the node run its other version, which it returns, from its next start on.
func (v *Versions) Turn(node cluster.Node) (version string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if i := slices.Index(v.upgraded, node); i >= 0 {
		v.upgraded = slices.Delete(v.upgraded, i, i+1)
		return v.upgrade.From
	}
	v.upgraded = append(v.upgraded, node)
	return v.upgrade.To
}

// joins has a node begin with the other version if one has been upgraded: once all are, there may
// be no way back.
func (v *Versions) joins(node cluster.Node) {
	if v == nil {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.upgraded) > 0 {
		v.upgraded = append(v.upgraded, node)
	}
}

// program is how the node runs its present version.
func (v *Versions) program(target Target, place cluster.Place) cluster.Program {
	if v != nil {
		v.mu.Lock()
		defer v.mu.Unlock()
		if slices.Contains(v.upgraded, place.Node) {
			return v.upgrade.Program(place)
		}
	}
	return target.Program(place)
}
