package keylife

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
)

// An Item is a value of a key. The elements of a set have no key.
type Item struct {
	Key   string `json:"key,omitempty"`
	Value int64  `json:"value"`
}

// noValue stands for a key that appears without any of its values, as in a read or a tombstone.
const noValue = -1 << 63

func (i Item) String() string {
	switch {
	case i.Value == noValue:
		return i.Key
	case i.Key == "":
		return fmt.Sprint(i.Value)
	}
	return fmt.Sprintf("%s=%d", i.Key, i.Value)
}

// An access is what one operation wrote and saw. A delete writes noValue, and a read that finds nothing sees it.
type access struct {
	written, seen []Item
	collects      bool // what it writes is added to the earlier values
	takes         bool // it removes the element that it sees
}

func accessOf(o *history.Operation) (a access) {
	first := func(values []int64) []Item {
		if len(values) == 0 {
			return []Item{{o.Key, noValue}}
		}
		return []Item{{o.Key, values[0]}}
	}
	input, output := o.Input.Ints(), o.Output.Ints()
	switch o.Kind {
	case history.Write, history.CreateIfAbsent, history.Delete:
		a.written = first(input)
	case history.Add, history.Enqueue, history.Append:
		a.written, a.collects = first(input), true
	case history.CompareAndSet:
		a.seen = first(input)
		if len(input) > 1 {
			a.written = first(input[1:])
		}
		if len(output) > 0 {
			a.seen = append(a.seen, first(output)...)
		}
	case history.Remove:
		a.seen, a.takes = first(input), true
	case history.Read, history.Dequeue:
		a.seen, a.takes = first(output), o.Kind == history.Dequeue && len(output) > 0
	case history.Transact:
		a.addTransaction(o)
	case history.Send, history.SendPoll:
		a.collects = true
		for _, message := range triples(o.Input) {
			a.written = append(a.written, itemOf(message[0], message[2]))
		}
	default:
		if !a.addRequest(o) {
			a.seen = first(nil)
		}
	}
	return a
}

// removed returns the keys that an operation deletes, and the element that it takes out of a set or a queue.
func (a access) removed() []Item {
	if a.takes {
		return a.seen
	}
	return xslices.Filter(a.written, func(item Item) bool { return item.Value == noValue })
}

// triples returns the micro-operations of a transaction or the messages of a send, or nil for any other value.
func triples(value history.Value) (all [][3]json.RawMessage) {
	if value.Decode(&all) != nil {
		return nil
	}
	return all
}

// itemOf converts a key and an integer. Of a list, it takes the last element.
func itemOf(key, value json.RawMessage) Item {
	item := Item{strings.Trim(string(key), `"`), noValue}
	var list []int64
	if json.Unmarshal(value, &item.Value) != nil && json.Unmarshal(value, &list) == nil && len(list) > 0 {
		item.Value = list[len(list)-1]
	}
	return item
}

func (a *access) addTransaction(o *history.Operation) {
	steps := triples(o.Output)
	if len(steps) == 0 {
		steps = triples(o.Input)
	}
	for _, step := range steps {
		if string(step[0]) == `"r"` {
			a.seen = append(a.seen, itemOf(step[1], step[2]))
			continue
		}
		a.written = append(a.written, itemOf(step[1], step[2]))
		a.collects = string(step[0]) == `"append"`
	}
}

// addRequest adds an operation of the kv, watch or lease workload, and reports whether it is one.
func (a *access) addRequest(o *history.Operation) bool {
	if _, known := kvop.Kinds[o.Kind]; !known {
		return false
	}
	request, err := kvop.ParseRequest(o)
	if err != nil {
		return false
	}
	for step := range request.Steps() {
		switch {
		case step.Kind == kv.Put || step.Kind == kv.Grant:
			a.written = append(a.written, Item{o.Key + step.Key, step.Value})
		case step.Kind == kv.Delete:
			a.written = append(a.written, Item{o.Key + step.Key, noValue})
		case step.Key != "" && !step.Prefix:
			a.seen = append(a.seen, Item{o.Key + step.Key, noValue})
		}
	}
	var entries []kv.Entry
	if o.Kind == kv.Events {
		poll, _ := kvop.ParsePoll(o.Output) // without an output, it has seen nothing
		for _, batch := range poll.Batches {
			entries = append(entries, batch.Events...)
		}
	} else if reply, err := kvop.ParseReply(&request, o.Output); err == nil {
		entries = reply.Entries
		for _, step := range reply.Steps {
			entries = append(entries, step.Entries...)
		}
	}
	for _, entry := range entries {
		if !entry.Deleted {
			a.seen = append(a.seen, Item{o.Key + entry.Key, entry.Value})
		}
	}
	return true
}

// writes are all the values that clients tried to write.
type writes struct {
	times    map[Item]history.Interval // from the first invocation to the last completion
	refused  map[Item]bool
	order    []Item // by invocation
	keys     map[string]bool
	collects bool
}

func readWrites(run *history.Run) *writes {
	w := &writes{times: map[Item]history.Interval{}, refused: map[Item]bool{}, keys: map[string]bool{}}
	for o := range run.History.Each() {
		a := accessOf(o)
		w.collects = w.collects || a.collects
		for _, item := range a.seen {
			w.keys[item.Key] = true
		}
		for _, item := range a.written {
			w.keys[item.Key] = true
			if item.Value == noValue {
				continue
			}
			span, known := w.times[item]
			if !known {
				span.From = o.Invoke
				w.order = append(w.order, item)
			}
			span.To = max(span.To, o.Complete)
			w.times[item] = span
			w.refused[item] = o.Outcome == history.Fail && (!known || w.refused[item])
		}
	}
	return w
}

// exists reports whether a client had begun to write an item at a time.
func (w *writes) exists(item Item, at time.Duration) bool {
	span, known := w.times[item]
	return known && span.From <= at
}

// replaces reports whether a is a value of the same key as b, whose write began later.
func (w *writes) replaces(a, b Item) bool {
	span, known := w.times[b]
	return known && a.Key == b.Key && !w.collects && !w.refused[a] && span.From < w.times[a].From
}

// older reports whether the write of a had ended before b replaced it.
func (w *writes) older(a, b Item) bool {
	span, known := w.times[a]
	return known && !w.collects && !w.refused[b] && span.To < w.times[b].From
}
