package witnesstest_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/witnesstest"
)

func TestOnlyASufficientWitnessPasses(t *testing.T) {
	operations := []history.Operation{
		{Kind: history.Write, Input: history.Ints(1)},
		{Kind: history.CompareAndSet, Input: history.Ints(1, 2)},
		{Kind: history.Write, Input: history.Ints(3)},
		{Kind: history.Read, Output: history.Ints(2)},
	}
	for i := range operations {
		o := &operations[i]
		o.Process, o.Key, o.Outcome = i, "x", history.OK
		o.Invoke = time.Duration(i+1) * time.Second
		o.Complete = o.Invoke + time.Millisecond
	}
	run := &history.Run{History: history.History{Operations: operations}}
	check := func(part *history.Run) []anomaly.Violation {
		return checker.Check(t.Context(), part, checker.Register, checker.Options{}).Violations
	}
	for name, c := range map[string]struct {
		witness []int32
		enough  bool
	}{
		"whole":                          {[]int32{0, 1, 2, 3}, true},
		"without the start of the chain": {[]int32{1, 2, 3}, true},
		"a legal history":                {[]int32{0, 1, 3}, false},
		"without the order of writes":    {[]int32{2, 3}, false},
	} {
		v := anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "x", Witness: xslices.Pick(operations, c.witness)}
		if problem := witnesstest.Problem(run, v, check); (problem == "") != c.enough {
			t.Errorf("%s: got the problem %q, want enough = %t", name, problem, c.enough)
		}
	}
}
