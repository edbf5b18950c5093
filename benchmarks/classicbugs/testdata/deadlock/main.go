// Command deadlock is a store of one node that stops answering after a restart. Its log has times of a clock that is years ahead.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
	"time"
)

var (
	mu     sync.Mutex
	values = map[string][]byte{}
)

func serve(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	mu.Lock()
	defer mu.Unlock()
	if value, known := values[r.URL.Path]; r.Method == http.MethodPut {
		values[r.URL.Path] = body
	} else if known {
		_, _ = w.Write(value)
	} else {
		w.WriteHeader(http.StatusNotFound)
	}
}

func main() {
	if os.Mkdir("started", 0o700) != nil {
		fmt.Println(time.Now().AddDate(50, 0, 0).Format(time.RFC3339), "recovering <b>")
		mu.Lock()
	}
	log.Fatal(http.ListenAndServe(os.Args[1], http.HandlerFunc(serve))) //nolint:gosec // A test needs no timeouts.
}
