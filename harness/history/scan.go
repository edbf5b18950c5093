package history

import (
	"bytes"
	"strings"
	"time"
)

// A scanner takes events from lines that have the very form in which this package
// writes most of them: text that needs no escapes, and values that are integers or plain lists. It
// leaves all others to decode, which takes each line that it takes, for the same.
// Texts that occur again share their memory.
type scanner struct {
	texts    map[string]string
	integers []int64         // room for values
	lists    strings.Builder // room for lists of lists

	rest  []byte // of the line
	wrong bool   // the line is of another form
}

// parse takes any line.
func (s *scanner) parse(line []byte, r *record) error {
	if s.scan(line, r) {
		return nil
	}
	*r = record{Time: absent, Process: absent}
	return decode(line, r)
}

func (s *scanner) scan(line []byte, r *record) bool {
	s.rest, s.wrong = line, false
	s.need(`{"time":`)
	r.Time, r.Process = time.Duration(s.integer()), absent
	if s.skip(`,"process":`) {
		r.Process = int(s.integer())
	}
	s.need(`,"type":`)
	r.Type = s.text()
	if s.skip(`,"op":`) {
		r.Kind = Kind(s.text())
	}
	if s.skip(`,"key":`) {
		r.Key = s.text()
	}
	if s.skip(`,"value":[[`) {
		r.Value = s.nested(line[len(line)-len(s.rest)-2:])
	} else if s.skip(`,"value":[`) {
		r.Value = s.value()
	}
	if s.skip(`,"node":`) {
		r.Node = s.text()
	}
	if s.skip(`,"served_by":`) {
		r.Served = s.text()
	}
	if s.skip(`,"error":`) {
		r.Error = s.text()
	}
	s.need("}")
	s.skip("\n")
	return !s.wrong && len(s.rest) == 0
}

func (s *scanner) skip(what string) bool {
	if len(s.rest) < len(what) || string(s.rest[:len(what)]) != what {
		return false
	}
	s.rest = s.rest[len(what):]
	return true
}

func (s *scanner) need(what string) { s.wrong = !s.skip(what) || s.wrong }

func (s *scanner) integer() int64 {
	integer, length := parseInteger(s.rest)
	s.wrong = s.wrong || length == 0
	s.rest = s.rest[length:]
	return integer
}

// text takes a JSON string of printable ASCII without escapes.
func (s *scanner) text() string {
	s.need(`"`)
	end := bytes.IndexByte(s.rest, '"')
	if end < 0 {
		s.wrong = true
		return ""
	}
	text := s.rest[:end]
	s.rest = s.rest[end+1:]
	if known, ok := s.texts[string(text)]; ok {
		return known
	}
	for _, c := range text {
		if c < ' ' || c > '~' || c == '\\' {
			s.wrong = true
			return ""
		}
	}
	if s.texts == nil {
		s.texts = map[string]string{}
	}
	own := string(text)
	s.texts[own] = own
	return own
}

// nested takes a list of lists, with which a text begins.
func (s *scanner) nested(text []byte) Value {
	const room = 64 << 10
	length := plain(text, nestingLimit)
	s.wrong = s.wrong || length == 0
	s.rest = text[length:]
	if s.lists.Cap()-s.lists.Len() < length {
		s.lists.Reset()
		s.lists.Grow(max(room, length))
	}
	from := s.lists.Len()
	s.lists.Write(text[:length])
	own := s.lists.String()[from:]
	return Value{other: &own}
}

// value takes the rest of a list of integers.
func (s *scanner) value() Value {
	const room = 4096
	if cap(s.integers)-len(s.integers) < 2 {
		s.integers = make([]int64, 0, room)
	}
	from := len(s.integers)
	for more := true; more && !s.wrong; more = s.skip(",") {
		s.integers = append(s.integers, s.integer())
	}
	s.need("]")
	value := s.integers[from:len(s.integers):len(s.integers)]
	if cap(s.integers) > room { // a long list is alone in its memory
		s.integers = nil
	}
	return Ints(value...)
}
