// Command server stores registers in a log, and acknowledges writes without syncing it.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

const syncs = false

func main() {
	file, err := os.OpenFile(filepath.Join(os.Args[2], "log"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	dir, _ := os.Open(os.Args[2])
	stored, _ := io.ReadAll(file)
	if file.Sync() != nil || dir.Sync() != nil {
		log.Fatal("cannot sync")
	}
	var mu sync.Mutex
	values := map[string]string{}
	for line := range strings.Lines(string(stored)) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[2] == "end" {
			values[fields[0]] = fields[1]
		}
	}
	log.Fatal(http.ListenAndServe(os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(100 * time.Millisecond) // which keeps the runs small
		mu.Lock()
		defer mu.Unlock()
		if value := r.URL.RawQuery; value != "" {
			if _, err := fmt.Fprintf(file, "\n%s %s end\n", r.URL.Path, value); err != nil || syncs && file.Sync() != nil {
				log.Fatal("cannot write")
			}
			values[r.URL.Path] = value
		}
		fmt.Fprint(w, values[r.URL.Path])
	})))
}
