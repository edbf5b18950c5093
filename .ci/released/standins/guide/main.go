// Guide is a server with the flags and requests that docs/any-language.md assumes. The first node keeps all data in a
// journal. The others answer 409.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"
)

type entry struct {
	Key   string `json:"key"`
	Value string `json:"value"` // empty after a delete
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
	store := func(key, value string) {
		entries[key] = entry{key, value}
		if err := json.NewEncoder(journal).Encode(entries[key]); err != nil {
			log.Fatal(err)
		}
	}
	http.HandleFunc("/keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		key, query := r.PathValue("key"), r.URL.Query()
		e := entries[key]
		switch {
		case !*leads:
			http.Error(w, "not the leader", http.StatusConflict)
		case r.Method == http.MethodGet && e.Value == "":
			http.NotFound(w, r)
		case r.Method == http.MethodGet:
			_ = json.NewEncoder(w).Encode(e) // The client may be gone.
		case r.Method == http.MethodDelete:
			store(key, "")
		case query.Has("add"):
			sum, _ := strconv.Atoi(e.Value) // A missing counter is 0.
			amount, _ := strconv.Atoi(query.Get("add"))
			store(key, strconv.Itoa(sum+amount))
		case query.Has("from") && query.Get("from") != e.Value:
			http.Error(w, "another value", http.StatusPreconditionFailed)
		case query.Has("from"):
			store(key, query.Get("to"))
		case json.NewDecoder(r.Body).Decode(&e) != nil:
			http.Error(w, "invalid body", http.StatusBadRequest)
		default:
			store(key, e.Value)
		}
	})
	log.Fatal(http.ListenAndServe(*address, nil))
}
