package cluster_test

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A target turns the place of each node into its command line.
func ExampleProgram() {
	program := func(place cluster.Place) cluster.Program {
		args := []string{"--listen", place.Listen, "--dir", place.Data}
		for _, peer := range cluster.Names(len(place.Peers)) {
			args = append(args, "--peer", place.Peers[peer])
		}
		return cluster.Program{Path: "store", Args: args}
	}

	peers := map[cluster.Node]string{"n1": "10.77.0.1:7000", "n2": "10.77.0.2:7000"}
	fmt.Println(program(cluster.Place{Node: "n1", Listen: peers["n1"], Peers: peers, Data: "/data"}).Args)
	// Output: [--listen 10.77.0.1:7000 --dir /data --peer 10.77.0.1:7000 --peer 10.77.0.2:7000]
}
