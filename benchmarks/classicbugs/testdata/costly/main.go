// Costly is a correct ID server that needs a state file, and whose requests allocate more the more it has served.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"sync"
)

var garbage []byte

func main() {
	state, err := os.OpenFile("state", os.O_RDWR, 0)
	if err != nil {
		log.Fatal(err)
	}
	var last int
	if _, err := fmt.Fscan(state, &last); err != nil {
		log.Fatal(err)
	}
	var mu sync.Mutex
	log.Fatal(http.ListenAndServe(os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		last++
		garbage = make([]byte, last<<12)
		if _, err := state.WriteAt(fmt.Appendf(nil, "%12d\n", last), 0); err != nil || state.Sync() != nil {
			log.Fatal("cannot save the state")
		}
		fmt.Fprint(w, last)
	})))
}
