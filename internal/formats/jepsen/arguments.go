package jepsen

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// The values of Options.Arguments.
const (
	fromInvocation = "invocation"
	fromCompletion = "completion"
)

// updating are the functions whose :value is an argument that the verdict depends on.
var updating = []string{"write", "put", "append", "cas", "add", "broadcast", "enqueue", "transfer"}

// settle chooses the argument of a call. A completion may fill in what its invocation left nil.
func (c *call) settle(from string) error {
	c.invoked = c.input
	if c.outcome != history.OK || c.output.kind <= null || slices.Contains(observing, c.f) {
		return nil
	}
	switch {
	case from == fromCompletion, !slices.Contains(updating, c.f), c.completesArgument():
		c.input = c.output
	case from != fromInvocation:
		return at(c.completed, fmt.Errorf("p%d's :%s completes with %.40s, but was invoked with %.40s on line %d; pass --arguments invocation if completions hold a result, or --arguments completion if they hold what was really done",
			c.process, clip(c.f), c.output, c.input, c.line))
	}
	return nil
}

func (c *call) completesArgument() bool {
	if in, out := c.input.untagged(), c.output.untagged(); c.f == "transfer" && in.kind == mapping {
		return !slices.ContainsFunc([]string{"from", "to", "amount"}, func(name string) bool { return !fills(out.field(name), in.field(name)) })
	}
	return fills(c.output, c.input)
}

// fills reports whether whole differs from part only where that is nil.
func fills(whole, part datum) bool {
	sequence := func(d datum) bool { return d.kind == vector || d.kind == list }
	switch {
	case part.kind <= null:
		return true
	case sequence(whole) && sequence(part):
		return slices.EqualFunc(whole.items, part.items, fills)
	}
	return equal(&whole, &part)
}
