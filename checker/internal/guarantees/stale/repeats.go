package stale

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
)

// namesFirst reports whether a step writes the register's first value again, as a delete does, or
// says that it was not there. Zones and the search of registers expect neither.
func namesFirst(s register.Step) bool {
	return s.To == register.Nothing || s.Not && s.From == register.Nothing
}

// newRegister is like search.NewRegister, but steps may name the first value. That value
// then gets a number of its own, and a write before all steps.
func newRegister(steps []register.Step, memory *search.Memory) *search.Search {
	if !slices.ContainsFunc(steps, namesFirst) {
		return search.NewRegister(steps, memory)
	}
	shift := func(v register.Value) register.Value {
		if v == register.None {
			return v
		}
		return v + 1
	}
	start := steps[0].Call - 1
	shifted := []register.Step{{Call: start, Ret: start, From: register.None, To: shift(register.Nothing)}}
	for _, s := range steps {
		s.From, s.To = shift(s.From), shift(s.To)
		shifted = append(shifted, s)
	}
	return search.NewRegister(shifted, memory)
}

// withRepeats decides steps whose values repeat. A search of them all may exceed its budget, so
// it first asks refute about a relaxation with unique values: no step observes a repeated value,
// and each write of one gets a new value. An order of the steps is also one of the relaxation.
func withRepeats(steps []register.Step, values int, refute func([]register.Step, int) Answer, decide func() Answer) Answer {
	sources := make([]int, values)
	sources[register.Nothing]++
	for _, s := range steps {
		if s.Writes() {
			sources[s.To]++
		}
	}
	var unique []register.Step
	var of []int32
	for i, s := range steps {
		if s.Not || s.Observes() && sources[s.From] > 1 {
			s.From, s.Not = register.None, false
		}
		if s.Writes() && sources[s.To] > 1 {
			if s.Ret == register.Never {
				continue
			}
			s.To = register.Value(values)
			values++
		}
		if s.Writes() || s.Observes() {
			unique, of = append(unique, s), append(of, int32(i))
		}
	}
	answer := refute(unique, values)
	if answer.Verdict != search.Invalid {
		return decide()
	}
	for k, i := range answer.Witness {
		answer.Witness[k] = of[i]
	}
	return answer
}
