package opclass

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

func TestRequestOf(t *testing.T) {
	const timeout = time.Second
	kinds := history.Kinds{"reserve": {Updates: true}}
	for name, c := range map[string]struct {
		operation history.Operation
		class     Class
		outcome   Outcome
		reply     Reply
		measured  bool
	}{
		"a read":              {history.Operation{Kind: history.Read, Outcome: history.OK}, Reads, Served, Answered, true},
		"a model's read":      {history.Operation{Kind: ModelRead, Outcome: history.OK}, Reads, Served, Answered, true},
		"a refused write":     {history.Operation{Kind: history.Write, Outcome: history.Fail, Error: "read-only"}, Updates, NotServed, Refused, true},
		"a conflict":          {history.Operation{Kind: history.Write, Outcome: history.Info, Error: Conflict + "409"}, Updates, NotServed, Refused, true},
		"a broken connection": {history.Operation{Kind: history.Write, Outcome: history.Info, Error: "EOF"}, Updates, NotServed, Failed, true},
		"a write that hangs":  {history.Operation{Kind: history.Write, Outcome: history.Info, Error: "timeout", Complete: timeout}, Updates, NotServed, TimedOut, true},
		"a failed comparison": {history.Operation{Kind: history.CompareAndSet, Outcome: history.Fail}, Updates, Declined, Answered, false},
		"a dequeue":           {history.Operation{Kind: history.Dequeue, Outcome: history.OK, Output: history.Ints(1)}, Updates, Served, Answered, true},
		"an empty queue":      {history.Operation{Kind: history.Dequeue, Outcome: history.OK}, Updates, Idle, Answered, false},
		"a granted lock":      {history.Operation{Kind: history.Acquire, Outcome: history.OK}, Updates, Served, Answered, true},
		"a held lock":         {history.Operation{Kind: history.Acquire, Outcome: history.Fail}, Updates, Blocked, Answered, false},
		"a failed acquire":    {history.Operation{Kind: history.Acquire, Outcome: history.Info, Error: "EOF"}, Updates, NotServed, Failed, true},
		"a release":           {history.Operation{Kind: history.Release, Outcome: history.OK}, Auxiliary, Served, Answered, false},
		"a declared own kind": {history.Operation{Kind: "reserve", Outcome: history.Fail}, Updates, Declined, Answered, false},
		"an undeclared kind":  {history.Operation{Kind: "op", Outcome: history.OK}, Undeclared, Served, Answered, true},
	} {
		got, sent := RequestOf(&c.operation, kinds, timeout)
		_, measured := got.Measured()
		if !sent || got.Class != c.class || got.Outcome != c.outcome || got.Reply != c.reply || measured != c.measured {
			t.Errorf("%s: got %+v, sent %t, measured %t", name, got, sent, measured)
		}
	}
}

func TestSomeOperationsAreNoRequests(t *testing.T) {
	for _, o := range []history.Operation{
		{Kind: history.Use, Outcome: history.OK},
		{Kind: history.Delete, Outcome: history.Fail, Error: kvop.UnsupportedPrefix + "no delete"},
	} {
		if got, sent := RequestOf(&o, nil, time.Second); sent {
			t.Errorf("%s: got %+v", o.Kind, got)
		}
	}
}
