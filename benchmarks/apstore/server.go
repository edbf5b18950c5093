package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
)

// A server answers clients from the local store, without waiting for a peer.
type server struct {
	store      *store
	peers      []*peer
	readRepair bool
}

func (s *server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /keys/{key}", s.get)
	mux.HandleFunc("PUT /keys/{key}", s.put)
	mux.HandleFunc("DELETE /keys/{key}", s.delete)
	mux.HandleFunc("POST /keys/{key}/increment", s.increment)
	mux.HandleFunc("GET /sets/{key}", s.elements)
	mux.HandleFunc("PUT /sets/{key}/{element}", s.add)
	mux.Handle("POST /peer/push", peerHandler(func(cells []cell) ([]cell, error) {
		return nil, s.store.merge(cells)
	}))
	mux.Handle("POST /peer/digest", peerHandler(func(theirs digest) ([]cell, error) {
		return forRepair(s.store.difference(theirs)), nil
	}))
	mux.Handle("POST /peer/rows", peerHandler(func(keys map[string]bool) ([]cell, error) {
		var cells []cell
		for key := range keys {
			cells = append(cells, s.store.row(key)...)
		}
		return forRepair(cells), nil
	}))
	return mux
}

// forRepair returns the cells that a peer needs to repair its copy.
func forRepair(cells []cell) []cell {
	if enabled == repairNoTombstone {
		return live(cells)
	}
	return cells
}

func live(cells []cell) []cell {
	return slices.DeleteFunc(cells, func(c cell) bool { return c.Deleted })
}

func peerHandler[T any](serve func(T) ([]cell, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request T
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		cells, err := serve(request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		json.NewEncoder(w).Encode(cells)
	}
}

// read returns the live cells of key, and schedules their repair.
func (s *server) read(key string) []cell {
	if s.readRepair {
		for _, p := range s.peers {
			offer(p.suspects, key)
		}
	}
	return live(s.store.row(key))
}

// get returns the value of a register or the sum of a counter.
func (s *server) get(w http.ResponseWriter, r *http.Request) {
	cells := s.read(r.PathValue("key"))
	switch len(cells) {
	case 0:
		http.NotFound(w, r)
	case 1:
		io.WriteString(w, cells[0].Value)
	default:
		var sum int64
		for _, c := range cells {
			share, err := strconv.ParseInt(c.Value, 10, 64)
			if err != nil {
				http.Error(w, "not a counter", http.StatusBadRequest)
				return
			}
			sum += share
		}
		fmt.Fprint(w, sum)
	}
}

func (s *server) elements(w http.ResponseWriter, r *http.Request) {
	for _, c := range s.read(r.PathValue("key")) {
		io.WriteString(w, c.Value+" ")
	}
}

func (s *server) put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c, err := s.store.write(cell{Key: r.PathValue("key"), Value: string(value)})
	s.finish(w, c, err)
}

func (s *server) delete(w http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	if enabled == deleteIfPresent && len(s.read(key)) == 0 {
		return
	}
	c, err := s.store.write(cell{Key: key, Deleted: true})
	s.finish(w, c, err)
}

func (s *server) increment(w http.ResponseWriter, r *http.Request) {
	c, err := s.store.increment(r.PathValue("key"))
	s.finish(w, c, err)
}

func (s *server) add(w http.ResponseWriter, r *http.Request) {
	c, err := s.store.add(r.PathValue("key"), r.PathValue("element"))
	s.finish(w, c, err)
}

// finish replicates an update, or reports that it may have failed.
func (s *server) finish(w http.ResponseWriter, c cell, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	for _, p := range s.peers {
		offer(p.outbox, c)
	}
}
