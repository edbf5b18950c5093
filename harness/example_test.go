package harness_test

import (
	"context"
	"fmt"
	"log"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A program that tests a store whose server is in PATH. The target says how to start a node and open a client. It
// has no claim, so it must be linearizable. In a test, pass the same trial to rashomontest.Run.
func ExampleRun() {
	run, result, err := harness.Run(context.Background(), harness.Trial{
		Target: harness.Target{
			Name:  "mystore",
			World: process.World(),
			Program: func(p cluster.Place) cluster.Program {
				var peers []string
				for node, address := range p.Peers {
					peers = append(peers, node+"="+address)
				}
				slices.Sort(peers) // a node that starts again gets the same arguments
				return cluster.Program{Path: "mystored", Args: []string{
					"--name", p.Node, "--listen", p.Listen, "--data", p.Data, "--peers", strings.Join(peers, ","),
				}}
			},
			Open: func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.Address(node))
				return &myClient{conn}, err
			},
		},
		Workload: workloads.Register{},
		Nemesis:  nemesis.Partitions(),
		Duration: 30 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(harness.Summary(run, result))
}

// myClient is a workloads.RegisterClient.
type myClient struct{ net.Conn }

func (*myClient) Read(context.Context, string) (int64, bool, error) { return 0, false, nil }
func (*myClient) Write(context.Context, string, int64) error        { return nil }
func (*myClient) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	return false, nil
}

var _ workloads.RegisterClient = (*myClient)(nil)
