package queues

import (
	"time"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A state is what a queue holds, one letter an element, and how many
// dequeues of unknown outcome were carried out.
type state struct {
	inside  string
	carried int
}

// A step is an operation of a queue as Porcupine sees it.
//
// Dequeues of unknown outcome take the oldest element when they are carried out;
// one that never was is carried out in the end, where it harms nobody. They are
// all alike but for their calls, so only orders are tried in which those called
// earlier are carried out earlier: any other becomes one of these by exchanging
// two that stand the wrong way round.
type step struct {
	call, ret time.Duration
	enqueues  bool
	element   string // "" for a dequeue of nothing
	number    int    // of a dequeue of unknown outcome, from 1; else 0
}

// newSteps takes operations ordered by Invoke.
func newSteps(operations []history.Operation) []*step {
	letters := map[int64]string{}
	letter := func(number int64) string {
		if letters[number] == "" {
			letters[number] = string(rune('0' + len(letters)))
		}
		return letters[number]
	}
	unsure := 0
	var steps []*step
	for _, o := range operations {
		s := &step{call: o.Invoke, ret: model.Returns(&o), enqueues: o.Kind == history.Enqueue}
		switch {
		case s.enqueues:
			s.element = letter(o.Input.At(0))
		case o.Outcome == history.Info:
			unsure++
			s.number = unsure
		case o.Output.Len() > 0:
			s.element = letter(o.Output.At(0))
		}
		steps = append(steps, s)
	}
	return steps
}

func (s *step) Interval() (call, ret time.Duration) { return s.call, s.ret }

func (s *step) Apply(q state) (state, bool) {
	_, size := utf8.DecodeRuneInString(q.inside)
	switch {
	case s.enqueues:
		q.inside += s.element
		return q, true
	case s.number > 0 && s.number != q.carried+1:
		return q, false
	case s.number > 0:
		return state{q.inside[size:], s.number}, true
	case q.inside[:size] == s.element:
		q.inside = q.inside[size:]
		return q, true
	}
	return q, false
}
