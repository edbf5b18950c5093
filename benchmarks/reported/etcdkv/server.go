package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/raft/v3"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
)

const (
	readRetry    = 500 * time.Millisecond
	spareBuffers = 16
)

// An id names a proposal. A session lasts as long as a process, and numbers its proposals from 1.
type id struct {
	Session  string `json:"session"`
	Sequence int64  `json:"sequence"`
}

type proposal struct {
	id
	Command kv.Command `json:"command"`
}

type outcome struct {
	result  kv.Result
	applied bool
}

// A server runs the commands of clients.
type server struct {
	raft      raft.Node
	store     *store
	proposals waiters[id, outcome]
	reads     waiters[string, uint64]
	// last holds the latest id. A request keeps it while proposing, so that proposals leave in order.
	last    chan id
	buffers chan *bytes.Buffer
	// leastReadIndex is an entry that every read waits for.
	leastReadIndex uint64
}

func newServer(r raft.Node, state *store) *server {
	s := &server{raft: r, store: state, last: make(chan id, 1), buffers: make(chan *bytes.Buffer, spareBuffers)}
	s.last <- id{Session: rand.Text()}
	return s
}

func (s *server) execute(ctx context.Context, c kv.Command) (kv.Result, error) {
	if s.raft.Status().Lead == raft.None {
		return kv.Result{}, fmt.Errorf("%w: no leader", kv.ErrRejected)
	}
	if c.Op != kv.Get {
		return s.update(ctx, c)
	}
	index, err := s.readIndex(ctx)
	for err == nil && index == 0 {
		index, err = s.readIndex(ctx)
	}
	if err == nil {
		err = s.store.await(ctx, max(index, s.leastReadIndex))
	}
	if err != nil {
		return kv.Result{}, fmt.Errorf("%w: %v", kv.ErrRejected, err)
	}
	return s.store.get(c.Key), nil
}

// readIndex asks for the leader's commit index. It returns 0 if the request seems to be lost.
func (s *server) readIndex(ctx context.Context) (uint64, error) {
	request := rand.Text()
	answer := s.reads.add(request)
	defer s.reads.remove(request)
	if err := s.raft.ReadIndex(ctx, []byte(request)); err != nil {
		return 0, err
	}
	select {
	case index := <-answer:
		return index, nil
	case <-time.After(readRetry):
		return 0, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// update proposes a command until it is applied, because Raft may drop a proposal without notice.
func (s *server) update(ctx context.Context, c kv.Command) (kv.Result, error) {
	p := proposal{Command: c}
	select {
	case p.id = <-s.last:
	case <-ctx.Done():
		return kv.Result{}, fmt.Errorf("%w: %v", kv.ErrRejected, ctx.Err())
	}
	p.Sequence++
	done := s.proposals.add(p.id)
	defer s.proposals.remove(p.id)
	buffer := s.newBuffer()
	check(json.NewEncoder(buffer).Encode(p))
	err := s.raft.Propose(ctx, buffer.Bytes())
	s.last <- p.id

	for err == nil || errors.Is(err, raft.ErrProposalDropped) {
		select {
		case o := <-done:
			if pooledProposal.On() {
				s.recycle(buffer)
			}
			if !o.applied {
				return kv.Result{}, errors.New("a later proposal was applied, and this one may have been")
			}
			return o.result, nil
		case <-time.After(electionTimeout):
			err = s.raft.Propose(ctx, buffer.Bytes())
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return kv.Result{}, err
}

func (s *server) newBuffer() *bytes.Buffer {
	select {
	case buffer := <-s.buffers:
		return buffer
	default:
		return new(bytes.Buffer)
	}
}

func (s *server) recycle(buffer *bytes.Buffer) {
	buffer.Reset()
	select {
	case s.buffers <- buffer:
	default:
	}
}
