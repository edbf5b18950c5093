package fromfile

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// leaderQuery translates a leader key. It returns nil if that is not set.
func (s *system) leaderQuery(key inquiry) *description.LeaderQuery {
	if key == (inquiry{}) {
		return nil
	}
	ask := func(ctx context.Context, c cluster.Cluster, node cluster.Node) ([]harness.Leadership, error) {
		words, err := s.askLeader(ctx, c, node, key)
		if errors.Is(err, harness.ErrPrecondition) { // The answer is no.
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		return parseClaims(node, words)
	}
	return &description.LeaderQuery{Ask: ask, AtMainPort: key.step != nil && key.step.goesToMainPort()}
}

// goesToMainPort reports whether the step is a request to a node's own address.
func (s *step) goesToMainPort() bool {
	return (!s.HTTP.isEmpty() || len(s.Redis) > 0) && s.Address.source == ""
}

// askLeader returns the words of a node's answer after ok.
func (s *system) askLeader(ctx context.Context, c cluster.Cluster, node cluster.Node, key inquiry) ([]string, error) {
	a := s.newAsker(c)
	defer a.close()
	if runenv.Of(c) == nil { // No run ends this session.
		defer a.session.leaders.close()
	}
	if key.word == byClient {
		return a.session.leaders.ask(ctx, s.seat(c, node))
	}
	return a.ask(ctx, key.step, s.question(c, node))
}

// parseClaims reads what follows ok in a node's answer: nothing, TERM, or SHARD=TERM for each shard that it leads.
func parseClaims(node cluster.Node, words []string) ([]harness.Leadership, error) {
	if len(words) == 0 {
		return []harness.Leadership{{Node: node}}, nil
	}
	if !strings.Contains(words[0], "=") {
		term, err := termOf(words[0])
		return []harness.Leadership{{Node: node, Term: uint64(term)}}, err
	}
	claims := make([]harness.Leadership, len(words))
	for i, word := range words {
		shard, number, found := strings.CutLast(word, "=")
		term, err := termOf(number)
		if !found || shard == "" || err != nil {
			return nil, fmt.Errorf("invalid word %.60q in the answer to the leader query (want SHARD=TERM, such as orders=3)", word)
		}
		claims[i] = harness.Leadership{Node: node, Shard: shard, Term: uint64(term)}
	}
	return claims, nil
}
