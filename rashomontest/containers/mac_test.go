package containers_test

import (
	"context"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A Go package with a second port, as in the guide's first example, needs no image.
func TestPackageWithPortsOnAMac(t *testing.T) {
	testtier.RealTime(t, "runs containers")
	host := worldrules.Host
	t.Cleanup(func() { worldrules.Host = host })
	worldrules.Host.OS = "darwin"
	system := rashomontest.System{
		Package: "../../examples/files/gostore", Nodes: 3, Ports: []string{"raft"}, NoFailover: true,
		Faults: "kill:one", Rate: 50, Duration: 4 * time.Second,
		Args: func(n rashomontest.Node) []string {
			return []string{"-id", n.Name, "-listen", n.Listen, "-dir", n.Data, "-peers", n.JoinPeers(",", "%s=%s")}
		},
		Dial: func(_ context.Context, address string) (rashomontest.Client, error) { return client(address), nil },
	}
	if target, err := system.Target(); err != nil || target.World.Name() != worldrules.Docker {
		t.Fatalf("got the world %v, %v", target.World, err)
	}
	rashomontest.Run(t, system)
}
