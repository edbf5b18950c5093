package jepsen

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// A scanner reads EDN (github.com/edn-format/edn), and what Clojure's printer
// writes beyond it: fractions, ##NaN, regular expressions, namespaced maps. It
// reads JSON too, whose colons are then white space; names of members that are
// integers, as those of accounts can be, become integers. It builds no tree, but
// appends each value to out in the encoding that encoding.go describes.
//
// The library olympos.io/encoding/edn refuses these, which Jepsen writes into
// the :error and :exception of operations; it names no lines, and deep nesting
// ends the whole program.
type scanner struct {
	in       []byte
	at       int  // position of the next byte
	line     int  // of the next byte, from 1
	more     bool // the file continues after in
	json     bool
	out      []byte
	elements int   // values in the current operation
	largest  int64 // integer in out
}

// errCutOff means that the input ends inside a value.
var errCutOff = errors.New("the file ends inside a value")

// parseValue parses text that holds exactly one EDN value.
func parseValue(text string) (datum, error) {
	s := scanner{in: []byte(text), line: 1}
	if err := s.value(0); err != nil {
		return datum{}, err
	}
	if _, err := s.begin(0); err != errCutOff {
		return datum{}, errors.New("more than one value")
	}
	return new(decoder).decode(string(s.out)), nil
}

func (s *scanner) fault(format string, args ...any) error {
	return &textfile.LineError{Line: s.line, Err: fmt.Errorf(format, args...)}
}

func isSpace(c byte) bool { return c <= ' ' || c == ',' }

var endsToken = func() (ends [256]bool) {
	for c := range ends {
		ends[c] = isSpace(byte(c)) || slices.Contains([]byte(`()[]{}";`), byte(c))
	}
	return ends
}()

// begin skips white space, comments and discarded values, and returns the byte
// after them without consuming it.
func (s *scanner) begin(depth int) (byte, error) {
	if depth > depthLimit {
		return 0, s.fault("values are nested more than %d deep", depthLimit)
	}
	for s.at < len(s.in) {
		switch c := s.in[s.at]; {
		case c > ';':
			return c, nil
		case isSpace(c), c == ':' && s.json:
			s.at++
			if c == '\n' {
				s.line++
			}
		case c == ';':
			length := bytes.IndexByte(s.in[s.at:], '\n')
			if length < 0 {
				return 0, errCutOff
			}
			s.at += length
		case c == '#' && s.at+1 < len(s.in) && s.in[s.at+1] == '_':
			s.at += 2
			if err := s.skip(depth + 1); err != nil {
				return 0, err
			}
		default:
			return c, nil
		}
	}
	return 0, errCutOff
}

// skip reads one value and discards it.
func (s *scanner) skip(depth int) error {
	length, largest := len(s.out), s.largest
	err := s.value(depth)
	s.out, s.largest = s.out[:length], largest
	return err
}

// value reads one value.
func (s *scanner) value(depth int) error {
	c, err := s.begin(depth)
	if err != nil {
		return err
	}
	return s.valueAt(c, depth)
}

// valueAt reads the value that begins with c, the next byte.
func (s *scanner) valueAt(c byte, depth int) error {
	s.elements++
	if s.elements > elementLimit {
		return s.fault("an operation has more than %d values", elementLimit)
	}
	if c-'0' <= 9 {
		if number, ok := s.digits(); ok {
			s.integer(number)
			return nil
		}
	}
	switch c {
	case '(':
		return s.collection(list, ')', depth)
	case '[':
		return s.collection(vector, ']', depth)
	case '{':
		return s.collection(mapping, '}', depth)
	case '"':
		return s.quoted()
	case '#':
		return s.dispatch(depth)
	case '\\':
		if s.at+1 == len(s.in) {
			return errCutOff
		}
		if s.in[s.at+1] == '\n' {
			s.line++
		}
		token, err := s.token(2)
		s.out = appendText(s.out, literal, token)
		return err
	case '^':
		return s.withMetadata(depth)
	case ')', ']', '}', '\'', '`', '~', '@':
		return s.fault("unexpected %q", c)
	}
	token, err := s.token(1)
	switch {
	case c == ':':
		s.out = appendText(s.out, keyword, token[1:])
	case string(token) == "nil", s.json && string(token) == "null":
		s.out = append(s.out, byte(null))
	default:
		if kind, number := numberOrSymbol(token); kind == integer {
			s.integer(number)
		} else {
			s.out = appendText(s.out, kind, token)
		}
	}
	return err
}

// digits reads the next token if it consists of at most 18 digits, which always fit 64 bits.
func (s *scanner) digits() (number int64, ok bool) {
	for i, c := range s.in[s.at:] {
		if c-'0' > 9 {
			if ok = i > 0 && i <= 18 && endsToken[c]; ok {
				s.at += i
			}
			break
		}
		number = 10*number + int64(c-'0')
	}
	return number, ok
}

func (s *scanner) integer(number int64) {
	s.largest = max(s.largest, number)
	s.out = appendInteger(s.out, number)
}

// token reads a token that has at least length bytes. The end of the file ends it, too.
func (s *scanner) token(length int) ([]byte, error) {
	rest := s.in[s.at:]
	for length < len(rest) && !endsToken[rest[length]] {
		length++
	}
	s.at += length
	if length == len(rest) && s.more {
		return rest, errCutOff
	}
	return rest[:length], nil
}

