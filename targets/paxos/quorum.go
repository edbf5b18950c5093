package paxos

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

const (
	// patience bounds how long an acceptor's answer is waited for.
	patience = 500 * time.Millisecond
	// retryAfter is when one is asked again that could not be reached; it doubles each time.
	retryAfter = 25 * time.Millisecond
)

// A quorum is all acceptors, of whom a majority suffices.
type quorum struct {
	own   *acceptor
	peers map[cluster.Node]*line.Peer
	calls sync.WaitGroup // which may last longer than ask, by up to patience
}

// ask returns the answers of a majority as soon as it has granted the request. If somebody
// has promised a higher ballot it returns that instead, since "it is probably a good idea
// to abandon a proposal if some proposer has begun trying to issue a higher-numbered one"
// ("Paxos Made Simple", 2.2).
func (q *quorum) ask(ctx context.Context, request []string) (granted [][]string, higher int64) {
	nodes := len(q.peers) + 1
	answers := make(chan []string, nodes)
	for _, peer := range q.peers {
		q.calls.Go(func() { answers <- insist(ctx, peer, request) })
	}
	answers <- strings.Fields(q.own.answer(request))
	for range nodes {
		answer := <-answers
		switch {
		case len(answer) == 0:
		case answer[0] == "promised" || answer[0] == "accepted":
			if granted = append(granted, answer); len(granted) > nodes/2 {
				return granted, 0
			}
		case answer[0] == "higher":
			if ballots, err := line.Numbers(answer[1:]); err == nil {
				return nil, ballots[0]
			}
		}
	}
	return nil, 0
}

// insist calls a peer until it answers, or returns nil. One that is killed meanwhile may
// be asked twice.
func insist(ctx context.Context, peer *line.Peer, request []string) []string {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for wait := retryAfter; ; wait *= 2 {
		if reply, err := peer.Call(ctx, request...); err == nil {
			return reply
		}
		if !concurrently.Sleep(ctx, wait) {
			return nil
		}
	}
}
