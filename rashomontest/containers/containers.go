// Package containers runs the nodes of a [rashomontest.System] in containers. It needs a Docker engine.
// It is a package of its own because Docker's client adds about fifty modules to a test.
//
// [Nodes] describes each node with the options of testcontainers-go, and [Module] starts it with a
// module's own Run function. A System that has only an Image needs just the import:
//
//	import _ "github.com/rashomon-io/rashomon/rashomontest/containers"
//
// # Settings
//
// Every setting of a request is applied, or refused with an error that names it. These differ from a
// container of your own:
//
//   - Clients connect to System.Port. Its default is the first TCP port in ExposedPorts, or else the
//     lowest that the image exposes, or else 7000.
//   - Nodes find each other by their names, "n1", "n2" and so on. A request's Name, Hostname and
//     NetworkAliases are further host names.
//   - The nodes get a network of their own. If they all name one network, they join that instead.
//   - A named volume that does not exist yet is removed after the trial.
//   - A kill is a crash, so it runs no hooks. A graceful stop runs PreStops and PostStops. Every restart
//     runs PreStarts, PostStarts, the wait strategy and PostReadies again, while the trial goes on.
//
// Reuse, HostAccessPorts, a restart policy, a terminal, several networks, and the network or PID
// namespace of the host or another container are refused. System.Restart replaces such a policy. A provider
// is refused unless it leads to the engine that Rashomon uses.
//
// # Calls
//
// Each trial calls your function twice for each node, and for several nodes at once. The first call
// shows which image, ports and network the node needs, and has provisional addresses. Create what the
// nodes share, such as a network or certificates, outside the function.
//
// # Simulation
//
// With -rashomon.world sim, [Nodes] run in the deterministic simulation, from the files of their image.
// Your function is then also called at each restart. Lifecycle hooks, log consumers, bind mounts and a
// [Module] need Docker, and are refused there.
package containers

import (
	"context"

	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// The docker world starts the test binary again as its agent. Serving that here saves the test a TestMain.
func init() { docker.Main() }

// Nodes returns nodes that are described by the options of testcontainers-go:
//
//	Containers: containers.Nodes(func(n rashomontest.Node) []testcontainers.ContainerCustomizer {
//		return []testcontainers.ContainerCustomizer{
//			testcontainers.WithImage("example/store:1"),
//			testcontainers.WithCmd("-id", n.Name, "-peers", n.JoinPeers(",", "%s=%s")),
//			testcontainers.WithWaitStrategy(wait.ForLog("serving")),
//		}
//	}),
//
// To use an existing ContainerRequest, pass it through [testcontainers.CustomizeRequest].
func Nodes(describe func(n rashomontest.Node) []testcontainers.ContainerCustomizer) rashomontest.Containers {
	return Module(func(_ context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		var request testcontainers.GenericContainerRequest
		for _, option := range describe(n) {
			if err := option.Customize(&request); err != nil {
				return nil, err
			}
		}
		if simulated, ok := node.(recorder); ok {
			simulated.Record(request)
			return nil, nil
		}
		return nil, node.Customize(&request) // The world creates the container.
	})
}

// A recorder is the option of a node in the simulation, which needs only the request.
type recorder interface {
	Record(testcontainers.GenericContainerRequest)
}

// Module returns nodes that a testcontainers module starts. Run must pass node as the last option:
//
//	Containers: containers.Module(func(ctx context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
//		return postgres.Run(ctx, "postgres:17", postgres.BasicWaitStrategies(), node)
//	}),
//
// Run may go on to use the container, for example to create a table. Only its second call gets that
// far; the first ends inside the module's Run, as if by runtime.Goexit. The trial terminates the container.
func Module(run func(ctx context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error)) rashomontest.Containers {
	return func(nodeAt func(cluster.Place) rashomontest.Node) cluster.World {
		return docker.WorldOf(func(ctx context.Context, place cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			return run(ctx, nodeAt(place), option)
		})
	}
}
