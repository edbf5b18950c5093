package jepsen

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
)

// counterFrom returns the functions of a counter with an initial value. The checker's counters
// start at 0, so reads are relative to that value. A counter that reads nil holds 0.
func counterFrom(initial int64) map[string]function {
	read := func(n *numbers, d datum) (history.Value, error) {
		if d.kind <= null {
			d = datum{kind: integer}
		}
		relative := d.number - initial
		if d.kind == integer && (relative < d.number) != (initial > 0) {
			return history.Value{}, fmt.Errorf("has :value %d, which is too far from the initial value %d", d.number, initial)
		}
		if d.kind == integer {
			d.number = relative
		}
		return exact(n, d)
	}
	return map[string]function{
		"add":  {history.Increment, exact, nothing},
		"read": {history.Read, nothing, read},
	}
}

// openCounter applies Options.Initial to a counter.
func (made *Import) openCounter(c *conversion, asked string) error {
	initial, err := parseValue(asked)
	if err != nil || initial.kind != integer && initial.kind != null {
		return fmt.Errorf("invalid initial value %.40q: a counter starts at an integer", asked)
	}
	c.functions = counterFrom(initial.number)
	if initial.number != 0 {
		made.note(fmt.Sprintf("Reads are shown minus the initial value %d.", initial.number))
	}
	return nil
}
