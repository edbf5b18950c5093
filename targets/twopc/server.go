package twopc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/targets/internal/commitment"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// patience is how long a node waits for an answer, and for news of what it has voted yes
// for.
const patience = 300 * time.Millisecond

// A server is a node: a participant, and a commitment.Protocol for its clients'
// transactions.
type server struct {
	*commitment.Node
	options Options
	self    cluster.Node

	mu        sync.Mutex
	file      *node.Log                 // of decisions to commit
	voting    map[string]bool           // transactions that are put to the vote
	committed map[string][]cluster.Node // transactions that not all of these have carried out
}

func open(e cluster.Env, options Options) (*server, error) {
	s := &server{
		options: options, self: e.Place.Node,
		voting: map[string]bool{}, committed: map[string][]cluster.Node{},
	}
	var err error
	if s.file, err = node.OpenLog(e.Disk, "coordinator", s.read); err != nil {
		return nil, err
	}
	bugs := commitment.Bugs{UnsyncedVotes: options.bug == noVoteSync, ShortReadLocks: options.bug == shortReadLocks}
	if s.Node, err = commitment.Open(e, patience, bugs); err != nil {
		return nil, errors.Join(err, s.file.Close())
	}
	return s, nil
}

// read takes a line of the log: "commit NAME PARTICIPANT…" or, once all of them have
// carried it out, "end NAME".
func (s *server) read(text string) error {
	words := strings.Fields(text)
	switch {
	case len(words) > 2 && words[0] == "commit":
		s.committed[words[1]] = words[2:]
	case len(words) == 2 && words[0] == "end":
		delete(s.committed, words[1])
	default:
		return fmt.Errorf("invalid decision record %.100q", text)
	}
	return nil
}

func (s *server) run(ctx context.Context, listener net.Listener) error {
	err := s.Run(ctx, listener, s, func() {
		for name, participants := range maps.Clone(s.committed) {
			s.Later(func(ctx context.Context) { s.tell(ctx, name, participants) })
		}
	})
	return errors.Join(err, s.file.Close())
}

// Coordinate implements commitment.Protocol: it is the coordinator's part of both phases.
func (s *server) Coordinate(ctx context.Context, t commitment.Transaction) commitment.State {
	s.mu.Lock()
	s.voting[t.Name] = true
	s.mu.Unlock()
	votes := s.AskAll(ctx, t.Participants, t.Request("prepare")...)
	for _, participant := range t.Participants {
		if votes[participant] != commitment.Prepared {
			s.Log(t.Name, "abort decided: %s did not vote yes", participant)
			s.mu.Lock()
			delete(s.voting, t.Name)
			s.mu.Unlock()
			s.Later(func(ctx context.Context) { s.AskAll(ctx, t.Participants, "abort", t.Name) })
			return commitment.Aborted
		}
	}
	s.Log(t.Name, "votes yes")
	if err := s.commit(t); err != nil {
		s.Log(t.Name, "the decision may not have reached the disk: %v", err)
		return commitment.Unknown
	}
	s.Log(t.Name, "commit decided")
	s.Later(func(ctx context.Context) { s.tell(ctx, t.Name, t.Participants) })
	return commitment.Committed
}

// commit makes the decision durable. Nobody is told of it before, as mu is held.
func (s *server) commit(t commitment.Transaction) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := cmp.Or(s.file.Append("commit "+t.Name+" "+strings.Join(t.Participants, " ")), s.file.Sync()); err != nil {
		return err
	}
	s.committed[t.Name] = t.Participants
	delete(s.voting, t.Name)
	return nil
}

// tell has the participants carry out a commit, however long it takes.
func (s *server) tell(ctx context.Context, name string, participants []cluster.Node) {
	for {
		states := s.AskAll(ctx, participants, "commit", name)
		participants = slices.DeleteFunc(slices.Clone(participants), func(p cluster.Node) bool { return states[p] == commitment.Committed })
		if len(participants) == 0 {
			break
		}
		if !concurrently.Sleep(ctx, patience) {
			return
		}
	}
	s.Log(name, "ended")
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.committed, name)
	s.file.Append("end " + name) // an error comes back with the next decision
	if s.file.Full() {
		s.file.Replace(s.lines)
	}
}

// lines are what the log amounts to; mu is held.
func (s *server) lines(yield func(string) bool) {
	for name, participants := range s.committed {
		if !yield("commit " + name + " " + strings.Join(participants, " ")) {
			return
		}
	}
}

// Resolve implements commitment.Protocol: a participant in doubt asks the coordinator and,
// if that does not answer, the others.
func (s *server) Resolve(ctx context.Context, t commitment.Transaction) {
	states := s.AskAll(ctx, []cluster.Node{t.Coordinator}, t.Request("ask")...)
	if states[t.Coordinator] == commitment.Unknown && !s.options.withoutStandby {
		others := slices.DeleteFunc(slices.Clone(t.Participants), func(p cluster.Node) bool { return p == s.self || p == t.Coordinator })
		states = s.AskAll(ctx, others, t.Request("ask")...)
	}
	for who, state := range states {
		if state.Decided() {
			s.Log(t.Name, "decided by %s: %s", who, state)
			s.Decide(t.Name, state) // if it cannot be written, it will be asked for again
			return
		}
	}
}

// asked returns what this node knows of a transaction, and can say for certain.
func (s *server) asked(t commitment.Transaction) (commitment.State, error) {
	if t.Coordinator != s.self {
		return s.Ask(t.Name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.committed[t.Name] != nil:
		return commitment.Committed, nil
	case s.voting[t.Name]:
		return commitment.Prepared, nil
	case s.options.bug == presumeCommit:
		return commitment.Committed, nil
	}
	return commitment.Aborted, nil
}

// Answer implements commitment.Protocol, with "ask TRANSACTION", which is answered by "state
// STATE".
func (s *server) Answer(_ context.Context, request []string) string {
	if request[0] != "ask" {
		return line.Refused("no such request: " + strings.Join(request, " "))
	}
	t, err := commitment.Parse(request[1:])
	if err != nil {
		return line.Refused(err.Error())
	}
	return commitment.Reply(s.asked(t))
}
