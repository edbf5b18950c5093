package hashicorpraft

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

var errUnreachable = errors.New("unreachable")

// A disk is what a node keeps across restarts.
type disk struct {
	store     *raft.InmemStore
	snapshots *raft.InmemSnapshotStore
}

// A node is one run of a server, from its start until it is stopped. It is its own transport,
// log store and state machine. The state is the list of applied commands.
type node struct {
	*raft.InmemStore
	name    string
	cluster *cluster
	raft    *raft.Raft
	inbox   chan raft.RPC
	stopped chan struct{}
	stalled atomic.Bool // writes to the log never finish
	state   []string    // guarded by cluster.mu
}

func (n *node) StoreLogs(entries []*raft.Log) error {
	if n.stalled.Load() {
		<-n.stopped
		return errors.New("power lost")
	}
	return n.InmemStore.StoreLogs(entries)
}

func (n *node) Apply(entry *raft.Log) any {
	n.cluster.apply(n, string(entry.Data))
	return nil
}

func (n *node) commands() []string {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return slices.Clone(n.state)
}

func (n *node) Snapshot() (raft.FSMSnapshot, error) {
	state := n.commands()
	time.Sleep(snapshotTime)
	return snapshot(state), nil
}

func (n *node) Restore(from io.ReadCloser) error {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return json.NewDecoder(from).Decode(&n.state)
}

type snapshot []string

func (s snapshot) Persist(sink raft.SnapshotSink) error { return json.NewEncoder(sink).Encode(s) }
func (s snapshot) Release()                             {}

// receive has the node handle a request, whatever the state of the network.
func (n *node) receive(request any, data io.Reader) (any, error) {
	replies := make(chan raft.RPCResponse, 1)
	select {
	case n.inbox <- raft.RPC{Command: request, Reader: data, RespChan: replies}:
	case <-n.stopped:
		return nil, errUnreachable
	}
	select {
	case reply := <-replies:
		return reply.Response, reply.Error
	case <-n.stopped:
		return nil, errUnreachable
	}
}

// call sends a copy of the request, because the library reuses it.
func call[Request, Response any](from *node, to raft.ServerID, request *Request, response *Response, data io.Reader) error {
	sent := *request
	time.Sleep(latency)
	peer := from.cluster.route(from, string(to), &sent)
	if peer == nil {
		return errUnreachable
	}
	reply, err := peer.receive(&sent, data)
	if err == nil {
		*response = *reply.(*Response)
	}
	return err
}

func (n *node) AppendEntries(id raft.ServerID, _ raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	return call(n, id, request, response, nil)
}

func (n *node) RequestVote(id raft.ServerID, _ raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	return call(n, id, request, response, nil)
}

func (n *node) RequestPreVote(id raft.ServerID, _ raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	return call(n, id, request, response, nil)
}

func (n *node) InstallSnapshot(id raft.ServerID, _ raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, data io.Reader) error {
	return call(n, id, request, response, data)
}

func (n *node) TimeoutNow(id raft.ServerID, _ raft.ServerAddress, request *raft.TimeoutNowRequest, response *raft.TimeoutNowResponse) error {
	return call(n, id, request, response, nil)
}

func (n *node) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (n *node) Consumer() <-chan raft.RPC                               { return n.inbox }
func (n *node) LocalAddr() raft.ServerAddress                           { return raft.ServerAddress(n.name) }
func (n *node) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (n *node) DecodePeer(a []byte) raft.ServerAddress                  { return raft.ServerAddress(a) }
func (n *node) SetHeartbeatHandler(func(raft.RPC))                      {}
