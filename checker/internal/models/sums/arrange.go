package sums

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	// detours bounds the steps back while one set of moves is put in order.
	detours = 64
	// stepEffort is the effort of adding a move to a prefix, where trying a choice takes 1.
	stepEffort = 16
)

// arrange puts the moves that are taken in order, and keeps the result if it has a further read. It does
// nothing if old moves are left to spend, because a search with fewer has found the same.
func (s *subsets) arrange(old int) {
	if old > 0 {
		return
	}
	a := arrangement{index: s.index, left: map[choice]int{}, detours: detours}
	for _, c := range s.taken {
		a.left[c]++
	}
	s.effort -= len(s.taken) + len(s.nearer)
	if s.skipsRead(a.left) {
		return
	}
	a.isDone = func(p *prefix) bool { return p.reads > s.from.reads }
	p := a.from(s.from)
	s.effort -= stepEffort * (len(s.taken) + detours - a.detours)
	if p == nil {
		return
	}
	s.age(p)
	if p.earlier == nil || s.from.reads >= p.earlier.reads+checkpointReads {
		p.earlier = s.from
	}
	s.found, s.wanted, s.nearer = append(s.found, p), s.wanted-1, append(s.nearer, slices.Clone(s.taken))
}

// skipsRead reports whether some of the moves lead to a nearer read, which should then come first.
func (s *subsets) skipsRead(moves map[choice]int) bool {
	return !s.grows && slices.ContainsFunc(s.nearer[:s.ownSets], func(set []choice) bool {
		return !slices.ContainsFunc(set, func(c choice) bool { return moves[c] == 0 })
	})
}

// completion returns p followed by all steps that must happen, or nil. No read may be left.
func (s *subsets) completion(p *prefix) *prefix {
	a := arrangement{index: s.index, detours: effortPerWidth / stepEffort}
	a.isDone = func(p *prefix) bool { return s.deadline(p) == history.Never }
	return a.from(p)
}

// An arrangement is a depth-first search for an order of moves that respects real time and the balances.
type arrangement struct {
	*index
	left    map[choice]int // the moves to arrange; nil means any
	isDone  func(*prefix) bool
	detours int
}

// from returns an extension of p that is done, or nil.
func (a *arrangement) from(p *prefix) *prefix {
	type frame struct {
		prefix  *prefix
		untried []choice
		last    choice
	}
	var stack []frame
	for !a.isDone(p) {
		// Only the last few choices can be revised.
		stack = append(stack[max(0, len(stack)-detours):], frame{prefix: p, untried: a.choices(p)})
		for len(stack[len(stack)-1].untried) == 0 {
			stack, a.detours = stack[:len(stack)-1], a.detours-1
			if len(stack) == 0 || a.detours <= 0 {
				return nil
			}
			a.change(stack[len(stack)-1].last, 1)
		}
		top := &stack[len(stack)-1]
		top.last, top.untried = top.untried[0], top.untried[1:]
		a.change(top.last, -1)
		p = a.extend(top.prefix, top.last)
	}
	return p
}

func (a *arrangement) change(c choice, by int) {
	if a.left != nil {
		a.left[c] += by
	}
}

// choices returns the moves that can follow p, the most promising first.
func (a *arrangement) choices(p *prefix) []choice {
	var all []choice
	add := func(c choice) {
		if step := &a.Steps[c.step]; step.moves() && (a.left == nil || a.left[c] > 0) && a.covers(p.balances, step.Move) {
			all = append(all, c)
		}
	}
	var refusing []int // the accounts that must run low
	for _, i := range p.open {
		add(choice{step: i})
		if a.Steps[i].Refused {
			refusing = append(refusing, a.Steps[i].From)
		}
	}
	for _, old := range p.old {
		add(choice{a.unknown[old.class][0], true})
	}
	harm := func(c choice) (sum int) {
		if slices.Contains(refusing, a.Steps[c.step].To) {
			sum += 2
		}
		if !slices.Contains(refusing, a.Steps[c.step].From) || a.left == nil && a.Steps[c.step].Return == history.Never {
			sum++
		}
		return sum
	}
	if refusing != nil {
		slices.SortStableFunc(all, func(c, d choice) int { return cmp.Compare(harm(c), harm(d)) })
	}
	return all
}
