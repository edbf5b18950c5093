package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/leadership"
	"github.com/rashomon-io/rashomon/internal/world/runenv"
)

// leader is harness.Target.Leader. It chooses a shard at random, so that faults reach all of them,
// and returns the node that leads it in the highest term.
func (s *system) leader(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
	claims, err := s.leaderships(ctx, c)
	if err != nil {
		return "", err
	}
	return newest(claims, claims[rand.N(len(claims))].Shard).Node, nil
}

// leaders is harness.Target.Leaders. The nodes in the highest term come first. A deposed leader is
// left out only if it names its shard: otherwise a lower term may be that of another shard.
func (s *system) leaders(ctx context.Context, c cluster.Cluster) ([]cluster.Node, error) {
	claims, err := s.leaderships(ctx, c)
	leaders := xslices.FilterMap(claims, func(claim harness.Leadership) (cluster.Node, bool) {
		deposed := claim.Shard != "" && claim.Term < newest(claims, claim.Shard).Term
		return claim.Node, !deposed
	})
	return xslices.Distinct(leaders), err
}

// newest returns the first of the claims to a shard, of which there must be one.
func newest(claims []harness.Leadership, shard string) harness.Leadership {
	return claims[slices.IndexFunc(claims, func(claim harness.Leadership) bool { return claim.Shard == shard })]
}

// leaderships is harness.Target.Leaderships. It returns at least one claim, highest term first, or an error.
func (s *system) leaderships(ctx context.Context, c cluster.Cluster) ([]harness.Leadership, error) {
	type response struct {
		node   cluster.Node
		claims []harness.Leadership
		err    error
	}
	a := s.newAsker(c)
	defer a.close()
	if runenv.Of(c) == nil { // No run ends this session.
		defer a.session.leaders.close()
	}
	var claims []harness.Leadership
	var failure, denial error
	asked := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return s.asksLeadership(s.roleOf(c, node)) })
	for _, r := range concurrently.Map(asked, func(node cluster.Node) response {
		own := s.roleOf(c, node)
		claims, err := s.askLeadership(ctx, a, node, own.Leader)
		for i := 0; i < len(claims) && own.Leader != nil; i++ {
			claims[i].Shard = strings.TrimSuffix(own.Name+"/"+claims[i].Shard, "/") // Each role has leaders of its own.
		}
		return response{node, claims, err}
	}) {
		switch {
		case errors.Is(r.err, harness.ErrPrecondition):
			denial = cmp.Or(denial, fmt.Errorf("%s reports that it is not the leader", r.node))
		case r.err != nil:
			failure = fmt.Errorf("%s: %w", r.node, r.err)
		default:
			claims = append(claims, r.claims...)
		}
	}
	switch {
	case len(claims) > 0:
	case failure != nil:
		return nil, fmt.Errorf("no node reports being the leader; %w", failure)
	default:
		return nil, fmt.Errorf("%w; %w", leadership.ErrNoLeader, denial)
	}
	slices.SortStableFunc(claims, func(a, b harness.Leadership) int { return cmp.Compare(b.Term, a.Term) })
	return claims, nil
}

func (f *file) asksLeadership(r role) bool {
	return r.Leader != nil || f.Leader != (inquiry{}) && !r.Dependency
}

// askLeadership reads a node's answer: ok, ok TERM, or ok followed by SHARD=TERM for each shard that it leads.
func (s *system) askLeadership(ctx context.Context, a *asker, node cluster.Node, ofRole *step) ([]harness.Leadership, error) {
	var words []string
	var err error
	if s.Leader.word == byClient && ofRole == nil {
		words, err = a.session.leaders.ask(ctx, s.seat(a.cluster, node))
	} else {
		words, err = a.ask(ctx, cmp.Or(ofRole, s.Leader.step), s.question(a.cluster, node))
	}
	if err != nil || len(words) == 0 {
		return []harness.Leadership{{Node: node}}, err
	}
	if !strings.Contains(words[0], "=") {
		term, err := termOf(words[0])
		return []harness.Leadership{{Node: node, Term: uint64(term)}}, err
	}
	claims := make([]harness.Leadership, len(words))
	for i, word := range words {
		last := strings.LastIndexByte(word, '=')
		shard := word[:max(last, 0)]
		term, err := termOf(word[last+1:])
		if shard == "" || err != nil {
			return nil, fmt.Errorf("invalid word %.60q in the answer to the leader query (want SHARD=TERM, such as orders=3)", word)
		}
		claims[i] = harness.Leadership{Node: node, Shard: shard, Term: uint64(term)}
	}
	return claims, nil
}

func (f *file) roleOf(c cluster.Cluster, node cluster.Node) role {
	return xslices.Find(f.Roles, func(r role) bool { return r.Name == c.Role(node) })
}
