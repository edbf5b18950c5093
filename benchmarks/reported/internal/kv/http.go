package kv

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"
)

// Timeout is how long a server works on a request, even if the client has gone.
const Timeout = 5 * time.Second

const maxValue = 1 << 20

// An Executor runs a command. It is called concurrently.
type Executor func(context.Context, Command) (Result, error)

// NewMux returns the API:
//
//	GET    /kv/KEY               the value, or 404
//	PUT    /kv/KEY               sets the value to the body
//	PUT    /kv/KEY?expected=OLD  does so if the value is OLD, or answers 412
//	POST   /kv/KEY               adds the integer in the body to a counter
//	DELETE /kv/KEY
//
// The status 503 means that the request had no effect, and 500 that its outcome is unknown.
func NewMux(execute Executor) *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("/kv/{key...}", func(w http.ResponseWriter, r *http.Request) {
		command, err := parse(w, r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), Timeout)
		defer cancel()
		result, err := execute(ctx, command)
		switch {
		case errors.Is(err, ErrRejected):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		case result.Missing:
			http.Error(w, "no such key", http.StatusNotFound)
		case result.Mismatch:
			http.Error(w, "the key has another value", http.StatusPreconditionFailed)
		default:
			io.WriteString(w, result.Value)
		}
	})
	return mux
}

func parse(w http.ResponseWriter, r *http.Request) (Command, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValue))
	if err != nil {
		return Command{}, err
	}
	key, query := r.PathValue("key"), r.URL.Query()
	switch r.Method {
	case http.MethodGet:
		return Command{Op: Get, Key: key}, nil
	case http.MethodDelete:
		return Command{Op: Delete, Key: key}, nil
	case http.MethodPost:
		delta, err := strconv.ParseInt(string(body), 10, 64)
		return Command{Op: Add, Key: key, Delta: delta}, err
	case http.MethodPut:
		if query.Has("expected") {
			return Command{Op: Swap, Key: key, Value: string(body), Expected: query.Get("expected")}, nil
		}
		return Command{Op: Put, Key: key, Value: string(body)}, nil
	}
	return Command{}, errors.New("the method must be GET, PUT, POST or DELETE")
}
