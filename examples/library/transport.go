package library

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// messageTimeout keeps a partition from blocking a sender for ever.
const messageTimeout = 2 * time.Second

// A transport implements raft.Transport over HTTP. The library knows its peers by name, and only the transport has
// their addresses.
type transport struct {
	self     raft.ServerAddress
	peers    map[raft.ServerAddress]endpoint
	received chan raft.RPC
}

// A snapshotMessage has the two arguments of InstallSnapshot.
type snapshotMessage struct {
	Request *raft.InstallSnapshotRequest
	Data    []byte
}

// newTransport returns a transport that receives its messages from mux.
func newTransport(n rashomontest.Node, mux *http.ServeMux) *transport {
	t := &transport{self: raft.ServerAddress(n.Name), peers: map[raft.ServerAddress]endpoint{}, received: make(chan raft.RPC)}
	for _, peer := range n.Peers {
		t.peers[raft.ServerAddress(peer.Name)] = newEndpoint(peer.Address)
	}
	handle(mux, "/append", func(r *raft.AppendEntriesRequest) (any, error) { return t.deliver(r, nil) })
	handle(mux, "/vote", func(r *raft.RequestVoteRequest) (any, error) { return t.deliver(r, nil) })
	handle(mux, "/timeout", func(r *raft.TimeoutNowRequest) (any, error) { return t.deliver(r, nil) })
	handle(mux, "/snapshot", func(m *snapshotMessage) (any, error) { return t.deliver(m.Request, bytes.NewReader(m.Data)) })
	return t
}

// deliver passes a message to the library, and returns its response.
func (t *transport) deliver(request any, data io.Reader) (any, error) {
	responses := make(chan raft.RPCResponse, 1)
	t.received <- raft.RPC{Command: request, Reader: data, RespChan: responses}
	response := <-responses
	return response.Response, response.Error
}

func (t *transport) send(to raft.ServerAddress, path string, request, response any) error {
	ctx, cancel := context.WithTimeout(context.Background(), messageTimeout)
	defer cancel()
	return t.peers[to].call(ctx, path, request, response)
}

func (t *transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	return t.send(to, "/append", request, response)
}

func (t *transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	return t.send(to, "/vote", request, response)
}

func (t *transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, request *raft.TimeoutNowRequest, response *raft.TimeoutNowResponse) error {
	return t.send(to, "/timeout", request, response)
}

func (t *transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, from io.Reader) error {
	data, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return t.send(to, "/snapshot", snapshotMessage{request, data}, response)
}

func (t *transport) Consumer() <-chan raft.RPC { return t.received }

func (t *transport) LocalAddr() raft.ServerAddress { return t.self }

func (*transport) EncodePeer(_ raft.ServerID, name raft.ServerAddress) []byte { return []byte(name) }

func (*transport) DecodePeer(name []byte) raft.ServerAddress { return raft.ServerAddress(name) }

// AppendEntriesPipeline declines an optional feature.
func (*transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// SetHeartbeatHandler declines another: heartbeats arrive like all other messages.
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}
