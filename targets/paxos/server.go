package paxos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

const (
	pingEvery = 50 * time.Millisecond
	// absence is how long a node has not answered that counts as gone.
	absence = 300 * time.Millisecond
)

// A server is a node.
type server struct {
	*acceptor
	*proposer
}

// run serves until ctx ends.
func run(ctx context.Context, listener net.Listener, e cluster.Env, chosen string) error {
	options, err := ParseOptions(chosen)
	if err != nil {
		return err
	}
	acceptor, err := openAcceptor(e.Disk, options.bug)
	if err != nil {
		return err
	}
	quorum := &quorum{own: acceptor, peers: map[cluster.Node]*line.Peer{}}
	s := server{acceptor, &proposer{
		options: options, log: node.Logger(e), self: e.Place.Node, nodes: slices.Sorted(maps.Keys(e.Place.Peers)),
		quorum: quorum,
	}}
	s.proposer.log.Printf("starts with %d keys", len(acceptor.votes))

	ctx, cancel := context.WithCancel(ctx)
	for _, name := range node.Others(e.Place) {
		peer := line.NewPeer(e, name)
		defer peer.Close()
		quorum.peers[name] = peer
		quorum.calls.Go(func() { ping(ctx, peer) })
	}
	err = line.Serve(ctx, listener, s.serve)
	cancel()
	quorum.calls.Wait()
	return errors.Join(err, acceptor.log.Close())
}

// ping has a peer show that it is there, until ctx ends.
func ping(ctx context.Context, peer *line.Peer) {
	once := func() { insist(ctx, peer, []string{"ping"}) }
	once()
	concurrently.Every(ctx, pingEvery, once)
}

// serve answers one connection, of a client or a peer.
func (s server) serve(ctx context.Context, conn *line.Conn) {
	conn.Respond(func(request []string) string { return s.reply(ctx, request) })
}

// reply carries out a request: those of package line, those to an acceptor, and
//
//	ping      pong
//	leader    leader NODE PRESENT, which is how many proposers answer this node
func (s server) reply(ctx context.Context, request []string) string {
	switch request[0] {
	case "ping":
		return "pong"
	case "prepare", "accept":
		return s.answer(request)
	}
	switch delegate, present := s.delegate(); {
	case present == 0:
		return line.Refused("no proposer is reachable")
	case request[0] == "leader":
		return fmt.Sprint("leader ", delegate, " ", present)
	case delegate != s.self:
		return line.Moved(delegate)
	}
	return s.decide(ctx, request)
}

// delegate returns the node that proposes for this one's clients, and how many could.
//
// The leader is the last by name of the proposers that answer, as the president was of the
// priests in the Chamber ("The Part-Time Parliament", 2.4).
func (s server) delegate() (node cluster.Node, present int) {
	proposers := slices.Clone(s.nodes)
	if n := s.options.proposers; 0 < n && n < len(s.nodes) {
		proposers = proposers[:n]
	}
	proposers = slices.DeleteFunc(proposers, func(node cluster.Node) bool {
		return node != s.self && !s.quorum.peers[node].Answered(absence)
	})
	present = len(proposers)
	switch {
	case present == 0:
		return "", 0
	case s.options.Leader:
		return proposers[present-1], present
	case slices.Contains(proposers, s.self):
		return s.self, present
	}
	return proposers[slices.Index(s.nodes, s.self)%present], present // clients are divided
}
