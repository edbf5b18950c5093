package rashomontest_test

import (
	"context"
	"net"
	"os/exec"
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// This runs one trial of three nodes under partitions.
func ExampleRun() {
	// In a test file, this is func TestPartitions(t *testing.T).
	_ = func(t *testing.T) {
		system := store // the System of the package's example
		system.Nodes, system.Faults = 3, "partition"
		rashomontest.Run(t, system)
	}
}

// Every trial has three nodes, while the faults and the load vary from seed to seed.
func ExampleHunt() {
	// In a test file, this is func TestStore(t *testing.T).
	_ = func(t *testing.T) {
		system := store // the System of the package's example
		system.Nodes = 3
		rashomontest.Hunt(t, system)
	}
}

// This tests three servers that keep their data in one Redis.
func ExampleRole() {
	db := rashomontest.Role{
		Name: "db", Nodes: 1, Dependency: true, Command: "redis-server",
		Args: func(n rashomontest.Node) []string {
			host, port, _ := net.SplitHostPort(n.Listen)
			return []string{"--bind", host, "--port", port, "--protected-mode", "no", "--dir", n.Data, "--appendonly", "yes"}
		},
	}
	api := rashomontest.Role{
		Name: "api", Nodes: 3, Serves: true, Package: "../cmd/api",
		Args: func(n rashomontest.Node) []string {
			return []string{"-listen", n.Listen, "-redis", n.PeersOf("db")[0].Address}
		},
	}
	// In a test file, this is func TestService(t *testing.T).
	_ = func(t *testing.T) {
		rashomontest.Hunt(t, rashomontest.System{Dial: store.Dial, Roles: []rashomontest.Role{db, api}})
	}
}

// Two existing programs replace the client. The first notes each acknowledged record in its working directory, and the
// second fails if the store lacks one of those.
func ExampleDrivers() {
	program := func(name string) func(context.Context, rashomontest.DriverRun) error {
		return func(ctx context.Context, r rashomontest.DriverRun) error {
			command := exec.CommandContext(ctx, name, r.Address)
			command.Dir, command.Stdout, command.Stderr = r.Dir, r.Output, r.Output
			return command.Run()
		}
	}
	// In a test file, this is func TestImport(t *testing.T).
	_ = func(t *testing.T) {
		rashomontest.Run(t, rashomontest.System{
			Command: "store-server", Nodes: 1,
			Args:    func(n rashomontest.Node) []string { return []string{"-listen", n.Listen, "-dir", n.Data} },
			Drivers: rashomontest.Drivers{Load: program("store-import"), Check: program("store-verify")},
		})
	}
}
