// Package containers lets package rashomontest run a System that has an Image. Import it for that effect:
//
//	import _ "github.com/rashomon-io/rashomon/rashomontest/containers"
//
// It needs a Docker engine. It is a package of its own because Docker's client adds about fifty modules to a test.
package containers

import (
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/testhooks"
)

// The docker world starts the test binary again as its agent. Serving that here saves the test a TestMain.
func init() {
	docker.Main()
	testhooks.Containers = docker.World
}
