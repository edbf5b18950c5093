package jepsen

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/history"
)

// isTransaction: a value is a transaction's, such as [[:r 3 nil] [:append 4 1]].
func isTransaction(value datum) bool {
	if value.kind != vector && value.kind != list {
		return false
	}
	for i := range value.items {
		if !isStep(behindTags(&value.items[i])) {
			return false
		}
	}
	return len(value.items) > 0
}

// behindTags is untagged without the copy.
func behindTags(d *datum) *datum {
	for d.kind == tagged {
		d = &d.items[0]
	}
	return d
}

// isStep reports whether d is a micro-operation.
func isStep(d *datum) bool {
	if d.kind != vector && d.kind != list || len(d.items) < 2 || len(d.items) > 3 {
		return false
	}
	does := &d.items[0]
	return (does.kind == keyword || does.kind == text) && stepName(d) != ""
}

// stepName returns "r", "w" or "append" for a micro-operation, and otherwise "". Knossos's
// multi-register spells the first two out, and always has a key and a value.
func stepName(step *datum) string {
	switch name := step.items[0].text; name {
	case "r", "w", "append":
		return name
	case "read", "write":
		if len(step.items) == 3 {
			return name[:1]
		}
	}
	return ""
}

// withoutReads returns the invocation that belongs to a transaction's completion.
func withoutReads(completion datum) datum {
	d := completion.untagged()
	d.items = slices.Clone(d.items)
	for i := range d.items {
		if step := d.items[i].untagged(); isStep(&step) && stepName(&step) == "r" {
			d.items[i] = datum{kind: vector, items: []datum{{kind: keyword, text: "r"}, step.items[1]}}
		}
	}
	return d
}

var buffers = sync.Pool{New: func() any { return new([]byte) }}

// transaction is that of micro-operations such as [:append 3 1], [:r :x nil] and [:w "y" 2].
func transaction(n *numbers, d datum) (value history.Value, err error) {
	if d = d.untagged(); d.kind > null && d.kind < vector {
		return value, fmt.Errorf("has :value %.40s; want micro-operations such as [[:r 1 nil] [:w 1 2]]", d)
	}
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	to := append((*buffer)[:0], '[')
	for i := range d.items {
		if i > 0 {
			to = append(to, ',')
		}
		if to, err = appendStep(to, n, behindTags(&d.items[i])); err != nil {
			return value, err
		}
	}
	*buffer = append(to, ']')
	err = value.UnmarshalJSON(*buffer)
	return value, err
}

// appendStep writes a micro-operation as JSON. Its value is null, a number, or the numbers of a list.
func appendStep(to []byte, n *numbers, step *datum) (_ []byte, err error) {
	if !isStep(step) {
		return nil, fmt.Errorf("has the micro-operation %.40s; want :append, :r or :w, a key and a value", *step)
	}
	does := stepName(step)
	to = append(append(append(to, `["`...), does...), `",`...)
	if to, err = appendKey(to, &step.items[1]); err != nil {
		return nil, err
	}
	if len(step.items) == 2 || step.items[2].kind <= null {
		if does == "append" || does == "w" && len(step.items) == 2 { // a write of nil deletes the key
			return nil, fmt.Errorf("has the micro-operation %.40s, which needs a value", *step)
		}
		return append(to, ",null]"...), nil
	}
	value := &step.items[2]
	if value.kind != vector && value.kind != list {
		to, err = appendNumber(append(to, ','), n, value)
		return append(to, ']'), err
	}
	to = append(to, ",["...)
	for i := range value.items {
		if value.items[i].kind == null {
			return nil, fmt.Errorf("has :value %.40s; elements must not be nil", *value)
		}
		if i > 0 {
			to = append(to, ',')
		}
		if to, err = appendNumber(to, n, &value.items[i]); err != nil {
			return nil, err
		}
	}
	return append(to, "]]"...), nil
}

func appendNumber(to []byte, n *numbers, d *datum) (_ []byte, err error) {
	number := d.number
	if d.kind != integer {
		number, err = n.of(*d)
	}
	return strconv.AppendInt(to, number, 10), err
}

func appendKey(to []byte, d *datum) ([]byte, error) {
	if d.kind == integer {
		return strconv.AppendInt(to, d.number, 10), nil
	}
	key, err := transactionKey(*d)
	if err != nil {
		return nil, err
	}
	quoted, err := json.Marshal(key)
	return append(to, quoted...), err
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

// transactionDatum is what transaction reads.
func transactionDatum(value history.Value) datum {
	steps := jsonDatum(value).items
	for _, step := range steps {
		if len(step.items) > 1 && step.items[0].kind == text {
			step.items[0].kind, step.items[1] = keyword, keyDatum(step.items[1])
		}
	}
	return datum{kind: vector, items: steps}
}
