package jepsen

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// mapFormat is history.edn, or the same in JSON.
func mapFormat(json bool) format {
	return format{cut: afterMap, parse: func(b *batch) {
		b.json = json
		b.parseMaps()
	}}
}

func (b *batch) parseMaps() {
	for {
		b.elements = 0
		for b.at < len(b.in) && isSpace(b.in[b.at]) {
			b.at++
			if b.in[b.at-1] == '\n' {
				b.line++
			}
		}
		b.used, b.lines = b.at, b.line-1
		c, err := b.begin(0)
		if err != nil {
			if err != errCutOff {
				b.err = err
			}
			return
		}
		b.entries = append(b.entries, entry{line: b.line})
		e := &b.entries[len(b.entries)-1]
		if c == '[' || c == ']' || c == '(' || c == ')' {
			e.what, e.bracket = bracket, c
			b.at++
			continue
		}
		largest := b.largest
		if err = b.operation(e, c); err == nil {
			continue
		}
		b.largest = largest
		switch {
		case err == errCutOff && b.last:
			*e = entry{line: e.line, what: truncated}
			return
		case err != errCutOff:
			b.err = at(e.line, err)
		}
		b.entries = b.entries[:len(b.entries)-1]
		return
	}
}

// at adds the line to an error that names none.
func at(line int, err error) error {
	if errors.As(err, new(*textfile.LineError)) {
		return err
	}
	return &textfile.LineError{Line: line, Err: err}
}

// A reading is the state of the parser within one operation.
type reading struct {
	*entry
	seen    [ignoredField + 1]bool
	value   [2]int // where the :value is encoded
	problem error  // reported only if the map is complete
}

// operation reads one map, whose first byte is c.
func (b *batch) operation(e *entry, c byte) (err error) {
	e.from = len(b.out)
	if c, err = b.skipTags(c, 0); err != nil {
		return err
	}
	if c != '{' {
		if err := b.valueAt(c, 1); err != nil {
			return err
		}
		return fmt.Errorf("%.40s is not an operation; want a map such as {:type :invoke, :process 0, :f :read, :value nil}", strconv.Quote(b.decoded(e.from).String()))
	}
	start, mapped := b.scanner, len(b.mapped)
	r := reading{entry: e}
	if err := b.members(&r, container{depth: 1}); err != nil {
		return err
	}
	if !e.identified && b.readMarker(&r, start) {
		b.out, b.largest, b.mapped = b.out[:e.from], start.largest, b.mapped[:mapped]
		e.to = e.from
		return nil
	}
	err = cmp.Or(r.missing(), b.rewriteSteps(&r))
	e.to, e.valued = len(b.out), r.seen[valueField]
	return err
}

// missing returns the first thing that keeps a complete map from being an event.
func (r *reading) missing() error {
	if r.problem == nil && !r.seen[typeField] {
		return fmt.Errorf("%w%s", unknownType(""), r.mappingAdvice("type"))
	}
	return r.problem
}

// skipTags skips tags such as #jepsen.history.Op, and returns the first byte of the value behind them.
func (b *batch) skipTags(c byte, depth int) (_ byte, err error) {
	for c == '#' && b.at+1 < len(b.in) && beginsTag(b.in[b.at+1]) {
		if _, err = b.token(2); err == nil {
			c, err = b.begin(depth)
		}
		if err != nil {
			return 0, err
		}
	}
	return c, nil
}

// members reads the fields of the map that begins at the next byte.
func (b *batch) members(r *reading, in container) error {
	for b.at++; ; {
		c, err := b.begin(in.depth)
		if err != nil {
			return err
		}
		if c == '}' {
			b.at++
			return nil
		}
		start := len(b.out)
		spelled, err := b.fieldName(c, in.depth+1)
		if err != nil {
			return err
		}
		f := b.memberOf(in, spelled)
		b.out = b.out[:start]
		if c, err = b.begin(in.depth); err != nil {
			return err
		}
		if c == '}' {
			return b.fault("a map has a key without a value")
		}
		if f.isContainer {
			err = b.descend(r, f, c)
		} else {
			err = b.field(r, f, c)
		}
		if err != nil {
			return err
		}
	}
}

// field reads the value of a field, whose first byte is c.
func (b *batch) field(r *reading, f member, c byte) error {
	switch {
	case f.meaning == unknownField:
		r.unknown = cmp.Or(r.unknown, f.name)
	case !r.seen[f.meaning] || f.meaning == ignoredField:
	case b.mapping.replaced[f.meaning]:
		r.problem = fmt.Errorf("the operation has :%s and another field that --field gives the same meaning", clip(f.name))
	default:
		r.problem = fmt.Errorf("the operation has :%s twice", fieldNames[f.meaning])
	}
	r.seen[f.meaning] = true
	start, largest := len(b.out), b.largest
	b.out = append(b.out, byte(f.meaning))
	if err := b.valueAt(c, f.depth); err != nil {
		return err
	}
	if f.meaning == valueField {
		r.value = [2]int{start + 1, len(b.out)}
	} else if f.meaning != sawField {
		b.largest = largest
	}
	r.problem = cmp.Or(b.endField(r.entry, f.meaning, f.name, start), r.problem)
	return nil
}

