package kvop

import (
	"encoding/json"
	"fmt"
	"iter"
	"strconv"
	"strings"
)

// A scanner reads the JSON of a history.Value, which is valid and has no white space. Package encoding/json would
// take most of the time of a check. After an error, all methods return zero values.
type scanner struct {
	text string
	err  error
}

func (s *scanner) fail(format string, arguments ...any) {
	if s.err == nil {
		s.err = fmt.Errorf(format, arguments...)
	}
	s.text = ""
}

func (s *scanner) want(what string) { s.fail("want %s at %.30q", what, s.text) }

// accept consumes the token if it comes next.
func (s *scanner) accept(token string) (found bool) {
	found = strings.HasPrefix(s.text, token)
	if found {
		s.text = s.text[len(token):]
	}
	return found
}

// each yields once for every item between the brackets, which the caller must consume. Null has no items.
func (s *scanner) each(opening, closing, what string) iter.Seq[int] {
	return func(yield func(int) bool) {
		if s.accept("null") {
			return
		}
		if !s.accept(opening) {
			s.want(what)
		}
		for i := 0; s.err == nil && !s.accept(closing); i++ {
			if i > 0 && !s.accept(",") {
				s.want("the end of " + what)
			} else if !yield(i) {
				return
			}
		}
	}
}

func (s *scanner) items() iter.Seq[int] { return s.each("[", "]", "a list") }

// fields yields the names of an object's fields. The caller must consume each value.
func (s *scanner) fields() iter.Seq[string] {
	return func(yield func(string) bool) {
		for range s.each("{", "}", "an object") {
			if name := s.string(); s.accept(":") && !yield(name) {
				return
			}
		}
	}
}

func (s *scanner) unknown(field string) { s.fail("unknown field %q", field) }

func (s *scanner) string() string {
	if !strings.HasPrefix(s.text, `"`) {
		s.want("a string")
		return ""
	}
	end, escaped := 1, false
	for ; s.text[end] != '"'; end++ {
		if s.text[end] == '\\' {
			end, escaped = end+1, true
		}
	}
	quoted := s.text[:end+1]
	s.text = s.text[end+1:]
	if !escaped {
		return quoted[1:end]
	}
	var text string
	_ = json.Unmarshal([]byte(quoted), &text) // it is valid
	return text
}

// integer also accepts a quoted one, as the JSON encoding of Protocol Buffers has it.
func (s *scanner) integer() int64 {
	quoted, end := s.accept(`"`), 0
	for end < len(s.text) && s.text[end] != ',' && s.text[end] != ']' && s.text[end] != '}' && s.text[end] != '"' {
		end++
	}
	n, err := strconv.ParseInt(s.text[:end], 10, 64)
	if err != nil {
		s.want("an integer")
		return 0
	}
	s.text = s.text[end:]
	if quoted && !s.accept(`"`) {
		s.want("an integer")
	}
	return n
}

// natural reads an integer that must not be negative.
func (s *scanner) natural() int64 {
	if strings.HasPrefix(strings.TrimPrefix(s.text, `"`), "-") {
		s.want("an integer that is not negative")
	}
	return s.integer()
}

func (s *scanner) boolean() bool {
	if s.accept("true") {
		return true
	}
	if !s.accept("false") {
		s.want("true or false")
	}
	return false
}