// numberOrSymbol classifies a token as an integer, another number (a literal) or a symbol.
func numberOrSymbol(token []byte) (kind, int64) {
	if digits := bytes.TrimLeft(token, "+-"); len(digits) == 0 || digits[0]-'0' > 9 {
		return symbol, 0
	}
	if number, err := strconv.ParseInt(string(bytes.TrimSuffix(token, []byte("N"))), 10, 64); err == nil {
		return integer, number
	}
	return literal, 0
}

// collection reads from the opening bracket to the closing one.
func (s *scanner) collection(of kind, end byte, depth int) error {
	s.at++
	s.out = append(s.out, byte(of), 0)
	countAt := len(s.out) - 1
	for count := 0; ; count++ {
		c, err := s.begin(depth)
		if err != nil {
			return err
		}
		if c == end {
			s.at++
			if of == mapping && count%2 != 0 {
				return s.fault("a map has a key without a value")
			}
			s.setLength(countAt, count)
			return nil
		}
		item := len(s.out)
		if err := s.valueAt(c, depth+1); err != nil {
			return err
		}
		if s.json && of == mapping && count%2 == 0 && c == '"' {
			if kind, number := numberOrSymbol(encodedText(s.out[item:])); kind == integer {
				s.out = s.out[:item]
				s.integer(number)
			}
		}
	}
}

// setLength writes a length into the one byte that was reserved for it, making room if necessary.
func (s *scanner) setLength(at, length int) {
	if length < 0x80 {
		s.out[at] = byte(length)
		return
	}
	var room [binary.MaxVarintLen64]byte
	s.out = slices.Replace(s.out, at, at+1, binary.AppendUvarint(room[:0], uint64(length))...)
}

// dispatch reads a value that begins with a number sign.
func (s *scanner) dispatch(depth int) error {
	if s.at+1 == len(s.in) {
		return errCutOff
	}
	switch c := s.in[s.at+1]; {
	case c == '{':
		s.at++
		return s.collection(set, '}', depth)
	case c == '"':
		return s.pattern()
	case c == '^':
		s.at++
		return s.withMetadata(depth)
	case !beginsTag(c) && c != '#' && c != '\'':
		return s.fault("unexpected %q after #", c)
	}
	token, err := s.token(2)
	if err != nil {
		return err
	}
	if token[1] == '#' || token[1] == '\'' { // ##NaN, ##Inf, or a var such as #'ns/name
		s.out = appendText(s.out, literal, token)
		return nil
	}
	s.out = appendText(s.out, tagged, token[1:])
	return s.value(depth + 1)
}

// withMetadata reads a Clojure value that begins with ^ and its metadata, which it discards.
func (s *scanner) withMetadata(depth int) error {
	if s.json {
		return s.fault("unexpected '^'")
	}
	s.at++
	if err := s.skip(depth + 1); err != nil {
		return err
	}
	return s.value(depth + 1)
}

// beginsTag reports whether a number sign followed by c is a tag.
func beginsTag(c byte) bool { return !endsToken[c] && c != '\'' && c != '\\' && c != '#' }

// pattern reads a regular expression, in which a backslash only keeps the byte
// after it from ending it.
func (s *scanner) pattern() error {
	for i := s.at + 2; i < len(s.in); i++ {
		switch s.in[i] {
		case '\\':
			i++
		case '"':
			whole := s.in[s.at : i+1]
			s.out = appendText(s.out, literal, whole)
			s.at, s.line = i+1, s.line+bytes.Count(whole, []byte("\n"))
			return nil
		}
	}
	return errCutOff
}

// escapes are those of a single letter.
var escapes = [256]byte{'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', 'f': '\f', '"': '"', '\\': '\\', '/': '/'}

// quoted reads a string.
func (s *scanner) quoted() error {
	s.out = append(s.out, byte(text), 0)
	content := len(s.out)
	unit := rune(0) // of UTF-16, if the previous character was a \u escape
	for s.at++; ; {
		rest, length := s.in[s.at:], 0
		for ; length < len(rest) && rest[length] != '"' && rest[length] != '\\'; length++ {
			if rest[length] == '\n' {
				s.line++
			}
		}
		if length > 0 {
			s.out, s.at, rest, unit = append(s.out, rest[:length]...), s.at+length, rest[length:], 0
		}
		switch {
		case len(rest) > 0 && rest[0] == '"':
			s.at++
			s.setLength(content-1, len(s.out)-content)
			return nil
		case len(rest) < 2, rest[1] == 'u' && len(rest) < 6:
			return errCutOff
		case escapes[rest[1]] != 0:
			s.out, s.at, unit = append(s.out, escapes[rest[1]]), s.at+2, 0
		case rest[1] == 'u':
			code, err := strconv.ParseUint(string(rest[2:6]), 16, 16)
			if err != nil {
				return s.fault("unknown escape \\u%q in a string", rest[2:6])
			}
			s.out, s.at, unit = appendCodeUnit(s.out, unit, rune(code)), s.at+6, rune(code)
		default:
			return s.fault("unknown escape \\%s in a string", clip(string(rest[1:2])))
		}
	}
}

// appendCodeUnit adds a unit of UTF-16, which strings of Java and JavaScript are
// made of. The second half of a surrogate pair makes a character of both. A half
// that is alone is no character, and becomes three bytes, which are no UTF-8, so
// that it differs from all others.
func appendCodeUnit(to []byte, before, unit rune) []byte {
	if both := utf16.DecodeRune(before, unit); both != utf8.RuneError {
		return utf8.AppendRune(to[:len(to)-3], both)
	}
	if utf16.IsSurrogate(unit) {
		return append(to, 0xe0|byte(unit>>12), 0x80|byte(unit>>6)&0x3f, 0x80|byte(unit)&0x3f)
	}
	return utf8.AppendRune(to, unit)
}
