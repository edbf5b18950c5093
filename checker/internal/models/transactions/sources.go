package transactions

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A parsed history has the steps of each transaction, and knows which writes each read may have seen. It
// serves histories that write a value to a key more than once, or delete a key by writing null.
type parsed struct {
	operations []*history.Operation
	steps      [][]step
	// hasReads is set for the transactions whose reads have results.
	hasReads []bool
	// writers has the writes of each value. It has those of failed transactions only if there are no others.
	writers map[keyValue][]site
	writes  map[string][]site // by key, of acknowledged transactions
}

type keyValue struct{ key, value string }

// A site is a step of a transaction.
type site struct{ transaction, step int }

// unwritten is the source of a read that saw a key before its first write.
var unwritten = site{none, none}

func parse(operations []*history.Operation) *parsed {
	p := &parsed{operations: operations, writers: map[keyValue][]site{}, writes: map[string][]site{}}
	for t, o := range operations {
		recorded, hasReads := o.Output, o.Outcome == history.OK && !o.Output.IsNone()
		if !hasReads {
			recorded = o.Input
		}
		var steps []step
		c := newCursor(recorded)
		for s, more := c.next(); more; s, more = c.next() {
			if at, written := (site{t, len(steps)}), (keyValue{s.key, s.value}); s.does != reads {
				p.writers[written] = append(p.writers[written], at)
				if o.Outcome == history.OK {
					p.writes[s.key] = append(p.writes[s.key], at)
				}
			}
			steps = append(steps, s)
		}
		p.steps, p.hasReads = append(p.steps, steps), append(p.hasReads, hasReads)
	}
	for written, all := range p.writers {
		failed := func(w site) bool { return operations[w.transaction].Outcome == history.Fail }
		if others := slices.DeleteFunc(slices.Clone(all), failed); len(others) > 0 {
			p.writers[written] = others
		} else if written.value == nothing {
			delete(p.writers, written)
		}
	}
	return p
}

func (p *parsed) at(s site) step { return p.steps[s.transaction][s.step] }

// listed returns the elements that a step read, and whether it read a list.
func listed(s step) (elements []string, isList bool) {
	inner, isList := strings.CutPrefix(s.value, "[")
	inner = strings.TrimSuffix(inner, "]")
	if isList && inner != "" {
		elements = strings.Split(inner, ",")
	}
	return elements, isList
}

// sources returns the writes that a read of a register may have seen, the likeliest first. In the scope of
// real time, it leaves out those that came too late or were overwritten, except for one if that leaves none.
func (p *parsed) sources(read site, within scope) []site {
	s, reader := p.at(read), p.operations[read.transaction]
	for i, own := range slices.Backward(p.steps[read.transaction][:read.step]) {
		if own.key == s.key && own.does != reads && own.value == s.value {
			return []site{{read.transaction, i}}
		} else if own.key == s.key && own.does != reads {
			break
		}
	}
	all := slices.Clone(p.writers[keyValue{s.key, s.value}])
	if s.value == nothing {
		all = append(all, unwritten)
	}
	interval := func(w site) (call, ret time.Duration) {
		if w == unwritten {
			return -1, -1
		}
		return p.operations[w.transaction].Invoke, model.Returns(p.operations[w.transaction])
	}
	replaced := time.Duration(-1) // what was acknowledged before this had been overwritten when the read began
	for _, w := range p.writes[s.key] {
		if call, ret := interval(w); ret < reader.Invoke {
			replaced = max(replaced, call)
		}
	}
	unlikely := func(w site) int {
		if call, ret := interval(w); call > reader.Complete || ret < replaced {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(all, func(a, b site) int {
		x, _ := interval(a)
		y, _ := interval(b)
		return cmp.Or(unlikely(a)-unlikely(b), cmp.Compare((reader.Invoke-x).Abs(), (reader.Invoke-y).Abs()))
	})
	if first := slices.IndexFunc(all, func(w site) bool { return unlikely(w) > 0 }); within == realTimes && first >= 0 {
		return all[:max(first, 1)]
	}
	return all
}

// part returns some of the transactions, without the reads of what others may have written. Whatever order
// explains the whole history within the scope therefore explains the part.
func (p *parsed) part(members []int, within scope) []history.Operation {
	outside := func(w site) bool {
		_, inside := slices.BinarySearch(members, w.transaction)
		return !inside && w != unwritten
	}
	return p.rewrite(members, func(at site, s step) (value string, keep bool) {
		shared := func(element string) bool { return slices.ContainsFunc(p.writers[keyValue{s.key, element}], outside) }
		switch elements, isList := listed(s); {
		case s.does != reads:
			return s.value, true
		case isList:
			return s.value, !slices.ContainsFunc(elements, shared)
		}
		return s.value, !slices.ContainsFunc(p.sources(at, within), outside)
	})
}

// rewrite returns some of the transactions with other values. It leaves out the reads that have no result.
func (p *parsed) rewrite(members []int, edit func(at site, s step) (value string, keep bool)) []history.Operation {
	var all []history.Operation
	for _, t := range members {
		var input, output []string
		for i, s := range p.steps[t] {
			if s.does == reads && !p.hasReads[t] {
				continue
			}
			if value, keep := edit(site{t, i}, s); keep {
				prefix := "[" + s.does + "," + s.key + ","
				output = append(output, prefix+value+"]")
				if s.does == reads {
					value = nothing
				}
				input = append(input, prefix+value+"]")
			}
		}
		o := *p.operations[t]
		o.Input, o.Output = valueOf(input), history.Value{}
		if p.hasReads[t] {
			o.Output = valueOf(output)
		}
		all = append(all, o)
	}
	return all
}

// everyone returns the numbers of all transactions.
func (p *parsed) everyone() []int {
	return xslices.Indices[int](len(p.operations))
}

// uniqueValue is the value that stands for a write in a history without repeats.
func (s site) uniqueValue() string {
	if s == unwritten {
		return nothing
	}
	return strconv.FormatInt(int64(s.transaction)<<32|int64(s.step), 10)
}
