package jepsen

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// The bounds of one operation's text.
const (
	sizeLimit    = 64 << 20 // bytes
	elementLimit = 4 << 20  // values, at any depth
	depthLimit   = 100      // collections in collections
)

// A datum is one EDN value.
type datum struct {
	kind kind
	// text is the content of a string, the name of a keyword, symbol or tag, or
	// a literal as it was written.
	text string
	// number is an integer's.
	number int64
	// items are a collection's; of a mapping keys and values in turns; of a
	// tagged value the one behind the tag.
	items []datum
}

type kind uint8

const (
	absent kind = iota // the zero datum: there is none
	null
	integer
	text
	keyword
	symbol  // true and false, too
	literal // an integer beyond 64 bits, a fraction, a character, a regular expression
	vector
	list
	set
	mapping
	tagged
)

// field returns the value that a map has under a keyword, or a string; the zero
// datum if it has none.
func (d datum) field(name string) datum {
	for i := 0; d.kind == mapping && i < len(d.items); i += 2 {
		if key := d.items[i]; (key.kind == keyword || key.kind == text) && key.text == name {
			return d.items[i+1]
		}
	}
	return datum{}
}

// untagged is the value behind any tags.
func (d datum) untagged() datum {
	for d.kind == tagged {
		d = d.items[0]
	}
	return d
}

// String is the datum as EDN, the same for all that Clojure calls equal.
func (d datum) String() string { return string(d.append(nil)) }

func (d datum) append(to []byte) []byte {
	switch d.kind {
	case absent, null:
		return append(to, "nil"...)
	case integer:
		return strconv.AppendInt(to, d.number, 10)
	case text:
		return appendString(to, d.text)
	case keyword:
		return append(append(to, ':'), d.text...)
	case vector, list:
		return append(appendItems(append(to, '['), d.items, 1), ']')
	case set:
		return append(appendItems(append(to, "#{"...), sorted(d.items, 1), 1), '}')
	case mapping:
		return append(appendItems(append(to, '{'), sorted(d.items, 2), 2), '}')
	case tagged:
		to = append(append(to, '#'), d.text...)
		return d.items[0].append(append(to, ' '))
	}
	return append(to, d.text...)
}

func appendItems(to []byte, items []datum, width int) []byte {
	for i, item := range items {
		if i > 0 && i%width == 0 && width > 1 {
			to = append(to, ',')
		}
		if i > 0 {
			to = append(to, ' ')
		}
		to = item.append(to)
	}
	return to
}

// sorted orders groups of width items by their text.
func sorted(items []datum, width int) []datum {
	byText := map[string][]datum{}
	for group := range slices.Chunk(items, width) {
		name := group[0].String()
		byText[name] = append(byText[name], group...)
	}
	return xslices.FlatMap(slices.Sorted(maps.Keys(byText)), func(name string) []datum { return byText[name] })
}

// appendString writes an EDN string. Bytes that are not UTF-8 stay what they are.
func appendString(to []byte, s string) []byte {
	to = append(to, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			to = append(to, '\\', c)
		case c == '\n':
			to = append(to, `\n`...)
		case c < ' ' || c == 0x7f:
			to = fmt.Appendf(to, `\u%04x`, c)
		default:
			to = append(to, c)
		}
	}
	return append(to, '"')
}
