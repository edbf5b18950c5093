package pacing

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Leadership is a node's claim to lead a shard. It may come from a query, a log line or a probe.
type Leadership struct {
	Node  cluster.Node
	Shard string // empty if the source names no shards
	Term  uint64 // zero if unknown
}

// Current returns the claims that no claim to the same shard outranks, highest term first. Claims
// without a shard are all kept, because a lower term may belong to another shard.
func Current(claims []Leadership) []Leadership {
	current := slices.DeleteFunc(slices.Clone(claims), func(claim Leadership) bool {
		return claim.Node == "" || claim.Shard != "" && slices.ContainsFunc(claims, func(other Leadership) bool {
			return other.Shard == claim.Shard && other.Term > claim.Term
		})
	})
	slices.SortStableFunc(current, func(a, b Leadership) int { return cmp.Compare(b.Term, a.Term) })
	return current
}

// leaders is what the system has said about who leads.
type leaders struct {
	last     []Leadership // the last answer
	named    []Leadership // the last answer that named shards
	unnamed  int          // the number of claims without a shard in the first answer
	complete []Leadership // the last answer with at least that many
}

func (l *leaders) update(claims []Leadership) {
	l.last = Current(claims)
	switch {
	case slices.ContainsFunc(l.last, func(claim Leadership) bool { return claim.Shard != "" }):
		l.named = l.last
	case len(l.last) == 1 && slices.ContainsFunc(l.named, func(claim Leadership) bool { return claim.Node == l.last[0].Node }):
		l.last = l.named // the system named a leader, but the query for its shards failed
	}
	unnamed := xslices.Count(l.last, func(claim Leadership) bool { return claim.Shard == "" })
	l.unnamed = cmp.Or(l.unnamed, unnamed)
	if unnamed >= l.unnamed {
		l.complete = slices.Clone(l.last)
	}
	if l.unnamed > 1 { // a new term may be another election in the node's own shard
		for _, claims := range [][]Leadership{l.last, l.complete} {
			for i := range claims {
				claims[i].Term = 0
			}
		}
	}
}

// incumbents returns the current leaders. If the system has several shards but does not name them,
// the result includes leaders that have not answered lately: such a node may be restarting, and is
// not a new leader when it is back.
func (l *leaders) incumbents() []Leadership {
	if l.unnamed > 1 {
		return slices.Concat(l.last, l.complete)
	}
	return slices.Clone(l.last)
}

// successor returns a node that has taken over a shard from one of the victims, or "".
func successor(before, after []Leadership, victims []cluster.Node) cluster.Node {
	for _, claim := range after {
		vacated := slices.ContainsFunc(before, func(old Leadership) bool {
			return old.Shard == claim.Shard && slices.Contains(victims, old.Node)
		})
		if vacated && !slices.Contains(victims, claim.Node) && !slices.Contains(before, claim) {
			return claim.Node
		}
	}
	return ""
}
