package main

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/hashicorp/raft"
)

func handleAdmin(mux *http.ServeMux, r *raft.Raft, peers map[string]string) {
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"leader": r.State() == raft.Leader, "term": r.CurrentTerm()})
	})
	mux.HandleFunc("POST /snapshot", func(w http.ResponseWriter, _ *http.Request) {
		if err := r.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	mux.HandleFunc("POST /transfer/{to}", func(w http.ResponseWriter, request *http.Request) {
		to := request.PathValue("to")
		if err := r.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(peers[to])).Error(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
}
