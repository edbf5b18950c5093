// Hashikv is a linearizable key-value store on hashicorp/raft. Its state is in memory, and its log in bbolt.
// Followers forward every request to the leader. It exits if it cannot write its log.
package main

import (
	"flag"
	"log"
	"net"
	"net/http"
	"path/filepath"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/peers"
)

func main() {
	var c config
	flag.StringVar(&c.id, "id", "", "this node's name")
	flag.StringVar(&c.dir, "dir", "", "data directory")
	flag.StringVar(&c.raftListen, "raft-listen", "", "address to listen on for Raft")
	flag.Uint64Var(&c.snapshotThreshold, "snapshot-threshold", 8192, "log entries between snapshots")
	c.raftPeers = peers.Flag("raft-peers", "every node's Raft address")
	listen := flag.String("listen", "", "address to listen on for clients")
	forwardListen := flag.String("forward-listen", "", "address to listen on for forwarded requests")
	forwardPeers := peers.Flag("forward-peers", "every node's address for forwarded requests")
	bug.Flag(bugs...)
	flag.Parse()

	state := newFSM()
	state.checkpoint = checkpoint(filepath.Join(c.dir, "checkpoint"))
	r, err := openRaft(c, state)
	if err != nil {
		log.Fatal(err)
	}
	state.loaded.Store(true)
	s := &server{raft: r, state: state, pools: map[string]*pool{}}
	for id, address := range forwardPeers {
		s.pools[id] = newPool(address)
	}
	listener, err := net.Listen("tcp", *forwardListen)
	if err != nil {
		log.Fatal(err)
	}
	go func() { log.Fatal(serveForwarded(listener, s.lead)) }()

	mux := kv.NewMux(s.execute)
	handleAdmin(mux, r, c.raftPeers)
	log.Fatal(http.ListenAndServe(*listen, mux))
}
