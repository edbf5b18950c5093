// Guide is a server with the flags and requests that docs/any-language.md assumes. The first node keeps all data in a
// journal. The others answer 409.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"sync"
)

type entry struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

func main() {
	address, leads := flag.String("http", "", "address to listen on"), flag.Bool("bootstrap", false, "be the leader")
	for _, name := range []string{"id", "dir", "raft", "advertise", "peers"} {
		flag.String(name, "", "ignored")
	}
	flag.Parse()
	journal, err := os.OpenFile("journal", os.O_RDWR|os.O_CREATE|os.O_APPEND|os.O_SYNC, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	var mu sync.Mutex
	entries := map[string]entry{}
	for e, records := (entry{}), json.NewDecoder(journal); records.Decode(&e) == nil; {
		entries[e.Key] = e
	}
	http.HandleFunc("POST /join", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("/keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		e, found := entries[r.PathValue("key")]
		switch {
		case !*leads:
			http.Error(w, "not the leader", http.StatusConflict)
		case r.Method == http.MethodGet && !found:
			http.NotFound(w, r)
		case r.Method == http.MethodGet:
			_ = json.NewEncoder(w).Encode(e) // The client may be gone.
		case json.NewDecoder(r.Body).Decode(&e) != nil:
			http.Error(w, "invalid body", http.StatusBadRequest)
		default:
			e.Key = r.PathValue("key")
			if err := json.NewEncoder(journal).Encode(e); err != nil {
				log.Fatal(err)
			}
			entries[e.Key] = e
		}
	})
	log.Fatal(http.ListenAndServe(*address, nil))
}
