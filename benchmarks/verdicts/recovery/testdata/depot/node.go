package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// A node other than n1 forwards requests to it, unless its behavior has one of these words:
//
//	local      it accepts records, and keeps them to itself
//	read-only  it refuses records
//	twice      it forwards each record twice
//	n3-twice   only n3 does that
//	hangs      n3 answers nothing after a restart
//	refuses    it refuses everything after a restart
//	set-up     it opens its port only at its first start
//	locks-up   it opens its port only at its first two starts
//	joins      it exits unless n1 listens, which takes a second
//	gives-up   it exits after every restart
//
// With the word sweeps, n1 shows every fifth record only after its next start.
type node struct {
	name, first string
	behavior    []string
	starts      int

	mu    sync.Mutex
	added int
}

const records, pending = "records", "pending"

func (n *node) does(word string) bool { return slices.Contains(n.behavior, word) }

func (n *node) run(address string) {
	appendTo("starts", "start")
	n.starts = len(linesOf("starts"))
	if n.name == "n1" {
		n.recover()
	} else {
		n.join()
	}
	log.Fatal(http.ListenAndServe(address, n))
}

func (n *node) recover() {
	if n.does("joins") {
		time.Sleep(time.Second)
	}
	for _, record := range linesOf(pending) {
		appendTo(records, record)
	}
	must(os.RemoveAll(pending))
}

func (n *node) join() {
	switch {
	case n.does("set-up") && n.starts > 1, n.does("locks-up") && n.starts > 2:
		time.Sleep(24 * time.Hour)
	case n.does("gives-up") && n.starts > 1:
		log.Fatal("cannot join")
	case n.does("joins"):
		_, err := post(n.first, "/all")
		must(err)
	}
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	restarted := n.starts > 1
	switch {
	case n.name == "n1", n.does("local"):
		n.store(w, r.URL.Path)
	case n.does("hangs") && n.name == "n3" && restarted:
		<-r.Context().Done()
	case n.does("read-only"), n.does("refuses") && restarted:
		http.Error(w, "refused", http.StatusServiceUnavailable)
	default:
		n.forward(w, r.URL.Path)
	}
}

func (n *node) forward(w http.ResponseWriter, path string) {
	body, err := post(n.first, path)
	repeats := n.does("twice") || n.does("n3-twice") && n.name == "n3"
	if err == nil && repeats && strings.HasPrefix(path, "/add/") {
		body, err = post(n.first, path)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	fmt.Fprint(w, body)
}

func (n *node) store(w http.ResponseWriter, path string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	record, adds := strings.CutPrefix(path, "/add/")
	if !adds {
		fmt.Fprint(w, strings.Join(linesOf(records), " "))
		if path == "/drain" {
			must(os.RemoveAll(records))
		}
		return
	}
	n.added++
	if n.does("sweeps") && n.added%5 == 0 {
		appendTo(pending, record)
	} else {
		appendTo(records, record)
	}
}
