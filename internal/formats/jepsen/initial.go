package jepsen

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// initially returns what registers hold at first; absent means nothing. Where
// nil can be written or expected, nil is a value as any other.
func initially(calls []call, m model, asked string) (datum, error) {
	if asked != "" && m.name != "bank" {
		d, err := parseValue(asked)
		if err != nil {
			return d, fmt.Errorf("invalid initial value %.40q: want a single EDN value", asked)
		}
		if !slices.Contains([]string{"register", "versioned-register", "transactions"}, m.name) {
			return d, fmt.Errorf("invalid initial value %.40q: the %s model has none; only registers, counters, banks and transactions do", asked, m.name)
		}
		return d, nil
	}
	if m.name != "register" {
		return datum{}, nil
	}
	var initial datum
	for i := range calls {
		c := &calls[i]
		switch {
		case c.f == "append":
			return datum{kind: text}, nil
		case c.f == "get" && c.outcome == history.OK && c.output.kind == text && c.output.text == "":
			initial = datum{kind: text}
		case initial.kind == absent && (c.f == "write" || c.f == "put") && c.input.kind <= null,
			initial.kind == absent && c.f == "cas" && slices.ContainsFunc(c.input.items, func(d datum) bool { return d.kind == null }):
			initial = datum{kind: null}
		}
	}
	return initial, nil
}

// nilValue is nil where it is a value as any other.
var nilValue = datum{kind: literal, text: "nil"}

// valueNil makes a nil that was read, written or expected a value.
func (c *call) valueNil() {
	if c.f == "write" || c.f == "put" {
		c.input = orNilValue(c.input)
	}
	for i, item := range c.input.items {
		c.input.items[i] = orNilValue(item)
	}
	if c.outcome == history.OK && (c.f == "read" || c.f == "get") {
		c.output = orNilValue(c.output)
	}
}

func orNilValue(d datum) datum {
	if d.kind <= null {
		return nilValue
	}
	return d
}

// initialized puts a write of the initial value before the operations of each
// key, which then are a nanosecond later. An exported history has such writes already, and keeps them.
func (c *conversion) initialized(operations []history.Operation, value datum) ([]history.Operation, error) {
	number, err := c.numbers.of(value)
	if err != nil {
		return nil, err
	}
	var first []history.Operation
	recorded, seen := marks.InitialWrites(history.History{Operations: operations}), map[string]bool{}
	for i := range operations {
		o := &operations[i]
		if _, has := recorded[o.Key]; has && o.Invoke == 0 {
			seen[o.Key] = true
			continue
		}
		o.Invoke, o.Complete = o.Invoke+1, o.Complete+1
		if !seen[o.Key] {
			seen[o.Key] = true
			first = append(first, marks.InitialWrite(c.processes+len(first), o.Key, number))
		}
	}
	return append(first, operations...), nil
}

// transactionsFrom returns the function of transactions whose keys start with a value, or with
// those in a map. The checker knows the initial state as nil, so the initial
// value becomes nil, and nil becomes a value of its own.
func transactionsFrom(initial datum) map[string]function {
	byKey := map[string]datum{}
	for i := 0; initial.kind == mapping && i < len(initial.items); i += 2 {
		byKey[initial.items[i].String()] = initial.items[i+1]
	}
	used := func(key datum) (first datum, err error) {
		first = initial
		if initial.kind != mapping {
			return first, nil
		}
		first, known := byKey[key.String()]
		other := datum{kind: text + keyword - key.kind, text: key.text}
		if _, similar := byKey[other.String()]; !known && (key.kind == text || key.kind == keyword) && similar {
			return first, fmt.Errorf("has key %.40s, but the initial values name %.40s; write the key as the history does", key, other)
		}
		return first, nil
	}
	from := func(completion bool) shape {
		return func(n *numbers, d datum) (history.Value, error) {
			for _, step := range d.untagged().items {
				step = step.untagged()
				if !isStep(&step) || len(step.items) < 3 {
					continue
				}
				first, err := used(step.items[1])
				switch does, value := stepName(&step), &step.items[2]; {
				case err != nil:
					return history.Value{}, err
				case first.kind <= null, (first.kind == vector || first.kind == list) && len(first.items) == 0:
				case does == "append", first.kind >= vector:
					return history.Value{}, fmt.Errorf("has the micro-operation %.40s, but its key starts as %.40s; lists must start empty, and registers with a single value", step, first)
				case equal(value, &first):
					*value = datum{kind: null}
				case value.kind == null && (completion || does == "w"):
					*value = nilValue
				}
			}
			return transaction(n, d)
		}
	}
	return map[string]function{"txn": {history.Transact, from(false), from(true)}}
}
