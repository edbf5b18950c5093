// Server is a key-value store in which -bug plants one classic storage or network bug. Without it, the
// store is linearizable.
//
// Each key belongs to one node, which keeps it on its disk. Other nodes relay requests to the owner.
package main

import (
	"flag"
	"hash/crc32"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strings"
)

var (
	self    = flag.String("id", "n1", "name of this node")
	listen  = flag.String("listen", "127.0.0.1:7000", "address for clients")
	relayAt = flag.String("relay", "127.0.0.1:7001", "address for other nodes")
	nodes   = flag.String("nodes", "n1=127.0.0.1:7001", "NAME=ADDRESS of all nodes' relay ports, separated by commas")
	dir     = flag.String("dir", ".", "data directory")
	engine  = flag.String("engine", "log", "how data is stored: log, compacting (a log that is rewritten when it is long) or files")
	backup  = flag.Bool("backup", false, "have the next node confirm each change")
	bug     = flag.String("bug", "none", "the bug to plant")
)

// A store keeps the values of a node's keys. It ends the process if its disk fails.
type store interface {
	// update replaces the value of a key by what change returns, and returns the result once that is durable.
	update(key string, change func(old string) string) string
}

// refused is the reply to a change that the backup has not confirmed.
const refused = "refused"

// execute executes a request: "get KEY", "put KEY VALUE" or "add KEY ELEMENT".
func execute(s store, request string) string {
	verb, rest, _ := strings.Cut(request, " ")
	key, argument, _ := strings.Cut(rest, " ")
	if *backup && verb != "get" && !primary.confirmed() {
		return refused
	}
	return s.update(key, func(old string) string {
		switch {
		case verb == "put":
			return argument
		case verb == "add" && !slices.Contains(strings.Fields(old), argument):
			return strings.TrimSpace(old + " " + argument)
		}
		return old
	})
}

func main() {
	flag.Parse()
	var local store
	if *engine == "files" {
		local = openFiles()
	} else {
		local = openLog()
	}
	var owners []*peer // nil for this node
	all := strings.Split(*nodes, ",")
	for i, node := range all {
		name, address, _ := strings.Cut(node, "=")
		if name != *self {
			owners = append(owners, newPeer(address))
			continue
		}
		owners = append(owners, nil)
		if *backup {
			_, previous, _ := strings.Cut(all[(i+len(all)-1)%len(all)], "=")
			go backUp(previous)
			go primary.sendHeartbeats()
		}
	}
	go serveRelay(must(net.Listen("tcp", *relayAt)), local)
	http.HandleFunc("POST /{verb}/{key}", func(w http.ResponseWriter, r *http.Request) {
		argument, err := io.ReadAll(r.Body)
		key, value := r.PathValue("key"), ""
		request := r.PathValue("verb") + " " + key + " " + string(argument)
		if owner := owners[int(crc32.ChecksumIEEE([]byte(key))>>1)%len(owners)]; err == nil && owner == nil {
			value = execute(local, request)
		} else if err == nil {
			value, err = owner.relay(r.Context(), request)
		}
		switch {
		case value == refused:
			http.Error(w, "the backup does not answer", http.StatusMisdirectedRequest)
		case isUnsent(err):
			http.Error(w, err.Error(), http.StatusMisdirectedRequest)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case r.PathValue("verb") == "get":
			_, _ = io.WriteString(w, value) // the client may have left
		}
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
