package sequential

import (
	"context"
	"math"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A part is a closed part of a history, as the package comment defines it.
type part struct {
	history    History
	sources    map[content]int // how many writes each value has in the history, the initial state included
	operations []Operation
	of         []int32 // the index of each operation in the history
}

// A content is a value in one register.
type content struct {
	register int32
	value    register.Value
}

func wholeOf(h History) part {
	p := part{history: h, operations: h.Operations, of: make([]int32, len(h.Operations))}
	p.sources = map[content]int{}
	for x := range h.Values {
		p.sources[content{int32(x), register.Nothing}]++
	}
	for i, o := range h.Operations {
		p.of[i] = int32(i)
		p.sources[content{o.Register, o.To}]++
	}
	return p
}

func (p part) precedence() Precedence {
	if p.history.Precedence == nil {
		return InSessions(p.operations)
	}
	recorded := xslices.Pick(p.history.Operations, p.of)
	return p.history.Precedence(p.of, recorded)
}

func (p part) equal(other part) bool { return slices.Equal(p.operations, other.operations) }

func (p *part) add(o Operation, index int32) {
	p.operations, p.of = append(p.operations, o), append(p.of, index)
}

// byRegister returns the part of each register, if there are several.
func (p part) byRegister() []part {
	if len(p.history.Values) < 2 {
		return nil
	}
	parts := make([]part, len(p.history.Values))
	for i, o := range p.operations {
		parts[o.Register].history, parts[o.Register].sources = p.history, p.sources
		parts[o.Register].add(o, p.of[i])
	}
	return parts
}

// observingRare returns the part that observes only values with at most the given number of
// sources. The initial state counts as one.
func (p part) observingRare(most int) part {
	if most == math.MaxInt {
		return p
	}
	return p.filter(func(int) bool { return true }, func(o Operation) bool { return !o.Not && p.sources[o.needs()] <= most })
}

// common reports whether the operation observed a value with too many sources to show them all.
func (p part) common(o Operation) bool { return o.Observes() && p.sources[o.needs()] > fewSources }

// filter returns the operations to keep. Of those that may not observe, a compare-and-set becomes
// a plain write. A read of a common value becomes a write of that value, and any other is dropped.
func (p part) filter(keep func(i int) bool, observes func(Operation) bool) part {
	rest := part{history: p.history, sources: p.sources}
	for i, o := range p.operations {
		if o.From != register.None && !observes(o) {
			if !o.Writes() && p.common(o) {
				o.To = o.From
			}
			o.From, o.Not = register.None, false
		}
		if keep(i) && (o.Writes() || o.From != register.None) {
			rest.add(o, p.of[i])
		}
	}
	return rest
}

// only returns the largest closed part that has none but the given operations.
func (p part) only(keep func(i int) bool) part {
	lacking := map[content]bool{} // with register.None for any value
	for i, o := range p.operations {
		if o.Writes() && !keep(i) {
			lacking[content{o.Register, o.To}], lacking[content{o.Register, register.None}] = true, true
		}
	}
	return p.filter(keep, func(o Operation) bool { return !lacking[o.needs()] })
}

// needs returns the content whose writes the operation may have observed. A failed
// compare-and-set needs those of any value.
func (o Operation) needs() content {
	if o.Not {
		return content{o.Register, register.None}
	}
	return content{o.Register, o.From}
}

// around returns the core of a proof with the writes that its operations may have observed.
func (p part) around(core []int32) part {
	inCore, needed := map[int]bool{}, map[content]bool{}
	for _, i := range core {
		if inCore[int(i)] = true; p.operations[i].From != register.None {
			needed[p.operations[i].needs()] = true
		}
	}
	return p.only(func(i int) bool {
		o := p.operations[i]
		return inCore[i] || o.Writes() && (needed[content{o.Register, o.To}] || needed[content{o.Register, register.None}])
	})
}

// witnessTries bounds the searches for a smaller witness.
const witnessTries = 2000

// witness shrinks a part that has no order.
func (p part) witness(ctx context.Context, core []int32) part {
	tries := witnessTries
	try := func(smaller part) {
		if tries--; tries < 0 {
			return
		}
		if verdict, _ := smaller.search(ctx, 0); verdict == search.Invalid {
			p = smaller
		}
	}
	try(p.around(core))
	try(p.observingRare(fewSources))
	try(p.filter(func(int) bool { return true }, func(o Operation) bool { return !o.Not }))
	for before := math.MaxInt; len(p.of) < before; {
		before = len(p.of)
		model.LeavePieces(ctx, len(p.of), func(from, to int) int {
			if tries > 0 {
				try(p.only(func(i int) bool { return i < from || i >= to }))
			}
			return len(p.of)
		})
	}
	return p
}
