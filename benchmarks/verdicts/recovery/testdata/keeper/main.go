// Command keeper is a node of a store of records. The node n1 has the data and leads, and the others forward requests to it.
//
//	keeper NAME ADDRESS FIRST    FIRST is the address of n1
//
// It runs in its data directory, and is correct unless the variable BEHAVIOR names one of the behaviors in this package.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

var (
	name, address, first = os.Args[1], os.Args[2], os.Args[3]
	behavior             = os.Getenv("BEHAVIOR")
	client               = http.Client{Timeout: 200 * time.Millisecond, Transport: &http.Transport{DisableKeepAlives: true}}
)

func main() {
	go keepDiary()
	go quit()
	if name == "n1" {
		serveRecords()
		serveTerm()
	} else {
		http.HandleFunc("POST /", forward)
		http.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "ok leader=false") })
		go watchLeader()
	}
	log.Fatal(http.ListenAndServe(address, nil))
}

func forward(w http.ResponseWriter, r *http.Request) {
	response, err := client.Post("http://"+first+r.URL.Path, "", nil)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		w.WriteHeader(http.StatusBadGateway)
	}
	_, _ = w.Write(body)
}

// write replaces or extends a file, and syncs it and its name unless the behavior is never-syncs or skips-directories.
func write(file, text string, mode int) error {
	f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|mode, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteString(text); err != nil || behavior == "never-syncs" {
		return err
	}
	if err := f.Sync(); err != nil || behavior == "skips-directories" {
		return err
	}
	dir, err := os.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
