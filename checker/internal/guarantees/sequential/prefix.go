package sequential

import "slices"

// A prefix is the beginning of an order. Nodes are added at its end and removed from there.
type prefix struct {
	*graph
	placed   []int32
	position []int32 // of each node in placed, or none
	missing  []int32 // for each node, how many predecessors are not placed
	current  []int32 // the last write of each register, or none
	replaced []int32 // for each placed write, the one before it in its register

	// waiting are the nodes that write nothing and whose predecessors are placed, in the lists
	// that list assigns. Slot is the index of each in its list.
	waiting [][]int32
	slot    []int32
	changed []int // lists that may have a node that fits
}

func newPrefix(g *graph) prefix {
	n := len(g.nodes)
	p := prefix{
		graph: g, position: make([]int32, n), missing: make([]int32, n), replaced: make([]int32, n), slot: make([]int32, n),
		current: make([]int32, len(g.initial)), waiting: make([][]int32, len(g.writers)+len(g.initial)+1),
	}
	for x := range p.current {
		p.current[x] = none
	}
	for i := range int32(n) {
		p.position[i], p.missing[i] = none, int32(len(g.before[i]))
		if p.missing[i] == 0 {
			p.wait(i)
		}
	}
	return p
}

func (p *prefix) has(i int32) bool { return p.position[i] != none }

// order returns the operations of the prefix, without the auxiliary nodes.
func (p *prefix) order() []int32 {
	return slices.DeleteFunc(slices.Clone(p.placed), func(i int32) bool { return int(i) >= p.operations })
}

// held returns the value of a register at the end of the prefix.
func (p *prefix) held(x int32) int32 {
	if w := p.current[x]; w != none {
		return p.nodes[w].to
	}
	return p.initial[x]
}

// fits reports whether the node would observe what it did.
func (p *prefix) fits(i int32) bool {
	n := &p.nodes[i]
	return n.from == none || (p.held(n.register) == n.from) != n.not
}

// list returns where a node waits: with the reads of its value, with the failed
// compare-and-sets of its register, or with the auxiliary nodes.
func (p *prefix) list(n *node) int {
	switch {
	case n.from == none:
		return len(p.waiting) - 1
	case n.not:
		return len(p.writers) + int(n.register)
	}
	return int(n.from)
}

func (p *prefix) wait(i int32) {
	if n := &p.nodes[i]; n.to == none {
		l := p.list(n)
		p.slot[i], p.waiting[l] = int32(len(p.waiting[l])), append(p.waiting[l], i)
		if p.fits(i) {
			p.changed = append(p.changed, l)
		}
	}
}

func (p *prefix) stopWaiting(i int32) {
	if n := &p.nodes[i]; n.to == none {
		l := p.list(n)
		last := p.waiting[l][len(p.waiting[l])-1]
		p.waiting[l][p.slot[i]], p.slot[last] = last, p.slot[i]
		p.waiting[l] = p.waiting[l][:len(p.waiting[l])-1]
	}
}

// push appends a node that fits and whose predecessors are placed.
func (p *prefix) push(i int32) {
	p.position[i], p.placed = int32(len(p.placed)), append(p.placed, i)
	p.stopWaiting(i)
	if n := &p.nodes[i]; n.to != none {
		p.replaced[i], p.current[n.register] = p.current[n.register], i
		p.changed = append(p.changed, int(n.to), len(p.writers)+int(n.register))
	}
	for _, next := range p.after[i] {
		p.missing[next]--
		if p.missing[next] == 0 {
			p.wait(next)
		}
	}
}

// pushReads appends nodes that write nothing as long as any fits. That never loses an order,
// because they change no register. It returns how many nodes it examined.
func (p *prefix) pushReads() (effort int) {
	for len(p.changed) > 0 {
		l := p.changed[len(p.changed)-1]
		p.changed = p.changed[:len(p.changed)-1]
		for k := 0; k < len(p.waiting[l]); effort++ {
			if i := p.waiting[l][k]; p.fits(i) {
				p.push(i)
			} else {
				k++
			}
		}
	}
	return effort
}

// pop removes the last node and returns it.
func (p *prefix) pop() int32 {
	i := p.placed[len(p.placed)-1]
	p.position[i], p.placed = none, p.placed[:len(p.placed)-1]
	for _, next := range p.after[i] {
		p.missing[next]++
		if p.missing[next] == 1 {
			p.stopWaiting(next)
		}
	}
	if n := &p.nodes[i]; n.to != none {
		p.current[n.register] = p.replaced[i]
	}
	p.wait(i)
	return i
}
