package weaker

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sequential"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/stale"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A movedStep is a step as Porcupine takes it, reads called earlier.
type movedStep struct {
	register.Step
	earlier int64
}

func moved(steps []register.Step, earlier int64) []movedStep {
	return xslices.Map(steps, func(s register.Step) movedStep { return movedStep{s, earlier} })
}

// Interval implements court.Transition.
func (s movedStep) Interval() (call, ret time.Duration) {
	if s.Writes() {
		return time.Duration(s.Call), time.Duration(s.Ret)
	}
	return time.Duration(s.Call - s.earlier), time.Duration(s.Ret)
}

// Apply implements court.Transition.
func (s movedStep) Apply(held register.Value) (register.Value, bool) {
	return register.Apply(s.Step, held)
}

// A windowedStep is a step as Porcupine takes it, where reads may be some versions behind.
type windowedStep struct {
	movedStep
	versions int
}

func windowed(steps []register.Step, versions int) []windowedStep {
	return xslices.Map(moved(steps, 0), func(s movedStep) windowedStep { return windowedStep{s, versions} })
}

// Apply implements court.Transition.
func (s windowedStep) Apply(held stale.Window) (stale.Window, bool) {
	after, possible := held.After(s.Step, s.versions)
	if !possible {
		return held, s.Ret == register.Never
	}
	return after, true
}

// The most operations, and registers, of a witness of package sequential.
const (
	mostOperations = 512
	mostRegisters  = 32
)

// A bitset is a set of operations of a witness.
type bitset [mostOperations / 64]uint64

func (b *bitset) add(i int32) { b[i/64] |= 1 << (i % 64) }

func (b *bitset) includes(other *bitset) bool {
	for i := range b {
		if other[i]&^b[i] != 0 {
			return false
		}
	}
	return true
}

// Progress is how far sessions have come: which operations of a witness are done, and what
// its registers hold.
type progress struct {
	done bitset
	held [mostRegisters]register.Value
}

// A sessionStep is an operation as Porcupine takes it, at any time after its predecessors.
type sessionStep struct {
	register.Step
	index    int32
	before   bitset
	register int
}

// confirmed reports whether Porcupine also finds no order for the witness of an answer.
func (j *judge) confirmed(ctx context.Context, answer sequential.Answer) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTime)
	defer cancel()
	steps, fits := inSessions(answer.Operations, answer.Precedence)
	if !fits {
		return false
	}
	explained, err := court.Linearizable[progress](ctx, court.NewMemory(j.Budget.MemoryBytes), steps)
	return err == nil && !explained
}

// inSessions returns false if the witness is too large.
func inSessions(operations []sequential.Operation, precedence sequential.Precedence) ([]*sessionStep, bool) {
	if len(operations) > mostOperations {
		return nil, false
	}
	var all []*sessionStep
	var registers []int32
	for i, o := range operations {
		at := slices.Index(registers, o.Register)
		if at < 0 {
			at = len(registers)
			registers = append(registers, o.Register)
		}
		s := &sessionStep{Step: o.Step, index: int32(i), register: at}
		for open := slices.Clone(precedence[i]); len(open) > 0; open = open[1:] {
			if p := open[0]; int(p) < len(operations) {
				s.before.add(p)
			} else { // auxiliary nodes form chains, so none is reached twice from one predecessor
				open = append(open, precedence[p]...)
			}
		}
		all = append(all, s)
	}
	return all, len(registers) <= mostRegisters
}

// Interval implements court.Transition: all are concurrent.
func (s *sessionStep) Interval() (call, ret time.Duration) { return 0, 1 }

// Apply implements court.Transition.
func (s *sessionStep) Apply(p progress) (progress, bool) {
	if !p.done.includes(&s.before) {
		return p, false
	}
	after, possible := register.Apply(s.Step, p.held[s.register])
	p.held[s.register] = after
	p.done.add(s.index)
	return p, possible
}
