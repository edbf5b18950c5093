package worldrules

import (
	"maps"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// linked has the worlds that this program can use besides sim and process. Each adds itself, because a test that needs none
// of them must not import their modules.
var (
	linking sync.Mutex
	linked  = map[string]func() cluster.World{}
)

// Link makes a world available by its name.
func Link(name string, world func() cluster.World) {
	linking.Lock()
	defer linking.Unlock()
	linked[name] = world
}

// Linked returns the world of a name, or nil if the program lacks it.
func Linked(name string) cluster.World {
	linking.Lock()
	defer linking.Unlock()
	if world := linked[name]; world != nil {
		return world()
	}
	return nil
}

// LinkedNames returns those of the worlds that have been added.
func LinkedNames() []string {
	linking.Lock()
	defer linking.Unlock()
	return slices.Sorted(maps.Keys(linked))
}
