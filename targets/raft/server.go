package raft

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/targets/internal/consensus"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

const (
	enqueueTimeout   = consensus.EnqueueTimeout
	heartbeatTimeout = consensus.HeartbeatTimeout
)

// Node runs one node until standard input ends. Its arguments are
// those of node.Args.
func Node(args []string) error { return node.Run("raft", args, run) }

// A server is one member of the cluster, as clients see it.
type server struct {
	name    string
	options Options
	store   *store
	raft    *consensus.Member
	lease   *lease

	expiring   sync.Once // starts expireLeases
	background sync.WaitGroup
}

// run serves until ctx ends.
func run(ctx context.Context, listener net.Listener, e cluster.Env, chosen string) (err error) {
	options, err := ParseOptions(chosen)
	if err != nil {
		return err
	}
	disk, err := consensus.Open(e, describe)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()

	if options.Reads == Lease {
		// Whatever this node promised before it was killed, it keeps.
		if !concurrently.Sleep(ctx, heartbeatTimeout) {
			return nil
		}
	}
	joined := plant(options.Bug, disk)
	s := &server{name: e.Place.Node, options: options, store: newStore(options.Bug), lease: &lease{now: e.Now}}
	if options.Bug == wallClockExpiry {
		s.store.keys.now = e.Now
	}
	defer s.background.Wait()
	if s.raft, err = consensus.Join(listener, e, disk, s.store); err != nil {
		return err
	}
	joined(s.raft)
	if options.fastHeartbeats() {
		s.raft.UseFastHeartbeats()
	}
	if err = s.raft.Serve(ctx, s.serve); err == nil && options.Bug == lossyStop {
		return dropTail(disk)
	}
	return err
}

// serve answers one client until it leaves.
func (s *server) serve(ctx context.Context, client net.Conn) {
	conn := line.New(client)
	for {
		request, err := conn.Receive()
		if err != nil {
			return
		}
		if request[0] == kvVerb {
			if !s.serveKV(ctx, conn, request) {
				return
			}
		} else if err := conn.Send(s.answer(ctx, request, line.IsRead(request[0]))); err != nil {
			return
		}
	}
}

// answer carries out a request: those of package line, and
//
//	barrier            ok, once the leader has applied all that was before
//	leader             leader NODE TERM
//	members            members NODE…, as this node believes
//	state              state TERM LEADS APPLIED HASH
//	join NODE          ok, once it is a member
//	leave NODE         ok, once it is none
//	hand-over NODE     ok, once this node has given up the leadership
//	snapshot           ok, once this node has saved one
func (s *server) answer(ctx context.Context, request []string, isRead bool) string {
	verb := request[0]
	local := func() string { return s.store.read(request) }

	if isRead && s.options.Reads == Lease {
		if result, ok := s.lease.read(s.raft.CurrentTerm, local); ok {
			return result
		}
	}
	leads := s.raft.State() == hraft.Leader
	_, leader := s.raft.LeaderWithID()
	switch {
	case verb == "state":
		return s.raft.ProbeReply(s.store.probe())
	case verb == "members":
		return strings.Join(append([]string{verb}, s.raft.Members()...), " ")
	case verb == "snapshot":
		return outcome(s.raft.TakeSnapshot(ctx))
	case isRead && s.options.Reads == Any:
		return local()
	case isRead && s.options.Reads == Local && leads:
		return local()
	case isRead && s.options.Bug == staleFollower && !leads && leader == "":
		return local()

	case !leads && (leader == "" || string(leader) == s.name):
		return line.Refused("no leader known")
	case verb == "leader":
		return fmt.Sprint("leader ", leader, " ", s.raft.CurrentTerm())
	case !leads:
		return line.Moved(string(leader))

	case isRead:
		return s.read(ctx, local)
	case verb == "barrier":
		return outcome(s.raft.Barrier(enqueueTimeout).Error())
	case (verb == consensus.Joins || verb == consensus.Leaves) && len(request) == 2:
		return outcome(s.raft.Change(verb, request[1]))
	case verb == "hand-over" && len(request) == 2:
		return outcome(s.raft.Transfer(ctx, request[1]))
	default:
		return s.propose(request)
	}
}

// read returns what query returns, or why it may not.
func (s *server) read(ctx context.Context, query func() string) (result string) {
	asked := s.lease.now()
	term, err := s.raft.Read(ctx, func() { result = query() })
	if err != nil {
		return line.Refused(err.Error())
	}
	s.lease.extend(term, asked)
	return result
}

// propose appends a command to the log, and answers when this node has applied
// it.
func (s *server) propose(request []string) string {
	// A dry run on nothing tells whether it is a command.
	empty := newState()
	if reply := empty.answer(empty, request); request[0] != kvVerb && strings.HasPrefix(reply, "refused") {
		return reply
	}
	command := []byte(strings.Join(request, " "))
	switch s.options.Bug {
	case AckBeforeCommit:
		return s.ackBeforeCommit(command)
	case DoubleApply:
		return s.doubleApply(command)
	case lossyTransfer:
		return s.ackDuringTransfer(request[0], command)
	case earlyReads:
		return s.readEarly(request, command)
	}
	return await(s.raft.Apply(command, enqueueTimeout))
}

// await returns the reply of the state machine.
func await(future hraft.ApplyFuture) string {
	if err := future.Error(); err != nil {
		return outcome(err)
	}
	return future.Response().(string)
}

// outcome tells errors that promise that nothing was or will be appended from
// all others.
func outcome(err error) string {
	switch {
	case err == nil:
		return "ok"
	case consensus.Refused(err):
		return line.Refused(err.Error())
	default:
		return "failed " + strings.Join(strings.Fields(err.Error()), " ")
	}
}
