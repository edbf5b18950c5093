// Command election is a worker of which only one copy is active, chosen by an election in etcd.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"net/http"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// ttl is how many seconds etcd waits for a silent leader.
const ttl = 5

type worker struct {
	name  string
	etcd  *clientv3.Client
	leads atomic.Bool
}

func main() {
	name := flag.String("name", "worker", "name of this copy")
	listen := flag.String("listen", "127.0.0.1:8080", "address to serve the status on")
	address := flag.String("etcd", "127.0.0.1:2379", "address of etcd")
	flag.Parse()

	client, err := clientv3.New(clientv3.Config{Endpoints: []string{*address}})
	if err != nil {
		log.Fatal(err)
	}
	w := &worker{name: *name, etcd: client}
	go func() {
		for {
			log.Print(w.campaign())
			time.Sleep(time.Second)
		}
	}()
	http.HandleFunc("GET /status", func(out http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(out).Encode(map[string]bool{"leads": w.leads.Load()}) // The caller notices a broken connection.
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

// campaign waits to be elected, and then leads until its session ends. It returns the reason.
func (w *worker) campaign() error {
	session, err := concurrency.NewSession(w.etcd, concurrency.WithTTL(ttl))
	if err != nil {
		return err
	}
	defer session.Close()

	// Campaign does not watch the session, so it could win with one that has expired.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		<-session.Done()
		cancel()
	}()
	if err := concurrency.NewElection(session, "/leader").Campaign(ctx, w.name); err != nil {
		return err
	}

	log.Print("elected")
	w.leads.Store(true)
	defer w.leads.Store(false)
	<-ctx.Done() // A real worker would do its work here, until ctx ends.
	return errors.New("the session has ended")
}
