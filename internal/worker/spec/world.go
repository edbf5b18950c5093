package spec

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
)

// worldRequest asks for the world of t among those of the catalog.
func (c Catalog) worldRequest(t Trial, target harness.Target) worldsetup.Request {
	request := worldsetup.Request{Name: t.World, Simulate: c.PreferSimulation}
	if c.World != nil {
		request.Lookup = func(name string) (cluster.World, error) {
			if name != t.World {
				return c.World(Trial{World: name}, target)
			}
			return c.World(t, target)
		}
	}
	return request
}
