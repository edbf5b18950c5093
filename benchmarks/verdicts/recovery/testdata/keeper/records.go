package main

import (
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// serveRecords keeps each record in a file of its own. It has these behaviors:
//
//	saves-at-stop  records stay in memory until SIGTERM
//	expires        all records are dropped if the time of day has jumped since the last one
func serveRecords() {
	var mu sync.Mutex
	records, err := filepath.Glob("record-*")
	must(err)
	last := time.Now()
	http.HandleFunc("POST /add/{value}", func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		now, record := time.Now(), "record-"+r.PathValue("value")
		if jump := now.Round(0).Sub(last.Round(0)) - now.Sub(last); behavior == "expires" && jump.Abs() > 10*time.Millisecond {
			for _, old := range records {
				must(os.RemoveAll(old))
			}
			records = nil
		}
		last = now
		if behavior != "saves-at-stop" {
			must(write(record, "kept", os.O_TRUNC))
		}
		records = append(records, record)
	})
	http.HandleFunc("POST /all", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprint(w, strings.ReplaceAll(strings.Join(records, " "), "record-", ""))
	})
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	go func() {
		<-stop
		mu.Lock()
		for _, record := range records {
			must(os.WriteFile(record, nil, 0o644))
		}
		os.Exit(0)
	}()
}
