// Forwarder is a node of package tally. Its arguments are its address and the node's Store and Memory.
package main

import (
	"context"
	"log"
	"net"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/testdata/forwarder/tally"
)

func main() {
	memory, err := time.ParseDuration(os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	node := tally.Node{Store: os.Args[2], Memory: memory, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}}
	log.Fatal(node.Serve(context.Background(), listener))
}
