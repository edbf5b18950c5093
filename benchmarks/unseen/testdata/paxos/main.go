// Paxosstore is a replicated key-value store that uses Multi-Paxos with a
// stable leader. It offers linearizable read, write and compare-and-set over HTTP.
package main

import (
	"flag"
	"fmt"
	"log"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

func main() {
	name := flag.String("id", "", "this node's name")
	listen := flag.String("listen", "127.0.0.1:7000", "address for clients")
	peerListen := flag.String("peer-listen", "127.0.0.1:7001", "address for peers")
	peers := flag.String("peers", "", "all nodes, as NAME=ADDRESS,...")
	dir := flag.String("dir", ".", "data directory, which must exist")
	every := flag.Uint64("checkpoint-slots", 2000, "slots between checkpoints")
	bugName := flag.String("bug", "none", "planted bug: none, or b1 to b12")
	flag.Parse()

	planted, err := parseBug(*bugName)
	if err != nil {
		log.Fatal(err)
	}
	if *every == 0 {
		log.Fatal("-checkpoint-slots must be positive")
	}
	id, addrs, err := parsePeers(*name, *peers)
	if err != nil {
		log.Fatal(err)
	}
	peerListener, err := net.Listen("tcp", *peerListen)
	if err != nil {
		log.Fatal(err)
	}
	node, err := openNode(config{
		id:              id,
		size:            len(addrs),
		checkpointSlots: *every,
		bug:             planted,
		disk:            osDisk(*dir),
		net:             newTransport(id, addrs),
		clock:           systemClock{time.Now()},
	})
	if err != nil {
		log.Fatalf("cannot open the store: %v", err)
	}
	go func() { log.Fatal(servePeers(peerListener, node.receive)) }()
	go func() { log.Fatal(http.ListenAndServe(*listen, newAPI(node))) }()
	log.Fatalf("storage failed: %v", node.run())
}

// parsePeers returns this node's index and all addresses, in order of name.
func parsePeers(self, list string) (int, []string, error) {
	byName := map[string]string{self: ""}
	for item := range strings.SplitSeq(list, ",") {
		name, addr, ok := strings.Cut(item, "=")
		if !ok {
			return 0, nil, fmt.Errorf("peer %q is not NAME=ADDRESS", item)
		}
		byName[name] = addr
	}
	if self == "" || len(byName) > maxNodes {
		return 0, nil, fmt.Errorf("need -id and at most %d nodes", maxNodes)
	}
	names := slices.Sorted(maps.Keys(byName))
	var addrs []string
	for _, name := range names {
		addrs = append(addrs, byName[name])
	}
	return slices.Index(names, self), addrs, nil
}

// A clock measures time from an arbitrary origin.
type clock interface {
	monotonic() time.Duration
	wall() time.Duration
}

type systemClock struct{ start time.Time }

func (c systemClock) monotonic() time.Duration { return time.Since(c.start) }
func (c systemClock) wall() time.Duration      { return time.Duration(time.Now().UnixNano()) }
