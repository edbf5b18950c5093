package keylife

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	maxKeys       = 2
	maxItems      = 4
	maxElements   = 2
	maxOperations = 6
	// lead is how long before the first value the recording begins. Other values show which fields hold values.
	lead = 2 * time.Second
)

// A Query says what a replay follows.
type Query struct {
	From  time.Duration `json:"from"`
	Until time.Duration `json:"until"`
	// Crashed is the node that crashed at Until. The fields below are then empty.
	Crashed string   `json:"crashed,omitempty"`
	Keys    []string `json:"keys,omitempty"`
	Items   []Item   `json:"items,omitempty"`
	Calls   []Call   `json:"calls,omitempty"`
}

// A Call is an operation of the witness.
type Call struct {
	Node string           `json:"node"`
	Span history.Interval `json:"span"`
	// Writes is set if its messages can be recognized by a value.
	Writes  bool `json:"writes,omitempty"`
	Deletes bool `json:"deletes,omitempty"`
}

// Operations returns the part of a witness that a table follows.
func Operations(v anomaly.Violation) []history.Operation {
	if len(v.Witness) <= maxOperations {
		return v.Witness
	}
	return slices.Concat(v.Witness[:1], v.Witness[len(v.Witness)-maxOperations+1:])
}

// NewQuery returns the query for a violation that was complete at a time, or nil if it has no key, element or crash.
func NewQuery(run *history.Run, v anomaly.Violation, at time.Duration) *Query {
	q := &Query{Until: at}
	if len(v.Witness) == 0 && v.Key == "" {
		for _, e := range run.Events {
			if e.Type == history.Crash && e.Time == v.Time && len(e.Nodes) > 0 && (q.Crashed == "" || e.Nodes[0] < q.Crashed) {
				q.Crashed = e.Nodes[0]
			}
		}
		if q.Crashed == "" {
			return nil
		}
		return q
	}
	w := readWrites(run)
	named := q.addCalls(Operations(v))
	if len(q.Keys) == 0 || v.Key != "" && w.keys[v.Key] {
		q.Keys = []string{v.Key}
	}
	q.chooseItems(w, named, v.Elements)
	if len(q.Items) == 0 && q.Keys[0] == "" {
		return nil
	}
	q.From = at
	for _, call := range q.Calls {
		q.From = min(q.From, call.Span.From)
	}
	for _, item := range q.Items {
		q.From = min(q.From, w.times[item].From)
	}
	switch {
	case run.Manifest.ValueSize > 0: // large values are unmistakable, and fill the tape
	case q.Keys[0] == "": // counters differ most from elements at their start
		q.From = 0
	default:
		q.From -= lead
	}
	return q
}

// addCalls adds the operations and the keys that most of them use. It returns their items, the most important first.
func (q *Query) addCalls(witness []history.Operation) []Item {
	var named, expected []Item
	uses := map[string]int{}
	for i, o := range slices.Backward(witness) {
		a := accessOf(&o)
		call := Call{Node: o.Server(), Span: history.Interval{From: o.Invoke, To: min(o.Complete, q.Until)}}
		call.Writes = slices.ContainsFunc(a.written, func(item Item) bool { return item.Value != noValue })
		call.Deletes = len(a.written) > 0 && !call.Writes || o.Kind == history.Remove
		q.Calls = append(q.Calls, call)
		named = append(named, a.written...)
		if o.Kind != history.CompareAndSet {
			named = append(named, a.seen...)
		} else if i == len(witness)-1 {
			expected = a.seen
		}
		for _, key := range xslices.Distinct(xslices.Map(slices.Concat(a.written, a.seen), func(item Item) string { return item.Key })) {
			uses[key]++
			if uses[key] == 1 {
				q.Keys = append(q.Keys, key)
			}
		}
	}
	if len(q.Keys) > 1 {
		q.Keys = slices.DeleteFunc(q.Keys, func(key string) bool { return key == "" })
	}
	slices.SortStableFunc(q.Keys, func(a, b string) int { return cmp.Compare(uses[b], uses[a]) })
	q.Keys = xslices.Filter(q.Keys[:min(len(q.Keys), maxKeys)], func(key string) bool { return uses[key] >= min(uses[q.Keys[0]], 2) })
	return append(named, expected...)
}

// chooseItems selects the values to follow: the violation's elements, or else those of its witness, or else the latest.
func (q *Query) chooseItems(w *writes, named []Item, elements []int64) {
	own := xslices.Filter(w.order, func(item Item) bool { return slices.Contains(q.Keys, item.Key) && w.exists(item, q.Until) })
	isElement := xslices.Set(elements, func(element int64) int64 { return element })
	for _, candidates := range [][]Item{named, own} {
		found := xslices.Distinct(xslices.Filter(candidates, func(item Item) bool { return isElement[item.Value] && w.exists(item, q.Until) }))
		if len(found) > 0 {
			q.Items = found[:min(len(found), maxElements)]
			return
		}
	}
	for _, item := range xslices.Distinct(named) {
		if !slices.Contains(q.Keys, item.Key) || len(q.Items) == maxItems {
			continue
		}
		if w.exists(item, q.Until) {
			q.Items = append(q.Items, item)
			continue
		}
		owners := xslices.Filter(w.order, func(other Item) bool { return other.Value == item.Value && w.exists(other, q.Until) })
		if len(owners) == 1 { // a read has returned the value of another key
			q.Items = append(q.Items, owners[0])
			q.Keys = xslices.Distinct(append(q.Keys, owners[0].Key))
		}
	}
	if !slices.ContainsFunc(q.Items, func(item Item) bool { return item.Key == q.Keys[0] }) {
		own = slices.DeleteFunc(own, func(item Item) bool { return w.refused[item] })
		q.Items = append(q.Items, own[max(len(own)-maxElements, 0):]...)
	}
	q.Items = xslices.Distinct(q.Items)
}

func (q *Query) title() string {
	if q.Keys[0] == "" {
		return "The life of element " + strings.Join(xslices.Map(q.Items, Item.String), " and ")
	}
	return "The life of key " + strings.Join(q.Keys, " and ")
}

func (q *Query) follows(item Item) bool { return slices.Contains(q.Items, item) }

// callAt returns the last operation of the witness that a message may belong to, or nil.
func (q *Query) callAt(message *Event) *Call {
	for i, call := range q.Calls {
		if call.Span.From <= message.Time && message.Time <= call.Span.To && (call.Node == message.Node || call.Node == message.Name) {
			return &q.Calls[i]
		}
	}
	return nil
}
