package sums

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// subsets finds the sets of moves that lead from a prefix to a further read.
//
// It settles one account after another. For each, it takes or leaves the moves between that account and
// later ones, and gives up on a choice as soon as the other moves cannot make up an account's difference.
type subsets struct {
	*index
	effort int // the choices that may still be tried

	from    *prefix
	options []int32 // the moves that may or may not precede the read, by firstAccount and return
	taken   []choice
	// By account: what the read has more than the moves that are taken explain, and how much the options
	// that are left can add and remove.
	missing, canAdd, canRemove []int64
	// leftOut is, for each class, the earliest call of a move that was not taken.
	leftOut []time.Duration
	// The read happens between the last call of an option that is taken and the first return of one that is not.
	after, before time.Duration

	found  []*prefix
	wanted int
	// nearer has the sets of moves that lead to other reads, and then those that lead to this one, from ownSets on.
	nearer  [][]choice
	ownSets int
}

// effortPerWidth, times the width, bounds the choices that are tried for one prefix.
const effortPerWidth = 1 << 16

// A choice is a step or, if isOld, any old move of that step's class.
type choice struct {
	step  int32
	isOld bool
}

func newSubsets(x *index) *subsets {
	n := len(x.Initial)
	return &subsets{
		index: x, missing: make([]int64, n), canAdd: make([]int64, n), canRemove: make([]int64, n),
		leftOut: slices.Repeat([]time.Duration{history.Never}, len(x.moves)),
	}
}

// firstAccount returns the lower of the move's accounts.
func (m Move) firstAccount() int {
	if m.From == Outside {
		return m.To
	}
	return min(m.From, m.To)
}

// extensions returns prefixes that extend p to a further read. It allows more old moves, up to mostOld,
// while it has no more than a quarter of the width.
func (s *subsets) extensions(p *prefix, width, mostOld int) []*prefix {
	reads, moves := s.next(p)
	s.from, s.found, s.nearer, s.effort = p, nil, s.nearer[:0], width*effortPerWidth
	for old := 0; old <= mostOld && len(s.found) <= width/4 && (old == 0 || len(p.old) > 0); old++ {
		for _, read := range reads {
			s.wanted, s.ownSets = 2*width, len(s.nearer)
			if s.aimAt(read, moves, old) {
				s.choose(0, 0, old)
			}
		}
	}
	return s.found
}

// next returns the reads that can be the next one after p, nearest first, and the moves that can precede it.
func (s *subsets) next(p *prefix) (reads, moves []int32) {
	firstReturn := history.Never
	add := func(i int32) {
		if step := &s.Steps[i]; step.moves() {
			moves = append(moves, i)
		} else if !step.Refused {
			reads, firstReturn = append(reads, i), min(firstReturn, step.Return)
		}
	}
	for _, i := range p.open {
		add(i)
	}
	for i := p.enabled; int(i) < len(s.Steps) && s.Steps[i].Call <= firstReturn; i++ {
		add(i)
	}
	slices.SortFunc(moves, func(a, b int32) int {
		x, y := &s.Steps[a], &s.Steps[b]
		return cmp.Or(cmp.Compare(x.firstAccount(), y.firstAccount()), cmp.Compare(x.Return, y.Return), cmp.Compare(a, b))
	})
	distance := func(read int32) (sum float64) {
		for account, balance := range s.Steps[read].Balances {
			sum += math.Abs(float64(balance - p.balances[account]))
		}
		return sum
	}
	slices.SortFunc(reads, func(a, b int32) int { return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(a, b)) })
	// Of equal reads, the first to be called needs the fewest moves.
	reads = slices.CompactFunc(reads, func(a, b int32) bool { return slices.Equal(s.Steps[a].Balances, s.Steps[b].Balances) })
	if s.grows {
		least := s.Steps[reads[0]].Balances[0]
		reads = slices.DeleteFunc(reads, func(i int32) bool { return s.Steps[i].Balances[0] > least })
	}
	return reads, moves
}

