package periods

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// freshOperations has the functions that keep what no update before a time can have affected.
var freshOperations = map[modeltable.Fresh]func(all []history.Operation, begin time.Duration) []history.Operation{
	modeltable.FreshOperations: since,
	modeltable.FreshKeys:       onFreshKeys,
	modeltable.FreshElements:   onFreshElements,
	modeltable.FreshObjects:    onFreshObjects,
	modeltable.FreshRanges:     onFreshRanges,
}

func since(all []history.Operation, begin time.Duration) []history.Operation {
	return xslices.Filter(all, func(o history.Operation) bool { return o.Invoke >= begin })
}

func onFreshKeys(all []history.Operation, begin time.Duration) []history.Operation {
	used := map[string]bool{}
	for _, o := range all {
		if o.Invoke < begin && o.Kind != history.Read {
			used[o.Key] = true
		}
	}
	return slices.DeleteFunc(since(all, begin), func(o history.Operation) bool { return used[o.Key] })
}

// onFreshElements leaves the earlier elements out of a set's reads.
func onFreshElements(all []history.Operation, begin time.Duration) (fresh []history.Operation) {
	used := map[int64]bool{}
	for _, o := range all {
		if o.Invoke < begin && o.Kind != history.ReadAll {
			used[o.Input.At(0)] = true
		}
	}
	for _, o := range since(all, begin) {
		if o.Kind == history.ReadAll {
			o.Output = history.Ints(xslices.Filter(o.Output.Ints(), func(element int64) bool { return !used[element] })...)
		} else if used[o.Input.At(0)] {
			continue
		}
		fresh = append(fresh, o)
	}
	return fresh
}

// A microOp is the action, the key and the value of one step of a transaction.
type microOp [3]json.RawMessage

func microOps(v history.Value) (steps []microOp) {
	if v.IsNone() || v.Decode(&steps) != nil { // the check of the whole run reports that
		return nil
	}
	return steps
}

// onFreshObjects leaves the earlier objects out of transactions, which keeps every isolation level.
func onFreshObjects(all []history.Operation, begin time.Duration) (fresh []history.Operation) {
	used := map[string]bool{}
	for _, o := range all {
		if o.Invoke < begin {
			for _, step := range microOps(o.Input) {
				used[string(step[1])] = true
			}
		}
	}
	project := func(v history.Value) history.Value {
		steps := slices.DeleteFunc(microOps(v), func(step microOp) bool { return used[string(step[1])] })
		if len(steps) == 0 {
			return history.Value{}
		}
		return history.JSON(steps)
	}
	for _, o := range since(all, begin) {
		o.Input, o.Output = project(o.Input), project(o.Output)
		if !o.Input.IsNone() {
			fresh = append(fresh, o)
		}
	}
	return fresh
}

// onFreshRanges keeps the kv operations that cannot see an earlier update, nor one that is itself left out.
func onFreshRanges(all []history.Operation, begin time.Duration) []history.Operation {
	used := map[string]bool{}
	isUsed := func(step kv.Step) bool {
		if !step.Prefix {
			return used[step.Key]
		}
		for key := range used {
			if kvop.Matches(step.Query, key) {
				return true
			}
		}
		return false
	}
	leaveOut := func(o history.Operation) bool {
		steps := kvSteps(&o)
		if o.Invoke >= begin && !slices.ContainsFunc(steps, isUsed) {
			return false
		}
		for _, step := range steps {
			if step.Kind == kv.Put || step.Kind == kv.Delete {
				used[step.Key] = true
			}
		}
		return true
	}
	fresh := slices.Clone(all)
	for before := -1; before < len(used); {
		before = len(used)
		fresh = slices.DeleteFunc(fresh, leaveOut)
	}
	return fresh
}

// kvSteps returns the steps of both branches, and a read for each condition.
func kvSteps(o *history.Operation) []kv.Step {
	request, _ := kvop.ParseRequest(o) // the check of the whole run reports an error
	if request.Txn == nil {
		return []kv.Step{request.Step}
	}
	steps := slices.Concat(request.Txn.Then, request.Txn.Else)
	for _, c := range request.Txn.If {
		steps = append(steps, kv.Step{Kind: kv.Get, Query: kv.Query{Key: c.Key}})
	}
	return steps
}
