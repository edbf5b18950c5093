package jepsen

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// isIndependent decides whether values are [key value] tuples.
func isIndependent(calls []call, asked Independent) (bool, error) {
	switch asked {
	case Yes, No:
		return asked == Yes, nil
	case "", Auto:
	default:
		return false, fmt.Errorf("invalid value %.40q for independent: want auto, yes or no", asked)
	}
	if slices.ContainsFunc(calls, func(c call) bool { return c.f == "txn" && c.key.kind == absent && isKeyedTransaction(c.input) }) {
		return true, nil
	}
	if slices.ContainsFunc(calls, func(c call) bool { return c.f == "txn" || isTransaction(c.input) || isKafka(c.input) }) {
		return false, nil
	}
	return looksIndependent(calls)
}

// isKeyedTransaction reports whether a value is [key micro-operations].
func isKeyedTransaction(d datum) bool {
	key, value, ok := tuple(d)
	empty := value.kind == vector && len(value.items) == 0 && key.kind < vector
	return ok && key.kind > null && !isTransaction(d) && (empty || isTransaction(value.untagged()))
}

// looksIndependent reports whether the value of every invocation is a [key value] tuple, and
// that of a :cas holds a pair again. A read may name its key only when it completes. If
// only some operations have keys, the history can be read both ways, which is an error.
func looksIndependent(calls []call) (bool, error) {
	var keyed, keyedRead, plain, keyless *call // the first of each sort
	late, compound, adds := false, false, false
	for i := len(calls) - 1; i >= 0; i-- {
		c := &calls[i]
		if c.key.kind != absent {
			return false, nil
		}
		adds = adds || c.f == "add"
		key, value, ok := c.tuple(c.input)
		switch {
		case c.namesKeyLate():
			late = true
			if key, _, ok := tuple(c.output); c.outcome == history.OK && c.output.kind <= null {
				keyless = c
			} else if c.outcome == history.OK && (!ok || key.kind <= null || key.kind >= vector) {
				plain = c
			}
		case !ok || key.kind <= null || c.f == "cas" && len(value.items) != 2:
			plain = c
		default:
			keyed, compound = c, compound || key.kind >= vector
			if c.isRead() && value.kind == null {
				keyedRead = c
			}
		}
	}
	switch {
	case keyedRead != nil && plain != nil:
		return false, ambiguousKeying(plain, keyedRead)
	case keyed == nil, plain != nil, late && compound && keyedRead == nil:
		return false, nil
	case keyless != nil && (!adds || keyedRead != nil):
		return false, ambiguousKeying(keyless, keyed)
	}
	return keyless == nil, nil
}

func ambiguousKeying(without, with *call) error {
	return at(without.line, fmt.Errorf("p%d's :%s has no key, but the :value %.40s on line %d looks like a [key value] tuple; give every operation a key, or pass --independent no if the values are plain pairs",
		without.process, clip(without.f), with.input, with.line))
}

func (c *call) isRead() bool { return c.f == "read" || c.f == "get" }

// namesKeyLate reports whether a call is a read that was invoked with nil.
func (c *call) namesKeyLate() bool { return c.isRead() && c.input.kind <= null }

// tupleTags are those under which tuples are printed.
var tupleTags = []string{"jepsen.independent.Tuple", "jepsen.independent/tuple", "clojure.lang.MapEntry"}

// tuple takes a [key value] tuple apart.
func tuple(d datum) (key, value datum, ok bool) {
	if d.kind == tagged && slices.Contains(tupleTags, d.text) {
		d = d.untagged()
	}
	switch {
	case d.kind == mapping && d.field("key").kind != absent && d.field("value").kind != absent && len(d.items) == 4:
		return d.field("key"), d.field("value"), true
	case d.kind == vector && len(d.items) == 2:
		return d.items[0], d.items[1], true
	}
	return datum{}, datum{}, false
}

// tuple takes a [key value] tuple of a call apart. That of a :cas may be
// [key expected new], too.
func (c *call) tuple(d datum) (key, value datum, ok bool) {
	if c.f == "cas" && d.kind == vector && len(d.items) == 3 {
		return d.items[0], datum{kind: vector, items: d.items[1:]}, true
	}
	return tuple(d)
}

// splitTuple moves a call's key from its values to where it belongs.
func (c *call) splitTuple() error {
	key, value, ok := c.tuple(c.input)
	if c.namesKeyLate() {
		key, _, ok = tuple(c.output)
		if !ok && c.outcome != history.OK {
			return nil // it has no key, and it observed nothing
		}
	}
	if !ok {
		return &textfile.LineError{Line: c.line, Err: fmt.Errorf(":value %.60s is not a [key value] tuple", c.input)}
	}
	c.key, c.input = key, value
	key, value, ok = c.tuple(c.output)
	switch {
	case ok && equal(&key, &c.key):
		c.output = value
	case c.outcome == history.OK:
		return &textfile.LineError{Line: c.completed, Err: fmt.Errorf("p%d completes :%s on key %.40s with %.60s; want a [key value] tuple for that key", c.process, clip(c.f), c.key, c.output)}
	default:
		c.output = datum{}
	}
	return nil
}
