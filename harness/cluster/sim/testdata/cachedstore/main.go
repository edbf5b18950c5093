// Cachedstore is a store on one node, with a file for each key and a cache. Its arguments are an address and the name of
// a bug that only a fault at one line exposes. The tests find those lines by their comments.
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

var (
	bug    = os.Args[2]
	files  sync.RWMutex
	cached sync.Mutex
	cache  = map[string][]byte{}
	served = make(chan struct{})
)

func main() {
	http.HandleFunc("GET /{key}", get)
	http.HandleFunc("PUT /{key}", put)
	go func() {
		for {
			<-served // receive
		}
	}()
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}

func get(w http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	files.RLock()
	value, found := lookUp(key)
	if !found {
		value, _ = os.ReadFile(key)
	}
	if bug == "late-fill" {
		files.RUnlock()
	} else {
		defer files.RUnlock()
	}
	cached.Lock() // fill
	cache[key] = value
	cached.Unlock()
	if len(value) == 0 {
		http.NotFound(w, r)
	}
	_, _ = w.Write(value)
	served <- struct{}{}
}

func lookUp(key string) ([]byte, bool) {
	cached.Lock()
	defer cached.Unlock()
	value, found := cache[key]
	return value, found
}

func put(_ http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	value, err := io.ReadAll(r.Body)
	must(err)
	files.Lock()
	defer files.Unlock()
	name := key + ".new"
	if bug == "in-place" {
		name = key
	}
	file, err := os.Create(name)
	must(err)
	_, err = file.Write(value) // write
	if bug != "ignored-error" {
		must(err)
	}
	if bug == "early-rename" {
		must(os.Rename(name, key))
		syncDir() // publish
	}
	if bug == "early-rename" || bug == "synced" {
		must(file.Sync())
	}
	must(file.Close())
	if bug != "early-rename" {
		must(os.Rename(name, key))
	}
	if bug == "synced" {
		syncDir() // complete
	}
	cached.Lock()
	defer cached.Unlock()
	delete(cache, key)
}

//go:noinline
func syncDir() {
	dir, err := os.Open(".")
	must(err)
	must(dir.Sync())
	must(dir.Close())
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
