package main

import (
	"encoding/json"
	"errors"
	"net/http"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"
)

// Both errors promise the caller that nothing was changed.
var errConflict, errRejected = errors.New("precondition does not hold"), errors.New("not saved, try again")

// route serves the handler's result as JSON. A 503 means that the outcome is unknown.
func route[T any](pattern string, handler func(*http.Request) (T, error)) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		result, err := handler(r)
		switch {
		case errors.Is(err, redis.Nil), errors.Is(err, pgx.ErrNoRows):
			w.WriteHeader(http.StatusNoContent)
		case errors.Is(err, errConflict):
			http.Error(w, err.Error(), http.StatusPreconditionFailed)
		case errors.Is(err, errRejected):
			http.Error(w, err.Error(), http.StatusTooManyRequests)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case any(result) != nil:
			json.NewEncoder(w).Encode(result)
		}
	})
}

// number returns a path parameter as an integer, or 0 if it is malformed.
func number(r *http.Request, name string) int64 {
	n, _ := strconv.ParseInt(r.PathValue(name), 10, 64)
	return n
}

// conditional turns the outcome of a conditional update into a handler's result.
func conditional(applied bool, err error) (any, error) {
	if err == nil && !applied {
		return nil, errConflict
	}
	return nil, err
}
