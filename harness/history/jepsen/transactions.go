package jepsen

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/history"
)

// transaction is that of micro-operations such as [:append 3 1], [:r :x nil] and [:w "y" 2].
func transaction(n *numbers, d datum) (history.Value, error) {
	steps := []any{}
	for _, item := range d.untagged().items {
		if !isTransaction(datum{kind: vector, items: []datum{item}}) {
			return history.Value{}, fmt.Errorf("has the micro-operation %.40s; want :append, :r or :w, a key and a value", item)
		}
		item = item.untagged()
		key, err := transactionKey(item.items[1])
		if err != nil {
			return history.Value{}, err
		}
		var value any
		if len(item.items) > 2 {
			value, err = transactionValue(n, item.items[2])
		}
		if does := item.items[0].text; err == nil && value == nil && does != "r" {
			err = fmt.Errorf("has the micro-operation %.40s, which writes nil; nil is indistinguishable from an unwritten key", item)
		}
		if err != nil {
			return history.Value{}, err
		}
		steps = append(steps, []any{item.items[0].text, key, value})
	}
	return history.JSON(steps), nil
}

// transactionKey is an integer, a string's content, or EDN of a keyword, and of a string that
// looks like EDN.
func transactionKey(d datum) (any, error) {
	switch {
	case d.kind == integer:
		return d.number, nil
	case !utf8.ValidString(d.text):
	case d.kind == text && !looksLikeEDN(d.text):
		return d.text, nil
	case d.kind == text, d.kind == keyword:
		return d.String(), nil
	}
	return nil, fmt.Errorf("has key %.40s; want an integer, a keyword or a string", d)
}

func looksLikeEDN(key string) bool { return strings.HasPrefix(key, ":") || strings.HasPrefix(key, `"`) }

// transactionValue is nil, a number, or the numbers of a list.
func transactionValue(n *numbers, d datum) (any, error) {
	switch d.kind {
	case absent, null:
		return nil, nil
	case vector, list:
		all, err := elements(n, d)
		return append([]int64{}, all.Ints()...), err
	}
	return n.of(d)
}

// transactionDatum is what transaction reads.
func transactionDatum(value history.Value) datum {
	d := datum{kind: vector}
	if value.IsNone() {
		return d
	}
	for _, step := range jsonDatum(value).items {
		if len(step.items) > 1 && step.items[0].kind == text {
			step.items[0].kind = keyword
			if key := &step.items[1]; key.kind == text && looksLikeEDN(key.text) {
				key.kind = literal
			}
		}
		d.items = append(d.items, step)
	}
	return d
}
