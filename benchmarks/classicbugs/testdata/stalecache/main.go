// Stalecache is a server whose reads may fill its cache with a value that has just been replaced.
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

var (
	mu            sync.Mutex
	stored, cache = map[string][]byte{}, map[string][]byte{}
)

func get(key string) []byte {
	mu.Lock()
	value, cached := cache[key]
	if !cached {
		value = stored[key]
	}
	mu.Unlock()
	mu.Lock()
	cache[key] = value
	mu.Unlock()
	return value
}

func put(key string, value []byte) {
	mu.Lock()
	defer mu.Unlock()
	stored[key] = value
	delete(cache, key)
}

func main() {
	http.HandleFunc("/{key}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		} else if r.Method == http.MethodPut {
			put(r.PathValue("key"), body)
		} else if value := get(r.PathValue("key")); value != nil {
			_, _ = w.Write(value)
		} else {
			w.WriteHeader(http.StatusNotFound)
		}
	})
	log.Fatal(http.ListenAndServe(os.Args[1], nil)) //nolint:gosec // It is only simulated.
}