// endField keeps or interprets the field that is encoded from start on.
func (b *batch) endField(e *entry, name fieldName, spelled string, start int) (err error) {
	switch {
	case name == unknownField:
		b.keepExtra(spelled, start)
	case name >= typeField:
		err, b.out = b.interpret(e, name, start+1), b.out[:start]
	}
	return err
}

func (b *batch) decoded(from int) datum { return new(decoder).decode(string(b.out[from:])) }

// fieldName reads a key of an operation's map. The result is valid until out changes.
func (b *batch) fieldName(c byte, depth int) ([]byte, error) {
	if c == ':' {
		token, err := b.token(1)
		return token[1:], err
	}
	start, largest := len(b.out), b.largest
	if err := b.valueAt(c, depth); err != nil {
		return nil, err
	}
	b.largest = largest
	return encodedText(b.out[start:]), nil
}

// fieldNames are the usual names of the fields.
var fieldNames = [ignoredField]string{
	valueField: "value", keyField: "key", sawField: "saw", errorField: "error", nodeField: "node", familyField: "family",
	rebalanceField: "rebalance-log", typeField: "type", functionField: "f", processField: "process", timeField: "time",
	indexField: "index", finalField: "final?",
}

func fieldNamed(name []byte) fieldName {
	switch string(name) {
	case "value":
		return valueField
	case "key":
		return keyField
	case "saw":
		return sawField
	case "error":
		return errorField
	case "node":
		return nodeField
	case "family":
		return familyField
	case "type":
		return typeField
	case "f":
		return functionField
	case "process":
		return processField
	case "time":
		return timeField
	case "index":
		return indexField
	case "final?", "final":
		return finalField
	case "rebalance-log":
		return rebalanceField
	case "exception", "debug", "latency", "child-process", "seek-to-beginning?", "poll-ms": // Jepsen's own
		return ignoredField
	}
	if plain := plainWord(name); len(plain) != len(name) || !bytes.Equal(plain, name) {
		return fieldNamed(plain)
	}
	return unknownField
}

// plainWord is the name of a keyword as other recorders write it: "ok", ":ok" or "OK".
func plainWord(word []byte) []byte {
	word = bytes.TrimLeft(word, ":")
	for _, c := range word {
		if c-'A' < 26 {
			return bytes.ToLower(word)
		}
	}
	return word
}

func unknownType(word string) error {
	return fmt.Errorf("unknown :type %.40q (want :invoke, :ok, :fail or :info)", word)
}

// interpret sets a field of e to the value that is encoded at the end of out.
func (b *batch) interpret(e *entry, name fieldName, from int) (err error) {
	value := b.out[from:]
	word := encodedText(value)
	number, isInteger := int64(value[0])-smallIntegers, value[0] >= smallIntegers
	if kind(value[0]) == integer {
		zigzag, _ := uvarint(value, 1)
		number, isInteger = int64(zigzag>>1)^-int64(zigzag&1), true
	}
	if name == functionField || name == processField {
		e.identified = e.identified || !isBlank(value)
	}
	switch name {
	case typeField:
		var known bool
		e.what, known = typeNamed(word)
		if !known {
			return unknownType(string(word))
		}
	case functionField:
		if kind(value[0]) == text {
			word = plainWord(word)
		}
		e.f = b.intern(word)
	case processField:
		switch {
		case isInteger:
			return e.setProcess(number)
		case word != nil:
			return e.nameProcess(b.intern(word), kind(value[0]))
		case kind(value[0]) != null:
			return e.nameProcess(b.decoded(from).String(), symbol)
		}
	case timeField:
		switch {
		case !isInteger:
			if kind(value[0]) == tagged { // #inst
				word = []byte(b.decoded(from).untagged().text)
			}
			e.time = inexactTime(string(word))
			if e.time.unit == noTime && kind(value[0]) != null && b.mapping.replaced[timeField] {
				return fmt.Errorf("the time %.40s is neither a number nor an RFC 3339 date", b.decoded(from))
			}
		case number < -1 || number > latest:
			return fmt.Errorf(":time %d is out of range", number)
		case number != -1: // which is how Jepsen says that there is none
			e.time = stamp{number, nanoseconds}
		}
	case indexField:
		e.index, e.indexed = number, isInteger
	case finalField:
		e.final = string(word) == "true"
	}
	return nil
}

// isBlank reports whether an encoded value is nil or the empty string.
func isBlank(value []byte) bool {
	return kind(value[0]) == null || kind(value[0]) == text && value[1] == 0
}

// inexactTime is a :time that is a fraction or a date. Unless rebase finds its unit, it only
// shows whether the lines are in order.
func inexactTime(word string) stamp {
	number, err := strconv.ParseFloat(strings.TrimSuffix(word, "M"), 64)
	if err != nil {
		word = strings.Replace(word, " ", "T", 1)
		date, err := time.Parse(time.RFC3339Nano, word)
		if err != nil {
			date, err = time.Parse(time.RFC3339Nano, word+"Z")
		}
		if err != nil { // a time of day
			date, err = time.Parse(time.RFC3339Nano, "2000-01-01T"+word+"Z")
		}
		if err != nil {
			return stamp{}
		}
		number = float64(date.UnixMicro())
	}
	if math.IsNaN(number) || number < 0 {
		return stamp{}
	}
	return stamp{int64(math.Float64bits(number)), fraction}
}
