package transactions

// A literal orders two writes to a key. It is twice the index of their choice, plus one if they
// are swapped.
type literal int32

func (l literal) not() literal { return l ^ 1 }

// A choice is between the two orders of a pair of writes.
type choice struct {
	writes   [2]int32
	value    literal // the current one if assigned, else the latest
	assigned bool
	seen     bool // by learn
	depth    int32
	reason   int32      // the clause that forced it, or none
	watchers [2][]int32 // the clauses that watch each of its literals
}

// choices are the write orders that the search has assumed, and the clauses that it has learned
// from cycles. This is conflict-driven clause learning (Marques-Silva & Sakallah, "GRASP", 1999),
// except that a variable is created only when its pair of writes first matters.
type choices struct {
	all       []choice
	byWrites  map[[2]int32]int32
	clauses   [][]literal // the first two literals of each are watched
	literals  int         // in all clauses
	trail     []literal   // the true literals, in the order of assignment
	decisions []decision
	applied   int // how much of the trail has been propagated
}

// A decision records the lengths of the trail and of the schedule's arcs before a guess.
type decision struct{ trail, arcs int }

// guess returns the order to try for two writes: the one they had last, or else the given one.
func (c *choices) guess(first, second int32) literal {
	pair := [2]int32{min(first, second), max(first, second)}
	i, known := c.byWrites[pair]
	if !known {
		i = int32(len(c.all))
		c.byWrites[pair] = i
		c.all = append(c.all, choice{writes: [2]int32{first, second}, value: literal(2 * i)})
	}
	return c.all[i].value
}

// writesOf returns the writes of a literal in its order.
func (c *choices) writesOf(l literal) (first, second int32) {
	pair := c.all[l/2].writes
	return pair[l&1], pair[l&1^1]
}

func (c *choices) isTrue(l literal) bool { return c.all[l/2].assigned && c.all[l/2].value == l }

func (c *choices) assign(l literal, reason int32) {
	v := &c.all[l/2]
	v.value, v.assigned, v.depth, v.reason = l, true, int32(len(c.decisions)), reason
	c.trail = append(c.trail, l)
}

func (c *choices) watch(l literal, clause int32) {
	watchers := &c.all[l/2].watchers[l&1]
	*watchers = append(*watchers, clause)
}

// imply assigns what the clauses force now that l is true. It returns a clause whose literals are
// all false, or nil, and the number of clauses visited.
func (c *choices) imply(l literal) (conflict []literal, work int) {
	l = l.not()
	watchers := &c.all[l/2].watchers[l&1]
	work = len(*watchers)
	kept := (*watchers)[:0]
	for _, id := range *watchers {
		clause := c.clauses[id]
		if clause[0] == l {
			clause[0], clause[1] = clause[1], l
		}
		if conflict != nil || c.isTrue(clause[0]) {
			kept = append(kept, id)
			continue
		}
		other := 2
		for other < len(clause) && c.isTrue(clause[other].not()) {
			other++
		}
		if other < len(clause) {
			clause[1], clause[other] = clause[other], l
			c.watch(clause[1], id)
			continue
		}
		kept = append(kept, id)
		if c.isTrue(clause[0].not()) {
			conflict = clause
		} else {
			c.assign(clause[0], id)
		}
	}
	*watchers = kept
	return conflict, work
}

// learn resolves a conflict into a clause whose first literal is the only one that depends on the
// latest decision. It returns the number of decisions at which the clause forces that literal.
func (c *choices) learn(conflict []literal) (clause []literal, depth int) {
	clause = []literal{none}
	pending := 0
	for i := len(c.trail) - 1; ; i-- {
		for _, l := range conflict {
			v := &c.all[l/2]
			if v.seen || v.depth == 0 {
				continue
			}
			v.seen = true
			if int(v.depth) == len(c.decisions) {
				pending++
			} else {
				clause = append(clause, l)
			}
		}
		for !c.all[c.trail[i]/2].seen {
			i--
		}
		v := &c.all[c.trail[i]/2]
		v.seen = false
		pending--
		if pending == 0 {
			clause[0] = c.trail[i].not()
			break
		}
		conflict = c.clauses[v.reason][1:]
	}
	for i := 1; i < len(clause); i++ {
		v := &c.all[clause[i]/2]
		v.seen = false
		if int(v.depth) > depth {
			depth = int(v.depth)
			clause[1], clause[i] = clause[i], clause[1]
		}
	}
	return clause, depth
}

// assert stores a learned clause and assigns its first literal.
func (c *choices) assert(clause []literal) {
	if len(clause) == 1 {
		c.assign(clause[0], none)
		return
	}
	id := int32(len(c.clauses))
	c.clauses, c.literals = append(c.clauses, clause), c.literals+len(clause)
	c.watch(clause[0], id)
	c.watch(clause[1], id)
	c.assign(clause[0], id)
}

// undo keeps only the first n decisions and their consequences.
func (c *choices) undo(n int) {
	c.applied = c.decisions[n].trail
	for _, l := range c.trail[c.applied:] {
		c.all[l/2].assigned = false
	}
	c.trail, c.decisions = c.trail[:c.applied], c.decisions[:n]
}
