package checker_test

import (
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

// The fields of a Result still have the types that bef4e7d declared.
var _ = checker.Result{
	Bank: &checker.BankResult{}, Counter: &checker.CounterResult{}, IDs: &checker.IDsResult{},
	Lock: &checker.LockResult{}, Queue: &checker.QueueResult{}, Set: &checker.SetResult{},
	Lost: []checker.Loss{}, Majority: checker.SideAnomalies{}, Staleness: &checker.Staleness{},
	Statistics: checker.Statistics{Before: checker.Service{}, Series: []checker.Slice{}, LeaderChanges: []checker.LeaderChange{}},
}

func TestDeprecatedNamesDescribeAResult(t *testing.T) {
	run := &history.Run{History: history.History{Operations: []history.Operation{
		{Process: 1, Kind: history.Write, Input: history.Ints(1), Invoke: 0, Complete: 1, Outcome: history.OK},
		{Process: 1, Kind: history.Write, Input: history.Ints(2), Invoke: 2, Complete: 3, Outcome: history.OK},
		{Process: 2, Kind: history.Read, Output: history.Ints(1), Invoke: 4, Complete: 5, Outcome: history.OK},
	}}}
	result := checker.Check(t.Context(), run, checker.Register, checker.Options{})
	var found []checker.Anomaly
	for _, violation := range append([]checker.Violation{}, result.Violations...) {
		found = append(found, violation.Anomaly)
	}
	if !reflect.DeepEqual(found, []checker.Anomaly{checker.StaleRead}) || result.StaleReads != (checker.Bounds{Certain: 1, Possible: 1}) {
		t.Errorf("anomalies %q and %v stale reads, want one stale read", found, result.StaleReads)
	}
	if got := checker.Measure(run); got.Reads != 1 || got.Writes != 2 {
		t.Errorf("Measure counts %d reads and %d writes, want 1 and 2", got.Reads, got.Writes)
	}
}
