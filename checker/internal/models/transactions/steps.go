package transactions

import (
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A step is one micro-operation of a transaction, in pieces of its JSON:
// ["append","x",7], ["r","x",[3,7]], ["w","x",4].
type step struct {
	does  string // appends, reads or writes
	key   string // a string with its quotes, or an integer
	value string
}

const (
	appends = `"append"`
	reads   = `"r"`
	writes  = `"w"`
)

// nothing is what a read found where nothing is; an empty list is the same.
const nothing = "null"

// A cursor goes through the steps of a transaction. It takes the JSON that history.Value
// returns, which has no white space, so a piece of it is compared as it stands.
type cursor struct {
	rest string
	bad  bool // it was no transaction
}

func newCursor(value history.Value) cursor {
	if value.IsNone() {
		return cursor{}
	}
	return cursor{rest: value.String()}
}

// next returns false at the end, and where it is bad.
func (c *cursor) next() (step, bool) {
	if c.rest == "" || c.rest == "]" {
		return step{}, false
	}
	if len(c.rest) < 2 || c.rest[1] != '[' {
		c.bad = true
		return step{}, false
	}
	c.rest = c.rest[2:] // behind "[[" or ",["
	var s step
	switch {
	case strings.HasPrefix(c.rest, reads+","):
		s.does, c.rest = reads, c.rest[len(reads)+1:]
	case strings.HasPrefix(c.rest, writes+","):
		s.does, c.rest = writes, c.rest[len(writes)+1:]
	case strings.HasPrefix(c.rest, appends+","):
		s.does, c.rest = appends, c.rest[len(appends)+1:]
	default:
		c.bad = true
		return step{}, false
	}
	s.key = c.piece(',')
	s.value = c.piece(']')
	return s, !c.bad
}

// write returns the next step that is no read.
func (c *cursor) write() (step, bool) {
	s, more := c.next()
	for more && s.does == reads {
		s, more = c.next()
	}
	return s, more
}

// sameWrites reports whether two transactions write the same, in the same order.
func sameWrites(a, b history.Value) bool {
	one, other := newCursor(a), newCursor(b)
	for {
		s, more := one.write()
		t, others := other.write()
		if s != t || !more || !others {
			return s == t && more == others
		}
	}
}

// sameSteps reports whether two transactions differ only in what their reads returned.
func sameSteps(a, b history.Value) bool {
	one, other := newCursor(a), newCursor(b)
	if one == other {
		return true
	}
	for {
		s, more := one.next()
		t, others := other.next()
		if !more || !others {
			return more == others && !one.bad && !other.bad
		}
		if s.does != t.does || s.key != t.key || s.does != reads && s.value != t.value {
			return false
		}
	}
}

// piece returns a string, a scalar or a list of scalars, and skips what must follow it.
func (c *cursor) piece(after byte) string {
	var end int
	switch {
	case strings.HasPrefix(c.rest, `"`):
		for end = 1; end < len(c.rest) && c.rest[end] != '"'; end++ {
			if c.rest[end] == '\\' {
				end++
			}
		}
		end++
	case strings.HasPrefix(c.rest, "["):
		end = strings.IndexByte(c.rest, ']') + 1
	default:
		for end < len(c.rest) && c.rest[end] != ',' && c.rest[end] != ']' {
			end++
		}
	}
	if end <= 0 || end >= len(c.rest) || c.rest[end] != after {
		c.bad = true
		return ""
	}
	piece := c.rest[:end]
	c.rest = c.rest[end+1:]
	return piece
}

// elements goes through integers that commas separate.
func elements(text string, each func(int64)) bool {
	for more := text != ""; more; {
		var first string
		first, text, more = strings.Cut(text, ",")
		number, err := strconv.ParseInt(first, 10, 64)
		if err != nil {
			return false
		}
		each(number)
	}
	return true
}

// count is of the elements in a text.
func count(text string) int {
	if text == "" {
		return 0
	}
	return strings.Count(text, ",") + 1
}

// begins reports whether a list begins with all elements of another.
func begins(list, with string) bool {
	return strings.HasPrefix(list, with) && (with == "" || len(list) == len(with) || list[len(with)] == ',')
}

// ends reports whether a list ends with all elements of another.
func ends(list string, with []byte) bool {
	before := len(list) - len(with)
	return before >= 0 && list[before:] == string(with) && (before == 0 || len(with) == 0 || list[before-1] == ',')
}

// joined reports whether a list is another with more behind it.
func joined(list, first string, more []byte) bool {
	length := len(first) + len(more)
	if first != "" && len(more) > 0 {
		length++ // a comma
	}
	return len(list) == length && begins(list, first) && ends(list, more)
}

// extend puts an element behind a list.
func extend(list []byte, element string) []byte {
	if len(list) > 0 {
		list = append(list, ',')
	}
	return append(list, element...)
}

// join puts one list behind another.
func join(list, more string) string {
	if list == "" || more == "" {
		return list + more
	}
	return list + "," + more
}

// difference returns how many elements two lists have in common, and the first ones at which
// they differ: that of each, or the one that only one of them has.
func difference(a, b string) (common int32, first string) {
	for ; a != "" && b != ""; common++ {
		x, restOfA, _ := strings.Cut(a, ",")
		y, restOfB, _ := strings.Cut(b, ",")
		if x != y {
			return common, join(x, y)
		}
		a, b = restOfA, restOfB
	}
	first, _, _ = strings.Cut(a+b, ",")
	return common, first
}

// foreign returns the last element of a list that another one lacks, or nothing.
func foreign(list, other string) (last string) {
	known := map[string]bool{}
	for element := range strings.SplitSeq(other, ",") {
		known[element] = true
	}
	for element := range strings.SplitSeq(list, ",") {
		if !known[element] {
			last = element
		}
	}
	return last
}
