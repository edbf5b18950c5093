package kvop

import (
	"encoding/json"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

type object map[string]any

// with adds a field if it is wanted.
func (o object) with(wanted bool, name string, value any) object {
	if wanted {
		o[name] = value
	}
	return o
}

// Operation returns the operation that makes the request in the namespace.
func (r Request) Operation(namespace string) history.Operation {
	input := stepObject(r.Step)
	if t := r.Txn; t != nil {
		step := func(s kv.Step) object { return stepObject(s).with(true, "op", s.Kind) }
		input = object{}.with(len(t.If) > 0, "if", xslices.Map(t.If, conditionObject)).
			with(len(t.Then) > 0, "then", xslices.Map(t.Then, step)).with(len(t.Else) > 0, "else", xslices.Map(t.Else, step))
	}
	input.with(r.TTL > 0, "ttl_ms", r.TTL.Milliseconds()).with(r.Lease != 0, "lease", r.Lease).with(r.Progress, "progress", true).
		with(r.Wait > 0, "wait_ms", r.Wait.Milliseconds())
	return history.Operation{Kind: r.Kind, Key: namespace, Input: history.JSON(input)}
}

func stepObject(s kv.Step) object {
	return object{}.with(s.Prefix, "prefix", s.Key).with(!s.Prefix && s.Key != "", "key", s.Key).
		with(s.Kind == kv.Put || s.Value != 0, "value", s.Value).with(s.Revision != 0, "revision", s.Revision).
		with(s.Limit != 0, "limit", s.Limit).with(s.CountOnly, "count_only", true)
}

func conditionObject(c kv.Condition) object {
	return object{"key": c.Key}.with(c.Test == kv.HasValue, "value", c.Operand).
		with(c.Test == kv.HasRevision, "revision", c.Operand).with(c.Test == kv.IsAbsent, "absent", true)
}

// Value returns the reply to the request as an operation's output.
func (r Reply) Value(request Request) history.Value {
	output := resultObject(request.Kind, r.Result)
	if t := request.Txn; t != nil {
		steps, results := t.Else, make([]object, len(r.Steps))
		if r.Succeeded {
			steps = t.Then
		}
		for i, result := range r.Steps[:min(len(r.Steps), len(steps))] {
			result.Revision = 0
			results[i] = resultObject(steps[i].Kind, result)
		}
		output.with(true, "succeeded", r.Succeeded).with(len(results) > 0, "steps", results)
	}
	return history.JSON(output.with(r.TTL > 0, "ttl_ms", r.TTL.Milliseconds()))
}

func resultObject(kind history.Kind, r kv.Result) object {
	counts := kind == kv.Delete || kind == kv.Range && (r.Count > 0 || len(r.Entries) == 0)
	return object{}.with(r.Revision != 0, "revision", r.Revision).with(counts && r.Count >= 0, "count", r.Count).
		with(len(r.Entries) > 0, "entries", xslices.Map(r.Entries, entryList))
}

func entryList(e kv.Entry) []any {
	list := []any{e.Key, e.Value, e.Revision}
	if e.Deleted {
		list[1] = json.RawMessage("null")
	}
	if e.Revision == 0 {
		return list[:2]
	}
	return list
}

// Value returns the poll as an operation's output. It has one item for each batch, and one for Ended.
func (p Poll) Value() history.Value {
	items := xslices.Map(p.Batches, func(b kv.Batch) any {
		if len(b.Events) > 0 {
			return xslices.Map(b.Events, entryList)
		}
		return object{}.with(b.Progress != 0, "progress", b.Progress).with(b.Compacted != 0, "compacted", b.Compacted)
	})
	if p.Ended != "" {
		items = append(items, object{"ended": p.Ended})
	}
	return history.JSON(items)
}
