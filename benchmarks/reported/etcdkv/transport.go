package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

const (
	queueLength = 1024
	peerTimeout = 5 * time.Second
)

// A transport posts batches of messages to peers, and serves theirs. It drops what it cannot deliver.
type transport struct {
	raft   raft.Node
	client http.Client
	queues map[uint64]chan packet
}

type packet struct {
	data     []byte
	snapshot bool
}

func newTransport(r raft.Node) *transport {
	return &transport{raft: r, client: http.Client{Timeout: peerTimeout}, queues: map[uint64]chan packet{}}
}

func (t *transport) connect(peer uint64, address string) {
	queue := make(chan packet, queueLength)
	t.queues[peer] = queue
	go func() {
		for first := range queue {
			body, snapshot := records.Append(nil, first.data), first.snapshot
			for range len(queue) {
				next := <-queue
				body = records.Append(body, next.data)
				snapshot = snapshot || next.snapshot
			}
			t.report(peer, snapshot, t.post(address, body))
		}
	}()
}

func (t *transport) send(messages []raftpb.Message) {
	for _, m := range messages {
		data, err := m.Marshal()
		check(err)
		p := packet{data: data, snapshot: m.Type == raftpb.MsgSnap}
		select {
		case t.queues[m.To] <- p:
		default:
			t.report(m.To, p.snapshot, false)
		}
	}
}

func (t *transport) post(address string, body []byte) (delivered bool) {
	response, err := t.client.Post("http://"+address, "application/octet-stream", bytes.NewReader(body))
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (t *transport) report(peer uint64, snapshot, delivered bool) {
	status := raft.SnapshotFinish
	if !delivered {
		status = raft.SnapshotFailure
		t.raft.ReportUnreachable(peer)
	}
	if snapshot && !unreportedSnapshot.On() {
		t.raft.ReportSnapshot(peer, status)
	}
}

func (t *transport) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for _, data := range records.Split(body) {
		var m raftpb.Message
		if err := m.Unmarshal(data); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		// Step blocks on a forwarded proposal while there is no leader.
		if m.Type == raftpb.MsgProp && t.raft.Status().Lead == raft.None {
			continue
		}
		ctx, cancel := context.WithTimeout(r.Context(), electionTimeout)
		t.raft.Step(ctx, m)
		cancel()
	}
}