// aimAt prepares the search for one read, and reports whether the moves may suffice for it.
func (s *subsets) aimAt(read int32, moves []int32, old int) bool {
	s.options, s.taken = s.options[:0], s.taken[:0]
	for account, balance := range s.Steps[read].Balances {
		s.missing[account], s.canAdd[account], s.canRemove[account] = balance-s.from.balances[account], 0, 0
	}
	s.after, s.before = s.Steps[read].Call, history.Never
	if s.grows {
		s.after = s.lastCall[s.Steps[read].Balances[0]]
	}
	for _, i := range moves {
		if step := &s.Steps[i]; step.Return < s.after {
			s.take(choice{step: i})
		} else {
			s.options = append(s.options, i)
			s.count(step.Move, 1)
		}
	}
	for account := range s.missing {
		if !s.reachable(account, old) {
			return false
		}
	}
	return true
}

// count adds a move to the options that are left if sign is 1, and removes it if sign is -1.
func (s *subsets) count(m Move, sign int64) {
	if m.Amount < 0 {
		s.canRemove[m.To] -= sign * m.Amount
		return
	}
	s.canAdd[m.To] += sign * m.Amount
	if m.From != Outside {
		s.canRemove[m.From] += sign * m.Amount
	}
}

func (s *subsets) take(c choice) {
	m := s.Steps[c.step].Move
	Move{m.From, m.To, -m.Amount}.apply(s.missing)
	s.taken = append(s.taken, c)
}

// untake undoes the last take.
func (s *subsets) untake() {
	s.Steps[s.taken[len(s.taken)-1].step].apply(s.missing)
	s.taken = s.taken[:len(s.taken)-1]
}

// reachable reports whether the options that are left and some old moves may make up an account's difference.
func (s *subsets) reachable(account, old int) bool {
	if account == Outside {
		return true
	}
	slack := int64(old) * s.largest
	if s.grows {
		return s.missing[account] >= 0 && s.missing[account] <= s.canAdd[account]+slack
	}
	return s.missing[account] >= -s.canRemove[account]-slack && s.missing[account] <= s.canAdd[account]+slack
}

// choose decides the options from the given one on. The accounts before the given one are settled.
func (s *subsets) choose(option, account, old int) {
	for ; account < len(s.missing) && (option == len(s.options) || s.Steps[s.options[option]].firstAccount() > account); account++ {
		if s.missing[account] != 0 {
			s.chooseOld(option, account, old, 0)
			return
		}
	}
	s.effort--
	if s.effort < 0 || s.wanted == 0 {
		return
	} else if account == len(s.missing) {
		s.arrange(old)
		return
	}
	i := s.options[option]
	step, earliest := &s.Steps[i], &s.leftOut[s.class[i]]
	s.count(step.Move, -1)
	// A move of unknown outcome is left out first, and any other is taken first.
	for _, takes := range [2]bool{step.Return != history.Never, step.Return == history.Never} {
		leftOut, after, before := *earliest, s.after, s.before
		switch {
		case !takes && i < s.from.enabled:
			*earliest, s.before = math.MinInt64, min(before, step.Return)
		case !takes:
			*earliest, s.before = min(leftOut, step.Call), min(before, step.Return)
		case leftOut <= step.Call: // an equal move that returns earlier would do as well
			continue
		default:
			s.after = max(after, step.Call)
			s.take(choice{step: i})
		}
		if s.after <= s.before && s.reachable(step.From, old) && s.reachable(step.To, old) {
			s.choose(option+1, account, old)
		}
		*earliest, s.after, s.before = leftOut, after, before
		if takes {
			s.untake()
		}
	}
	s.count(step.Move, 1)
}

// chooseOld makes up an account's difference with old moves, from the given index of the prefix's on.
func (s *subsets) chooseOld(option, account, old, first int) {
	if old == 0 {
		return
	}
	all := s.from.old
	start, _ := slices.BinarySearchFunc(all, account, func(o oldMoves, account int) int { return s.moves[o.class].firstAccount() - account })
	for at := max(first, start); at < len(all) && s.moves[all[at].class].firstAccount() == account && s.effort > 0 && s.wanted > 0; at++ {
		m, c := s.moves[all[at].class], choice{s.unknown[all[at].class][0], true}
		if used := int(all[at].count); used <= len(s.taken) && s.taken[len(s.taken)-used] == c {
			continue
		}
		s.effort--
		s.take(c)
		switch {
		case !s.reachable(m.From, old-1) || !s.reachable(m.To, old-1):
		case s.missing[account] == 0:
			s.choose(option, account, old-1)
		default:
			s.chooseOld(option, account, old-1, at)
		}
		s.untake()
	}
}
