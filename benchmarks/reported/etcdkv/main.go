// Etcdkv is a linearizable key-value store on etcd's Raft library. It has a write-ahead log, and keeps its state in
// bbolt. Every node proposes updates, and serves reads after asking for the read index. It exits if its disk fails.
package main

import (
	"flag"
	"log"
	"maps"
	"net/http"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/peers"
)

// members are the sorted names of the nodes.
type members []string

// id returns a node's Raft ID, or 0 for an unknown name.
func (m members) id(name string) uint64 { return uint64(slices.Index(m, name) + 1) }

func main() {
	name := flag.String("id", "", "this node's name")
	dir := flag.String("dir", "", "data directory")
	listen := flag.String("listen", "", "address to listen on for clients")
	raftListen := flag.String("raft-listen", "", "address to listen on for Raft")
	addresses := peers.Flag("raft-peers", "every node's Raft address")
	snapshotThreshold := flag.Uint64("snapshot-threshold", 10000, "log entries between snapshots")
	bug.Flag(bugs...)
	flag.Parse()
	cluster := members(slices.Sorted(maps.Keys(addresses)))

	n := openNode(*dir, cluster.id(*name), len(cluster), openStore(filepath.Join(*dir, "state.db")))
	n.snapshotThreshold = *snapshotThreshold
	t := newTransport(n.raft)
	for _, peer := range cluster {
		if peer != *name {
			t.connect(cluster.id(peer), addresses[peer])
		}
	}
	s := newServer(n.raft, n.store)
	if len(cluster) == 1 && !loneVoterRead.On() {
		// Raft gives a single voter its saved commit index to read at, which a power loss may have set back.
		s.leastReadIndex = n.replayEnd
	}
	go n.run(t, s)
	go func() { log.Fatal(http.ListenAndServe(*raftListen, t)) }()

	mux := kv.NewMux(s.execute)
	handleAdmin(mux, n, cluster)
	log.Fatal(http.ListenAndServe(*listen, mux))
}

// check ends the process after an error of the disk, or one that should be impossible.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
