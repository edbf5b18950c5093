package jepsen

import (
	"maps"

	"github.com/rashomon-io/rashomon/harness/history"
)

// chooseTokens decides whether the integers that a lock's acquires return are fencing tokens.
// They are not if every acquire only repeats its invocation, unless a :use shows that clients
// choose their own tokens, or if clients keep returning their process numbers.
func (made *Import) chooseTokens(c *conversion) error {
	if err := c.decodeAll(); err != nil {
		return err
	}
	ofProcess := map[int]string{}
	acquires, echoed, ownNumber, constant, used := 0, true, true, true, false
	for i := range c.decoded {
		call := &c.decoded[i]
		used = used || call.f == "use"
		if call.f != "acquire" || call.outcome != history.OK || call.output.kind != integer {
			continue
		}
		acquires++
		echoed = echoed && equal(&call.input, &call.output)
		ownNumber = ownNumber && call.output.number == int64(call.process)
		constant = agrees(ofProcess, call.process, call.output.String()) && constant
	}
	switch {
	case acquires == 0, c.arguments == fromCompletion:
		return nil
	case c.arguments == fromInvocation:
	case echoed && (constant || !used):
		made.note("Each :acquire returns the value that it was invoked with, so those are not fencing tokens; pass --arguments completion if they are.")
	case ownNumber && len(ofProcess) > 1 && acquires > len(ofProcess):
		made.note("Each :acquire returns its own process number, so those are not fencing tokens; pass --arguments completion if they are.")
	case constant && len(ofProcess) > 1 && (ownNumber || acquires > len(ofProcess)):
		made.note("The values that :acquire returns are taken for fencing tokens; pass --arguments invocation if they only name the client.")
		return nil
	default:
		return nil
	}
	c.functions = maps.Clone(c.functions)
	c.functions["acquire"] = function{history.Acquire, nothing, nothing}
	if _, ok := c.functions["use"]; ok {
		c.functions["use"] = function{history.Use, nothing, nothing}
	}
	return nil
}
