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
	// takeovers has the last observed failover of each node and shard, until the node takes the shard over again.
	takeovers []takeover
}

// A takeover is a failover from one claim to another node.
type takeover struct {
	from Leadership
	to   cluster.Node
}

// tookOver takes note that a node has replaced the victims, which were among the leaders before.
func (l *leaders) tookOver(node cluster.Node, before []Leadership, victims []cluster.Node) {
	if l.unnamed > 1 { // A victim may still lead another shard.
		return
	}
	for _, old := range before {
		if !slices.Contains(victims, old.Node) || !leads(l.last, node, old.Shard) {
			continue
		}
		l.takeovers = slices.DeleteFunc(l.takeovers, func(t takeover) bool {
			return t.from.Shard == old.Shard && (t.from.Node == node || t.from.Node == old.Node)
		})
		l.takeovers = append(l.takeovers, takeover{old, node})
	}
}

// withoutDeposed leaves out each claim that another node has taken over and still makes.
func (l *leaders) withoutDeposed(claims []Leadership) []Leadership {
	return xslices.Filter(claims, func(claim Leadership) bool {
		return !slices.ContainsFunc(l.takeovers, func(t takeover) bool {
			return t.from == claim && leads(claims, t.to, claim.Shard)
		})
	})
}

// withoutResigned leaves out the deposed leaders that no longer claim to lead, so that one can be seen to be elected again.
func (l *leaders) withoutResigned(claims []Leadership) []Leadership {
	current := l.withoutDeposed(claims)
	return xslices.Filter(claims, func(claim Leadership) bool {
		return slices.Contains(current, claim) || slices.Contains(l.last, claim)
	})
}

func leads(claims []Leadership, node cluster.Node, shard string) bool {
	return slices.ContainsFunc(claims, func(claim Leadership) bool { return claim.Node == node && claim.Shard == shard })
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
