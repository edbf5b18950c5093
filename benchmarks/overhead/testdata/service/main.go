// Service is a stateless HTTP front of Redis. Its arguments are its own address and that of Redis.
package main

import (
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"

	"github.com/redis/go-redis/v9"
)

func main() {
	store := redis.NewClient(&redis.Options{Addr: os.Args[2], MaxRetries: -1})
	reply := func(w http.ResponseWriter, value string, err error) {
		switch {
		case errors.Is(err, redis.Nil):
			w.WriteHeader(http.StatusNotFound)
		case err != nil:
			http.Error(w, err.Error(), http.StatusBadGateway)
		default:
			fmt.Fprint(w, value)
		}
	}
	http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := store.Get(r.Context(), r.PathValue("key")).Result()
		reply(w, value, err)
	})
	http.HandleFunc("PUT /{key}/{value}", func(w http.ResponseWriter, r *http.Request) {
		value, err := store.Set(r.Context(), r.PathValue("key"), r.PathValue("value"), 0).Result()
		reply(w, value, err)
	})
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}
