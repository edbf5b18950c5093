// Package linked lists the worlds that this program can use besides sim and process. Each adds itself, because a test
// that needs none of them must not import their modules.
package linked

import (
	"maps"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

var (
	mu     sync.Mutex
	worlds = map[string]func() cluster.World{}
)

// Add makes a world available by its name.
func Add(name string, world func() cluster.World) {
	mu.Lock()
	defer mu.Unlock()
	worlds[name] = world
}

// World returns the world of a name, or nil if the program lacks it.
func World(name string) cluster.World {
	mu.Lock()
	defer mu.Unlock()
	if world := worlds[name]; world != nil {
		return world()
	}
	return nil
}

// Names returns those of the worlds that have been added.
func Names() []string {
	mu.Lock()
	defer mu.Unlock()
	return slices.Sorted(maps.Keys(worlds))
}
