package probing

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

var (
	errNoGroup   = errors.New("the answer has no group, unlike earlier ones")
	errNoApplied = errors.New("the answer has no applied index, unlike earlier ones")
	errNoLeader  = errors.New("the probe's answer does not say whether the node leads")
)

// usualFields says which fields a node's answers have had, so that a missing one is not taken for zero.
type usualFields struct {
	group, hasLeader, hasApplied bool
	// applied is whether the present process has reported an index above zero. After a restart, the index may really be zero.
	applied bool
}

func (u *usualFields) learn(state history.NodeState) {
	u.group = u.group || state.Group != ""
	u.hasLeader = u.hasLeader || state.HasLeader
	u.hasApplied = u.hasApplied || state.HasApplied
	u.applied = u.applied || state.Applied > 0
}

func (s *Sampler) usualFields(node string) usualFields {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.node(node).usual
}

// Position samples how far a node has got. It returns an error if the answer lacks a field for that which the node usually has.
func (s *Sampler) Position(ctx context.Context, node string) (Position, error) {
	state, err := s.Sample(ctx, node)
	usual := s.usualFields(node)
	lacksIndex := state.Applied == 0 && !state.HasApplied
	switch {
	case err != nil:
		return Position{}, err
	case state.Group == "" && usual.group:
		return Position{}, errNoGroup
	case lacksIndex && (usual.hasApplied || usual.applied):
		return Position{}, errNoApplied
	}
	return Position{
		Group: state.Group, Index: state.Applied, Required: state.Applied, Hash: state.Hash, HasIndex: state.HasApplied,
	}, nil
}

// Leaderships returns the node's claim to lead, if it has one, or an error if its answer leaves that open.
func (s *Sampler) Leaderships(ctx context.Context, node string) ([]pacing.Leadership, error) {
	state, err := s.Read(ctx, node)
	usual := s.usualFields(node)
	// The field leader is read together with the term, so a probe that does not mark its fields has given both or neither.
	saysNo := state.HasLeader || state.Term > 0 && !usual.hasLeader
	switch {
	case err != nil:
		return nil, err
	case state.Leader && state.Group == "" && usual.group:
		return nil, errNoGroup
	case state.Leader:
		return []pacing.Leadership{{Node: node, Shard: state.Group, Term: state.Term}}, nil
	case saysNo:
		return nil, nil
	}
	return nil, errNoLeader
}
