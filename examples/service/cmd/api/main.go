// Command api serves registers over HTTP. Any number of servers can share one PostgreSQL database.
//
//	GET /KEY                     returns the value, or 404
//	PUT /KEY?value=V             sets it
//	PUT /KEY?value=V&expected=E  sets it if it is E, or returns 412
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "address to serve on")
	database := flag.String("db", "postgres://postgres@127.0.0.1/postgres", "URL of the database")
	fallback := flag.Bool("fall-back-to-cache", false, "answer reads from the cache if the database fails (a planted bug)")
	flag.Parse()

	pool, err := pgxpool.New(context.Background(), *database)
	if err != nil {
		log.Fatal(err)
	}
	s := &store{db: pool, fallBackToCache: *fallback}
	for err := s.createTable(); err != nil; err = s.createTable() {
		log.Print("waiting for the database: ", err)
		time.Sleep(200 * time.Millisecond)
	}

	http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := s.get(r.Context(), r.PathValue("key"))
		reply(w, value, err)
	})
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		reply(w, "", s.put(r.Context(), r.PathValue("key"), r.FormValue("expected"), r.FormValue("value")))
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func reply(w http.ResponseWriter, body string, err error) {
	switch {
	case errors.Is(err, errMissing):
		http.Error(w, err.Error(), http.StatusNotFound)
	case errors.Is(err, errMismatch):
		http.Error(w, err.Error(), http.StatusPreconditionFailed)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		_, _ = fmt.Fprint(w, body) // The client may have left.
	}
}
