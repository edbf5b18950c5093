// Package versions keeps track of which nodes run the other version of a target that has an upgrade.
package versions

import (
	"fmt"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Versions are those that the nodes of a trial run: some the upgrade, the others not. All
// methods may be called concurrently.
type Versions struct {
	// These are the fields of a harness.Upgrade.
	From, To string
	Upgraded func(cluster.Place) cluster.Program
	Final    bool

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
	case len(left) == 0 && v.Final:
		return nil, fmt.Errorf("all nodes already run %s, and the target does not support downgrades", v.To)
	case len(left) == len(nodes):
		v.back = false
	case len(left) == 0, len(left) == 1 && v.Final && !v.returned:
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
		return v.From
	}
	v.upgraded = append(v.upgraded, node)
	return v.To
}

// Joins has a node begin with the other version if one has been upgraded: once all are, there may
// be no way back.
func (v *Versions) Joins(node cluster.Node) {
	if v == nil {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.upgraded) > 0 {
		v.upgraded = append(v.upgraded, node)
	}
}

// ProgramAt returns how a node runs its present version, given the program of the version From. The receiver may be nil.
func (v *Versions) ProgramAt(original func(cluster.Place) cluster.Program, place cluster.Place) cluster.Program {
	if v != nil {
		v.mu.Lock()
		defer v.mu.Unlock()
		if slices.Contains(v.upgraded, place.Node) {
			return v.Upgraded(place)
		}
	}
	return original(place)
}
