// Gossipkv is an eventually consistent key-value store on hashicorp/memberlist. Every node serves from its own copy,
// and the last writer wins. An update is on the node's disk before it is visible. It exits if its disk fails.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/peers"
)

func main() {
	name := flag.String("id", "", "this node's name")
	dir := flag.String("dir", "", "data directory")
	listen := flag.String("listen", "", "address to listen on for clients")
	gossipListen := flag.String("gossip-listen", "", "address to listen on for gossip, with TCP and UDP")
	addresses := peers.Flag("gossip-peers", "every node's gossip address")
	bug.Flag(bugs...)
	flag.Parse()

	state := openStore(*name, filepath.Join(*dir, "journal"))
	go state.maintain()
	g, err := startGossip(*name, *gossipListen, addresses, state)
	check(err)

	mux := kv.NewMux(func(_ context.Context, c kv.Command) (kv.Result, error) {
		switch c.Op {
		case kv.Get:
			return state.get(c.Key), nil
		case kv.Put, kv.Delete:
			g.broadcast(state.update(c))
			return kv.Result{}, nil
		}
		return kv.Result{}, fmt.Errorf("%w: %s is not supported", kv.ErrRejected, c.Op)
	})
	go func() { log.Fatal(http.ListenAndServe(*listen, mux)) }()

	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, os.Interrupt)
	<-stop
	state.close()
}

// check ends the process after an error of the disk, or one that should be impossible.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
