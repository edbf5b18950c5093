// Gostore is a small replicated key-value store, with no dependency on Rashomon. It is the server
// of ../gostore.yaml.
//
// Any node serves GET and PUT by the algorithm of Attiya, Bar-Noy and Dolev: it reads the newest
// version from a majority, and writes to a majority before it replies. With -sync=false, nodes
// acknowledge writes that a power loss can destroy.
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

var (
	id      = flag.String("id", "n1", "name of this node")
	listen  = flag.String("listen", "127.0.0.1:7000", "address to listen on")
	peers   = flag.String("peers", "n1=127.0.0.1:7000", "NAME=ADDRESS of all nodes, separated by commas")
	dir     = flag.String("dir", ".", "data directory")
	durable = flag.Bool("sync", true, "sync each write before acknowledging it")
)

// An entry is one version of a key. Version 0 means that the key was never written.
type entry struct {
	Key, Value string
	Version    int
}

// compare orders the versions of a key. The value decides between concurrent writes.
func (e entry) compare(other entry) int {
	return cmp.Or(cmp.Compare(e.Version, other.Version), cmp.Compare(e.Value, other.Value))
}

var (
	mu      sync.Mutex
	entries = map[string]entry{}
	journal *os.File
	client  = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 32}}
)

func main() {
	flag.Parse()
	if err := recoverJournal(); err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /replica", serveReplica)
	http.HandleFunc("GET /{key}", serveClient)
	http.HandleFunc("PUT /{key}", serveClient)
	log.Printf("%s recovered %d keys", *id, len(entries))
	log.Fatal(http.ListenAndServe(*listen, nil))
}

// recoverJournal reads the journal up to its first incomplete record, and removes the rest.
func recoverJournal() (err error) {
	if journal, err = os.OpenFile(filepath.Join(*dir, "journal"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644); err != nil {
		return err
	}
	records := json.NewDecoder(journal)
	var end int64
	for e := (entry{}); records.Decode(&e) == nil; end = records.InputOffset() {
		entries[e.Key] = e
	}
	parent, err := os.Open(*dir)
	if err != nil {
		return err
	}
	return errors.Join(journal.Truncate(end), journal.Sync(), parent.Sync(), parent.Close())
}

// serveReplica stores an entry if it is newer than this node's, and replies with the newest.
func serveReplica(w http.ResponseWriter, r *http.Request) {
	var e entry
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	mu.Lock()
	defer mu.Unlock()
	if e.compare(entries[e.Key]) > 0 {
		err := json.NewEncoder(journal).Encode(e)
		if err == nil && *durable {
			err = journal.Sync()
		}
		if err != nil {
			log.Fatal(err)
		}
		entries[e.Key] = e
	}
	_ = json.NewEncoder(w).Encode(entries[e.Key]) // The caller may have its majority already.
}

// replicate sends an entry to all nodes, and returns the newest one that a majority replies with.
func replicate(e entry) (newest entry, err error) {
	body, _ := json.Marshal(e)
	nodes := strings.Split(*peers, ",")
	replies := make(chan *entry, len(nodes))
	for _, node := range nodes {
		_, address, _ := strings.Cut(node, "=")
		go func() { replies <- send(address, body) }()
	}
	needed := len(nodes)/2 + 1
	for range nodes {
		if reply := <-replies; reply != nil {
			if reply.compare(newest) > 0 {
				newest = *reply
			}
			needed--
			if needed == 0 {
				return newest, nil
			}
		}
	}
	return newest, errors.New("no majority is reachable")
}

// send returns a replica's reply, or nil if there is none.
func send(address string, body []byte) *entry {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/replica", bytes.NewReader(body))
	if err != nil {
		return nil
	}
	response, err := client.Do(request)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	var reply entry
	if text, err := io.ReadAll(response.Body); err != nil || json.Unmarshal(text, &reply) != nil {
		return nil
	}
	return &reply
}

func serveClient(w http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	value, err := io.ReadAll(r.Body)
	var e entry
	if err == nil {
		e, err = replicate(entry{Key: key})
	}
	if r.Method == http.MethodPut {
		e = entry{key, string(value), e.Version + 1}
	}
	if err == nil && e.Version > 0 { // A read writes back, so that no later read returns an older value.
		_, err = replicate(e)
	}
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case e.Version == 0:
		http.NotFound(w, r)
	default:
		_, _ = io.WriteString(w, e.Value)
	}
}
