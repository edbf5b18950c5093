package sessions

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sequential"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Search is like Decide for a history in which values repeat, so that a read may have seen any
// write of its value. The guarantees hold if they do for some choice of these writes.
//
// Put each read directly after the write that it saw. Then every guarantee says that one
// operation precedes another, and the question is the one that package sequential answers.
// The contradictions have a Proof and no Cycle.
func Search(ctx context.Context, h History, claimed Guarantee) Answer {
	r := newReduction(h)
	answer := Answer{Tested: r.tested() & claimed}
	refute := func(guarantees Guarantee) (Contradiction, bool) {
		found := sequential.Decide(ctx, r.history(guarantees))
		answer.Err = cmp.Or(answer.Err, found.Err)
		c := Contradiction{Together: guarantees, Proof: found}
		for _, i := range found.Witness {
			c.Operations = append(c.Operations, r.of[i])
		}
		return c, found.Verdict == search.Invalid
	}
	if _, broken := refute(answer.Tested); !broken {
		return answer
	}
	_, answer.Disordered = refute(0)
	if answer.Disordered {
		return Answer{Disordered: true}
	}
	kept := answer.Tested
	for _, g := range All {
		if kept&g == 0 {
			continue
		}
		if c, broken := refute(g); broken {
			answer.Broken, kept = append(answer.Broken, c), kept&^g
		}
	}
	for kept&(kept-1) != 0 { // two or more
		c, broken := refute(kept)
		if !broken {
			break
		}
		for _, g := range All {
			if fewer := c.Together &^ g; fewer != c.Together && fewer&(fewer-1) != 0 {
				if smaller, broken := refute(fewer); broken {
					c = smaller
				}
			}
		}
		answer.Broken, kept = append(answer.Broken, c), kept&^c.Together
	}
	return answer
}

// Tested returns the guarantees that ask anything of the history.
func Tested(h History) Guarantee { return newReduction(h).tested() }

// A reduction is a history in the terms of package sequential, without phantom reads.
type reduction struct {
	History
	steps []sequential.Operation
	of    []int32 // the operation of each step
}

func newReduction(h History) *reduction {
	r := &reduction{History: h}
	writers := make([][]int32, h.Values)
	for i, o := range h.Operations {
		if o.Write {
			writers[o.Value] = append(writers[o.Value], int32(i))
		}
	}
	for i, o := range h.Operations {
		step := register.Step{Call: o.Call, Ret: o.Ret, From: o.Value, To: register.None}
		switch {
		case o.Write:
			step.From, step.To = register.None, o.Value
		case o.Value != register.Nothing && !slices.ContainsFunc(writers[o.Value], func(w int32) bool { return h.visible(w, int32(i)) }):
			continue
		}
		r.steps, r.of = append(r.steps, sequential.Operation{Step: step, Session: o.Session}), append(r.of, int32(i))
	}
	return r
}

func (r *reduction) history(guarantees Guarantee) sequential.History {
	return sequential.History{Operations: r.steps, Values: []int{r.Values}, Precedence: func(steps []int32, operations []sequential.Operation) sequential.Precedence {
		p, _ := r.inSessions(steps, guarantees)
		switch r.Order {
		case RealTime:
			r.addRealTime(&p, steps)
		case Versions:
			p.AddVersions(operations, func(i int32) int64 { return r.Operations[r.of[steps[i]]].Version })
		case Any:
		}
		return p
	}}
}

func (r *reduction) tested() Guarantee {
	steps := xslices.Indices[int32](len(r.steps))
	_, asked := r.inSessions(steps, MonotonicReads|ReadYourWrites|MonotonicWrites|WritesFollowReads)
	return asked
}

// inSessions returns the precedence that guarantees require among some steps, and the guarantees
// that required any.
func (r *reduction) inSessions(steps []int32, guarantees Guarantee) (p sequential.Precedence, asked Guarantee) {
	p = make(sequential.Precedence, len(steps))
	if r.Causal {
		guarantees |= causal
	}
	sessions := sessionNodes{}
	for k, step := range steps {
		asked |= sessions.follow(&r.Operations[r.of[step]], guarantees,
			func(earlier int32, _ Guarantee) { p.Add(earlier, int32(k)) },
			func(earlier int32) int32 { return p.Join(earlier, int32(k)) })
	}
	return p, asked
}

// addRealTime puts each write after the steps that returned before its call.
func (r *reduction) addRealTime(p *sequential.Precedence, steps []int32) {
	var writes, returned []int32
	for k, step := range steps {
		i := int32(k)
		switch s := &r.steps[step]; {
		case s.Writes() && s.Ret == register.Never:
			writes = append(writes, i)
		case s.Writes():
			writes, returned = append(writes, i), append(returned, i)
		default:
			returned = append(returned, i)
		}
	}
	at := func(i int32) *sequential.Operation { return &r.steps[steps[i]] }
	slices.SortStableFunc(writes, func(i, j int32) int { return cmp.Compare(at(i).Call, at(j).Call) })
	slices.SortStableFunc(returned, func(i, j int32) int { return cmp.Compare(at(i).Ret, at(j).Ret) })
	past := int32(sequential.NoNode)
	for _, w := range writes {
		for ; len(returned) > 0 && at(returned[0]).Ret < at(w).Call; returned = returned[1:] {
			past = p.Join(past, returned[0])
		}
		p.Add(past, w)
	}
}
