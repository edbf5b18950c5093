package sequential

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
)

// A beam looks for an order by extending only the most promising prefixes, one write at a time. It
// can find an order but not refute one. It complements the exact search where values repeat: there
// a wrong choice of a source shows only much later, and the conflict says little about its cause.
//
// The cost of a prefix is the sum, over the required nodes that it lacks, of a weight that falls
// exponentially along the guessed order. So the best prefix leaves the least behind.
type beam struct {
	*searcher
	width   int
	weights []float64  // by distance in the guessed order
	at      []*variant // the one that the prefix holds, and its ancestors, by depth
	// required and optional are the sources of each value and register, in guessed order.
	required, optional [][]int32
}

// A variant is a prefix: that of its parent, one write, and all reads that fit then.
type variant struct {
	parent        *variant
	write         int32
	depth, length int
	next          int32 // as in search
	hash          uint64
	cost          float64
	born          int // orders the variants of one depth so that relatives are neighbors
}

const (
	// reach is how far a beam looks along the guessed order, in multiples of its scale.
	reach = 8
	// branches bounds the writes that extend one variant.
	branches = 12
)

// newBeam returns a beam whose weights fall by a factor of e every scale nodes.
func newBeam(g *graph, guess []int32, width, scale int) *beam {
	b := &beam{searcher: newSearch(g, guess), width: width, weights: make([]float64, reach*scale)}
	for i := range b.weights {
		b.weights[i] = math.Exp(-float64(i) / float64(scale))
	}
	for _, sources := range b.sources {
		b.required = append(b.required, slices.DeleteFunc(slices.Clone(sources), func(i int32) bool { return g.nodes[i].optional }))
		b.optional = append(b.optional, slices.DeleteFunc(slices.Clone(sources), func(i int32) bool { return !g.nodes[i].optional }))
	}
	return b
}

// run reports whether it found an order. It subtracts its work from effort.
func (b *beam) run(ctx context.Context, effort *int) bool {
	b.effort = *effort
	defer func() { *effort = b.effort }()
	b.pushReads()
	b.at = []*variant{{length: len(b.placed)}}
	level, seen := slices.Clone(b.at), map[uint64]bool{}
	for len(level) > 0 && b.effort > 0 && ctx.Err() == nil {
		base := slices.MinFunc(level, func(x, y *variant) int { return cmp.Compare(x.next, y.next) }).next
		var children []*variant
		clear(seen)
		for _, v := range level {
			b.moveTo(v)
			if int(v.next) == len(b.guess) {
				return true
			}
			writes, cost := b.extensions(v, base)
			for _, w := range writes {
				if child := b.extend(v, w, cost, base); !seen[child.hash] {
					child.born, seen[child.hash] = len(children), true
					children = append(children, child)
				}
			}
		}
		b.effort -= 8 * len(children)
		slices.SortFunc(children, func(x, y *variant) int { return cmp.Or(cmp.Compare(x.cost, y.cost), cmp.Compare(x.born, y.born)) })
		level = children[:min(len(children), b.width)]
		slices.SortFunc(level, func(x, y *variant) int { return cmp.Compare(x.born, y.born) })
	}
	return false
}

// moveTo makes the prefix that of a variant, and brings the variant's next up to date.
func (b *beam) moveTo(v *variant) {
	if v.depth >= len(b.at) || b.at[v.depth] != v {
		b.moveTo(v.parent)
		b.push(v.write)
		b.effort -= 1 + b.pushReads()
		b.at = append(b.at, v)
		for int(v.next) < len(b.guess) && (b.has(b.guess[v.next]) || b.nodes[b.guess[v.next]].optional) {
			v.next++
		}
	}
	b.at = b.at[:v.depth+1]
	b.cut(v.length)
}

func (b *beam) cut(length int) {
	for ; len(b.placed) > length; b.effort-- {
		b.pop()
	}
}

func (b *beam) weight(i, base int32) float64 {
	if distance := int(b.rank[i] - base); !b.nodes[i].optional && distance < len(b.weights) {
		return b.weights[distance]
	}
	return 0
}

// extensions returns the writes to try after the current variant, and its cost. These are the first
// writes that can come next, and a source for each of the first nodes that wait for a value.
func (b *beam) extensions(v *variant, base int32) (writes []int32, cost float64) {
	ahead := b.guess[v.next:min(len(b.guess), int(v.next)+len(b.weights))]
	b.effort -= len(ahead) / 4
	for _, i := range ahead {
		n := &b.nodes[i]
		if b.has(i) || n.optional {
			continue
		}
		cost += b.weight(i, base)
		if len(writes) >= branches || b.missing[i] > 0 {
			continue
		}
		if !b.fits(i) {
			required := b.required[b.list(n)]
			required = required[sort.Search(len(required), func(k int) bool { return b.rank[required[k]] >= v.next }):]
			i = b.firstFree(required[:min(len(required), len(b.weights))])
			if i == none {
				i = b.firstFree(b.optional[b.list(n)])
			}
		}
		if i != none && b.isFree(i) && !slices.Contains(writes, i) {
			writes = append(writes, i)
		}
	}
	return writes, cost
}

// isFree reports whether a write can come next.
func (b *beam) isFree(w int32) bool {
	if b.has(w) || b.missing[w] > 0 || !b.fits(w) {
		return false
	}
	_, blocked := b.obstacle(w, nil)
	return !blocked
}

// firstFree returns the first write that can come next and changes its register, or none.
func (b *beam) firstFree(writes []int32) int32 {
	for k, w := range writes {
		if n := &b.nodes[w]; b.isFree(w) && n.to != b.held(n.register) {
			b.effort -= k / 4
			return w
		}
	}
	b.effort -= len(writes) / 4
	return none
}

// extend returns the child of the current variant for one write, and leaves the prefix as it was.
func (b *beam) extend(v *variant, write int32, cost float64, base int32) *variant {
	n := &b.nodes[write]
	child := &variant{parent: v, write: write, depth: v.depth + 1, next: v.next, cost: cost}
	child.hash = v.hash ^ scatter(^uint64(b.held(n.register))) ^ scatter(^uint64(n.to))
	b.push(write)
	b.effort -= 1 + b.pushReads()
	child.length = len(b.placed)
	for _, i := range b.placed[v.length:] {
		child.hash ^= scatter(uint64(i))
		child.cost -= b.weight(i, base)
	}
	b.cut(v.length)
	return child
}

// scatter is a bijection whose results look random (Steele, Lea & Flood, "Fast splittable
// pseudorandom number generators", OOPSLA 2014: SplitMix64).
func scatter(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
