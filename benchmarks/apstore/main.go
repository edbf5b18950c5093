// Apstore is a leaderless last-writer-wins store with optional bugs. It measures how many
// bugs of such stores a hunt finds. See README.md.
package main

import (
	"flag"
	"log"
	"net/http"
	"slices"
	"strings"
)

func main() {
	id := flag.String("id", "n1", "the name of this node")
	listen := flag.String("listen", "127.0.0.1:7000", "the address for clients and peers")
	members := flag.String("peers", "", "all nodes, as name=address,...")
	dir := flag.String("dir", ".", "the data directory")
	readRepair := flag.Bool("read-repair", true, "compare the rows that clients read with the peers' copies")
	flag.StringVar((*string)(&enabled), "bug", string(none), "the bug to enable")
	flag.Parse()
	if !slices.Contains(bugs, enabled) {
		log.Fatalf("unknown bug %q: want one of %v", enabled, bugs)
	}

	data, err := openStore(*id, *dir)
	if err != nil {
		log.Fatal(err)
	}
	api := &server{store: data, readRepair: *readRepair}
	for member := range strings.FieldsSeq(strings.ReplaceAll(*members, ",", " ")) {
		name, address, ok := strings.Cut(member, "=")
		if !ok {
			log.Fatalf("invalid peer %q: want name=address", member)
		}
		if name != *id {
			api.peers = append(api.peers, startPeer(address, data))
		}
	}
	log.Fatal(http.ListenAndServe(*listen, api.handler()))
}
