package main

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
)

// A server runs commands if it leads, and otherwise sends them to the leader.
type server struct {
	raft  *raft.Raft
	state *fsm
	pools map[string]*pool
}

func (s *server) execute(ctx context.Context, c kv.Command) (kv.Result, error) {
	if s.raft.State() == raft.Leader {
		return s.lead(c)
	}
	_, leader := s.raft.LeaderWithID()
	if leader == "" {
		return kv.Result{}, fmt.Errorf("%w: no leader", kv.ErrRejected)
	}
	return s.pools[string(leader)].forward(ctx, c)
}

func (s *server) lead(c kv.Command) (kv.Result, error) {
	if s.raft.State() != raft.Leader {
		return kv.Result{}, fmt.Errorf("%w: not the leader", kv.ErrRejected)
	}
	if c.Op != kv.Get {
		return s.update(c)
	}
	if err := s.awaitCurrentState(); err != nil {
		return kv.Result{}, fmt.Errorf("%w: %v", kv.ErrRejected, err)
	}
	return s.state.get(c.Key), nil
}

// awaitCurrentState returns once this node is known to lead, and to have applied all committed entries.
func (s *server) awaitCurrentState() error {
	if readBeforeBarrier.On() {
		return s.raft.VerifyLeader().Error()
	}
	return s.raft.Barrier(kv.Timeout).Error()
}

func (s *server) update(c kv.Command) (kv.Result, error) {
	data, err := json.Marshal(c)
	if err != nil {
		return kv.Result{}, err
	}
	future := s.raft.Apply(data, kv.Timeout)
	needsResponse := c.Op == kv.Swap
	if uncheckedApply.On() && !needsResponse {
		return kv.Result{}, nil
	}
	if err := future.Error(); err != nil {
		return kv.Result{}, err
	}
	return future.Response().(kv.Result), nil
}
