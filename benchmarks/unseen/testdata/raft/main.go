// Raftstore is a linearizable key-value store, replicated with Raft.
package main

import (
	"context"
	"flag"
	"log"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"
)

func main() {
	id := flag.String("id", "", "this node's name")
	listen := flag.String("listen", "127.0.0.1:7000", "address for clients and peers")
	members := flag.String("peers", "", "the cluster's members, as name=address,...")
	dir := flag.String("dir", "data", "data directory; its parent must exist")
	every := flag.Uint64("snapshot-entries", 2000, "number of entries between snapshots")
	bug := flag.String("bug", string(noBug), "planted bug to enable")
	flag.Parse()
	if *id == "" || *every == 0 {
		log.Fatal("-id is required, and -snapshot-entries must be positive")
	}
	if b := Bug(*bug); b != noBug && !slices.Contains(bugs, b) {
		log.Fatalf("unknown bug %q", b)
	}

	var peers []string
	addrs := map[string]string{}
	for member := range strings.SplitSeq(*members, ",") {
		name, addr, ok := strings.Cut(member, "=")
		if !ok || addrs[name] != "" {
			log.Fatalf("-peers: invalid or repeated member %q", member)
		}
		addrs[name] = addr
		if name != *id {
			peers = append(peers, name)
		}
	}
	disk, err := openDir(*dir)
	if err != nil {
		log.Fatal(err)
	}
	node, err := Start(context.Background(), Config{
		ID:              *id,
		Peers:           peers,
		Disk:            disk,
		Network:         newHTTPNetwork(addrs),
		SnapshotEntries: *every,
		Bug:             Bug(*bug),
		ElectionTimeout: func() time.Duration { return electionMin + rand.N(electionMax-electionMin) },
		WallClock:       func() time.Time { return time.Now().Round(0) },
		Logf:            log.Printf,
		Fatal:           func(err error) { log.Fatal(err) },
	})
	if err != nil {
		log.Fatal(err)
	}
	server := &http.Server{Addr: *listen, Handler: newHandler(node), ReadHeaderTimeout: 30 * time.Second}
	log.Fatal(server.ListenAndServe())
}
