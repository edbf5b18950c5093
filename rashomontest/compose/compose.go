// Package compose takes the nodes of a [rashomontest.System] from a Compose file. It needs a Docker engine.
//
//	rashomontest.System{
//		Compose: compose.File("compose.yaml", "db:5432", "api1:8080", "api2:8080"),
//		Roles:   []rashomontest.Role{{Name: "db", Nodes: 1, Dependency: true}, {Name: "api", Nodes: 2}},
//		Dial:    dial,
//	}
//
// It is a package of its own, so that other tests do not need the modules that read such files.
package compose

import (
	"errors"
	"fmt"
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/compose"
	"github.com/rashomon-io/rashomon/rashomontest"
	_ "github.com/rashomon-io/rashomon/rashomontest/containers" // registers the docker world
)

// File returns the nodes n1, n2 and so on, each given as SERVICE or SERVICE:CLIENT_PORT. The file's other services run
// beside them without faults. A relative path starts in the test's package. The entries of System.Ports may have the
// form NAME:NUMBER. A worker, whose role neither serves nor is a dependency, needs no port.
func File(path string, nodes ...string) rashomontest.Compose {
	return func(ports []string) (services cluster.Services, _ func(cluster.Place) cluster.Program, notes []string, err error) {
		if len(nodes) == 0 {
			return services, nil, nil, errors.New(`compose.File needs the services to use as nodes, such as "db:5432"`)
		}
		dir, err := os.Getwd()
		if err != nil {
			return services, nil, nil, err
		}
		project, err := compose.Read(compose.Config{
			Dir: dir, File: path, Nodes: nodes, Ports: ports, ClientsFollow: true,
			Expand:    func(source string, _ compose.Choices) (string, error) { return source, nil },
			CheckText: func(string) error { return nil },
		})
		if err != nil {
			return services, nil, nil, fmt.Errorf("compose: %w", err)
		}
		return project.Services, func(place cluster.Place) cluster.Program {
			program, err := project.Node(place, nil)
			if err != nil {
				panic(err) // The world returns it as the error of the place.
			}
			return program
		}, project.Notes, nil
	}
}
