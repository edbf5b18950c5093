package threepc

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/commitment"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// patience is how long a node may be silent until others take it for dead. The protocol
// errs if it is not.
const patience = time.Second

const (
	// coordinating is what a coordinator says that is still at work.
	coordinating commitment.State = "coordinating"
	// returned comes before the state of a participant that was down while others may have
	// decided.
	returned = "returned-"
)

// A server is a node: a participant, and a commitment.Protocol for its clients'
// transactions.
type server struct {
	*commitment.Node
	options Options
	self    cluster.Node

	mu           sync.Mutex
	coordinating map[string]bool // transactions
}

func open(e cluster.Env, options Options) (*server, error) {
	base, err := commitment.Open(e, patience, commitment.Bugs{})
	return &server{Node: base, options: options, self: e.Place.Node, coordinating: map[string]bool{}}, err
}

// Coordinate implements commitment.Protocol: it is the coordinator's part of all phases.
func (s *server) Coordinate(ctx context.Context, t commitment.Transaction) commitment.State {
	s.busy(t.Name, true)
	defer s.busy(t.Name, false)
	votes := s.AskAll(ctx, t.Participants, t.Request("can-commit")...)
	for _, participant := range t.Participants {
		if votes[participant] != commitment.Prepared {
			s.Log(t.Name, "abort decided: %s did not vote yes", participant)
			return s.tell(t, commitment.Aborted)
		}
	}
	s.Log(t.Name, "votes yes")
	decision := s.preCommitted(t, s.AskAll(ctx, t.Participants, "pre-commit", t.Name))
	if !decision.Decided() {
		return decision
	}
	s.Log(t.Name, "%s decided", verb(decision))
	return s.tell(t, decision)
}

// preCommitted is what follows from the acknowledgements of a pre-commit. Who does not
// answer has failed, and will ask the others when it is back. If nobody answers, nobody
// may know of the pre-commit, and what they decide is theirs alone.
func (s *server) preCommitted(t commitment.Transaction, acknowledged map[cluster.Node]commitment.State) commitment.State {
	decision := commitment.Unknown
	for _, state := range acknowledged {
		switch {
		case state.Decided(): // the others took this node for dead
			return state
		case state == commitment.PreCommitted:
			decision = commitment.Committed
		case s.options.withoutTermination:
			return commitment.Aborted
		}
	}
	return decision
}

func (s *server) busy(name string, begins bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if begins {
		s.coordinating[name] = true
	} else {
		delete(s.coordinating, name)
	}
}

func verb(decision commitment.State) string {
	if decision == commitment.Committed {
		return "commit"
	}
	return "abort"
}

// tell has the participants carry out a decision. Who does not hear of it will ask.
func (s *server) tell(t commitment.Transaction, decision commitment.State) commitment.State {
	request := map[commitment.State]string{commitment.Committed: "do-commit", commitment.Aborted: "abort"}[decision]
	s.Later(func(ctx context.Context) { s.AskAll(ctx, t.Participants, request, t.Name) })
	return decision
}

// Resolve implements commitment.Protocol: it is the termination protocol.
func (s *server) Resolve(ctx context.Context, t commitment.Transaction) {
	if s.options.withoutTermination {
		s.alone(t)
		return
	}
	if s.AskAll(ctx, []cluster.Node{t.Coordinator}, "coordinates", t.Name)[t.Coordinator] == coordinating {
		return
	}
	decision, leads := terminate(s.self, t.Participants, s.AskAll(ctx, t.Participants, "report", t.Name))
	switch {
	case !decision.Decided():
	case !leads: // it learns what others have decided
		s.Decide(t.Name, decision)
	default:
		if decision == commitment.Committed {
			s.AskAll(ctx, t.Participants, "pre-commit", t.Name)
		}
		s.Log(t.Name, "%s decided by survivors", verb(decision))
		s.tell(t, decision)
	}
}

// terminate returns the decision that follows from what the participants report, and
// whether this one leads, so that it is to tell the others; Unknown if another one leads.
// Those that have returned have no say, unless all have, and all are there.
func terminate(self cluster.Node, participants []cluster.Node, states map[cluster.Node]commitment.State) (decision commitment.State, leads bool) {
	allReturned := !slices.ContainsFunc(participants, func(p cluster.Node) bool { return !strings.HasPrefix(string(states[p]), returned) })
	var survivors []cluster.Node
	decision = commitment.Aborted
	for _, participant := range participants {
		state := states[participant]
		if allReturned {
			state = state[len(returned):]
		}
		switch state {
		case commitment.Committed, commitment.Aborted:
			return state, false
		case commitment.PreCommitted:
			decision = commitment.Committed
			survivors = append(survivors, participant)
		case commitment.Prepared:
			survivors = append(survivors, participant)
		}
	}
	if len(survivors) == 0 || survivors[0] != self {
		return commitment.Unknown, false
	}
	return decision, true
}

// alone decides by time-out.
func (s *server) alone(t commitment.Transaction) {
	decision := commitment.Aborted
	if state, err := s.Ask(t.Name); err == nil && state == commitment.PreCommitted {
		decision = commitment.Committed
	}
	s.Log(t.Name, "%s decided by time-out", verb(decision))
	s.Decide(t.Name, decision)
}

// Answer implements commitment.Protocol, with
//
//	pre-commit NAME     state STATE
//	coordinates NAME    state coordinating | state unknown
//	report NAME         state STATE | state returned-STATE
func (s *server) Answer(_ context.Context, request []string) string {
	if len(request) != 2 {
		return line.Refused("want a request and the name of a transaction")
	}
	name := request[1]
	switch request[0] {
	case "pre-commit":
		return commitment.Reply(s.Decide(name, commitment.PreCommitted))
	case "coordinates":
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.coordinating[name] {
			return commitment.Reply(coordinating, nil)
		}
		return commitment.Reply(commitment.Unknown, nil)
	case "report":
		back := s.Returned(name) // asked first, as a decision may come in between
		state, err := s.Ask(name)
		if back && !state.Decided() {
			state = returned + state
		}
		return commitment.Reply(state, err)
	}
	return line.Refused("no such request: " + request[0])
}
