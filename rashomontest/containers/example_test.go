package containers_test

import (
	"context"
	"testing"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
)

// dialStore stands for your client. The example of package rashomontest has a complete one.
var dialStore func(ctx context.Context, address string) (rashomontest.Client, error)

// This tests three containers under partitions and clock faults.
func ExampleNodes() {
	nodes := containers.Nodes(func(n rashomontest.Node) []testcontainers.ContainerCustomizer {
		return []testcontainers.ContainerCustomizer{
			testcontainers.WithImage("example/store:1"),
			testcontainers.WithExposedPorts("8080/tcp"),
			testcontainers.WithCmd("-id", n.Name, "-dir", n.Data, "-peers", n.JoinPeers(",", "%s=%s")),
			testcontainers.WithWaitStrategy(wait.ForHTTP("/health")),
		}
	})

	// In a test file, this is func TestStore(t *testing.T).
	_ = func(t *testing.T) {
		rashomontest.Run(t, rashomontest.System{Name: "store", Containers: nodes, Dial: dialStore, Nodes: 3, Faults: "partition,clock"})
	}
}

// A module's Run function, such as postgres.Run, takes the place of testcontainers.Run.
func ExampleModule() {
	nodes := containers.Module(func(ctx context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		env := testcontainers.WithEnv(map[string]string{"NODE": n.Name, "PEERS": n.JoinPeers(",", "%s=%s")})
		return testcontainers.Run(ctx, "example/store:1", env, node) // node must come last
	})

	// In a test file, this is func TestStore(t *testing.T).
	_ = func(t *testing.T) {
		rashomontest.Run(t, rashomontest.System{Name: "store", Containers: nodes, Dial: dialStore, Nodes: 3})
	}
}
