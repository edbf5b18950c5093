package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

// serveTerm begins a term at each start, and after each second. It has these behaviors:
//
//	forgets-term  terms begin at 1 after a restart
//	lowers-term   the fifth term is followed by the first
//	usurps        there is only the first term; see watchLeader
func serveTerm() {
	var term atomic.Int64
	if info, err := os.Stat("terms"); err == nil && behavior != "forgets-term" {
		term.Store(info.Size())
	}
	begin := func() {
		must(write("terms", ".", os.O_APPEND))
		log.Printf("elected in term %d", term.Add(1))
	}
	begin()
	http.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) {
		shown := term.Load()
		if behavior == "lowers-term" && shown > 5 {
			shown -= 5
		}
		fmt.Fprintf(w, "ok leader=true term=%d", shown)
	})
	go func() {
		for behavior != "usurps" {
			time.Sleep(time.Second)
			begin()
		}
	}()
}

// watchLeader reacts when n1 stops answering. It has these behaviors:
//
//	needs-leader  the node exits
//	usurps        n2 takes over the first term
func watchLeader() {
	answered := false
	for range time.Tick(100 * time.Millisecond) {
		response, err := client.Get("http://" + first + "/state")
		switch {
		case err == nil:
			answered = true
			must(response.Body.Close())
		case !answered:
		case behavior == "needs-leader":
			log.Fatal("lost the leader")
		case behavior == "usurps" && name == "n2":
			log.Print("elected in term 1")
			return
		}
	}
}
