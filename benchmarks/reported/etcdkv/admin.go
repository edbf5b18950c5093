package main

import (
	"encoding/json"
	"net/http"

	"go.etcd.io/raft/v3"
)

func handleAdmin(mux *http.ServeMux, n *node, cluster members) {
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		status := n.raft.Status()
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"leader": status.RaftState == raft.StateLeader, "term": status.Term})
	})
	mux.HandleFunc("POST /snapshot", func(http.ResponseWriter, *http.Request) {
		done := make(chan struct{})
		n.snapshotRequests <- done
		<-done
	})
	mux.HandleFunc("POST /transfer/{to}", func(_ http.ResponseWriter, r *http.Request) {
		n.raft.TransferLeadership(r.Context(), n.raft.Status().Lead, cluster.id(r.PathValue("to")))
	})
}
