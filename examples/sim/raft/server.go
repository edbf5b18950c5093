// Package raft is a small key-value server on hashicorp/raft, and the adapter that connects it to
// Rashomon. The server does not import Rashomon.
package raft

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// Config configures one server.
type Config struct {
	ID       string
	Dir      string
	HTTPAddr string          // where it serves clients
	RaftAddr string          // where it serves its peers
	Peers    map[string]Peer // every server, by ID
	// LocalReads answers reads from the server's own state, which may be stale.
	LocalReads bool
}

// A Peer has the addresses at which other servers reach a server.
type Peer struct{ HTTPAddr, RaftAddr string }

// A Request is the body of POST /. Op is "get", "put" or "cas".
type Request struct {
	Op, Key    string
	Old, Value int64
}

// A Response has the key's value before the request.
type Response struct {
	Value int64
	Found bool
}

const (
	forwardedPath     = "/forwarded"
	retainedSnapshots = 2
	snapshotThreshold = 100 // log entries
	pooledConnections = 3
	timeout           = 10 * time.Second
)

// Serve runs a server until it fails. Followers forward requests to the leader. Status 421 means that
// the request reached no leader and had no effect.
func Serve(c Config) error {
	state := &store{values: map[string]int64{}}
	node, err := startRaft(c, state)
	if err != nil {
		return err
	}
	server := http.Server{Addr: c.HTTPAddr, Handler: handler{c, node, state, &http.Transport{}}, ReadHeaderTimeout: timeout}
	return server.ListenAndServe()
}

func startRaft(c Config, state raft.FSM) (*raft.Raft, error) {
	logs, err := raftboltdb.NewBoltStore(filepath.Join(c.Dir, "raft.db"))
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(c.Dir, retainedSnapshots, os.Stderr)
	if err != nil {
		return nil, err
	}
	advertised, err := net.ResolveTCPAddr("tcp", c.Peers[c.ID].RaftAddr)
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(c.RaftAddr, advertised, pooledConnections, timeout, os.Stderr)
	if err != nil {
		return nil, err
	}
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(c.ID)
	config.SnapshotThreshold, config.SnapshotInterval = snapshotThreshold, time.Second
	restarted, err := raft.HasExistingState(logs, logs, snapshots)
	if err != nil {
		return nil, err
	}
	if !restarted {
		var members raft.Configuration
		for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(c.Peers[id].RaftAddr)})
		}
		if err := raft.BootstrapCluster(config, logs, logs, snapshots, transport, members); err != nil {
			return nil, err
		}
	}
	return raft.NewRaft(config, state, logs, logs, snapshots, transport)
}

type handler struct {
	Config
	node      *raft.Raft
	state     *store
	transport *http.Transport
}

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request Request
	command, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(command, &request)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if h.LocalReads && request.Op == "get" {
		reply(w, h.state.execute(request))
		return
	}
	applied := h.node.Apply(command, timeout) // reads too, which makes them linearizable
	switch err := applied.Error(); {
	case errors.Is(err, raft.ErrNotLeader):
		h.forward(w, r, command)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		reply(w, applied.Response())
	}
}

func reply(w http.ResponseWriter, response any) {
	_ = json.NewEncoder(w).Encode(response) // fails only if the client has left
}

// forward passes a request to the leader, unless it has been forwarded once already.
func (h handler) forward(w http.ResponseWriter, r *http.Request, command []byte) {
	_, leader := h.node.LeaderWithID()
	if leader == "" || r.URL.Path == forwardedPath {
		http.Error(w, "no leader", http.StatusMisdirectedRequest)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(command))
	proxy := httputil.ReverseProxy{Transport: h.transport, Rewrite: func(p *httputil.ProxyRequest) {
		p.Out.URL = &url.URL{Scheme: "http", Host: h.Peers[string(leader)].HTTPAddr, Path: forwardedPath}
	}}
	proxy.ServeHTTP(w, r)
}

// A store is the replicated state machine.
type store struct {
	mu     sync.Mutex
	values map[string]int64
}

func (s *store) execute(request Request) Response {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, found := s.values[request.Key]
	if request.Op == "put" || request.Op == "cas" && found && value == request.Old {
		s.values[request.Key] = request.Value
	}
	return Response{value, found}
}

func (s *store) Apply(entry *raft.Log) any {
	var request Request
	if err := json.Unmarshal(entry.Data, &request); err != nil {
		panic(fmt.Sprintf("corrupt log entry %d: %v", entry.Index, err))
	}
	return s.execute(request)
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return snapshot(maps.Clone(s.values)), nil
}

func (s *store) Restore(source io.ReadCloser) error {
	values := map[string]int64{}
	if err := json.NewDecoder(source).Decode(&values); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values = values
	return nil
}

type snapshot map[string]int64

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
