package sequential

import (
	"cmp"
	"math"
	"slices"
)

// A Precedence lists the direct predecessors of each node. The first nodes are operations. The
// others are auxiliary: each stands for all of its predecessors, which keeps the size linear.
type Precedence [][]int32

// NoNode is a node that precedes nothing.
const NoNode = none

// NoVersion is the version of an operation that reported none.
const NoVersion = math.MinInt64

// Add makes one node precede another.
func (p Precedence) Add(earlier, later int32) {
	if earlier != NoNode {
		p[later] = append(p[later], earlier)
	}
}

// Join returns a new node that follows a and b.
func (p *Precedence) Join(a, b int32) int32 {
	joined := int32(len(*p))
	*p = append(*p, nil)
	p.Add(a, joined)
	p.Add(b, joined)
	return joined
}

// InSessions returns the order of each session.
func InSessions(operations []Operation) Precedence {
	p := make(Precedence, len(operations))
	last := map[int32]int32{}
	for i, o := range operations {
		if previous, ok := last[o.Session]; ok {
			p.Add(previous, int32(i))
		}
		last[o.Session] = int32(i)
	}
	return p
}

// AddVersions orders the operations of each register by their versions, a write before the reads
// of its version. If a version has two writes or two values, they precede each other.
func (p *Precedence) AddVersions(operations []Operation, version func(i int32) int64) {
	var nodes []int32
	for i := range int32(len(operations)) {
		if version(i) != NoVersion {
			nodes = append(nodes, i)
		}
	}
	slices.SortStableFunc(nodes, func(i, j int32) int {
		a, b := &operations[i], &operations[j]
		return cmp.Or(cmp.Compare(a.Register, b.Register), cmp.Compare(version(i), version(j)), cmp.Compare(b.To, a.To))
	})
	first, older, all := int32(NoNode), int32(NoNode), int32(NoNode) // of the current version and register
	for _, i := range nodes {
		o := &operations[i]
		switch {
		case first == NoNode || operations[first].Register != o.Register:
			first, older, all = i, NoNode, NoNode
		case version(first) != version(i):
			first, older = i, all
		case o.Writes() || o.From != operations[first].value():
			p.Add(i, first)
			p.Add(first, i)
		case operations[first].Writes():
			p.Add(first, i)
		}
		p.Add(older, i)
		all = p.Join(all, i)
	}
}

// value returns what the register holds after the operation.
func (o Operation) value() int32 {
	if o.Writes() {
		return o.To
	}
	return o.From
}
