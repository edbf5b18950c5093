package jepsen

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// A marker is a map without a process and a function, such as {"type":"info","event":"phase"}. An operation that has lost
// both looks much the same, and skipping it could change the verdict, so the rest of the map must not suggest one.

const (
	// maxMarkerSize bounds, in bytes, the search of a map for signs of an operation. A longer map is not a marker.
	maxMarkerSize = 1 << 20
	// maxLeadingMarkers is how many may precede the first operation. A file with more is taken to have no operations.
	maxLeadingMarkers = 50_000
)

// signs are the ways in which a map resembles an operation. A marker has at most one.
type signs uint

const (
	namesClient signs = 1 << iota
	namesFunction
	hasFunction
	hasOutcome
	hasData

	certainly = ^signs(0)
)

// signsByName are the signs that the name of a field gives, without its separators.
var signsByName = map[string]signs{
	"process": namesClient, "processid": namesClient, "proc": namesClient, "pid": namesClient, "client": namesClient,
	"clientid": namesClient, "thread": namesClient, "worker": namesClient, "session": namesClient,
	"f": namesFunction, "fn": namesFunction, "func": namesFunction, "function": namesFunction,
	"op": namesFunction, "operation": namesFunction,
	"key": hasData, "value": hasData, "val": hasData, "input": hasData, "output": hasData, "result": hasData,
	"opid": certainly, "operationid": certainly,
}

// readMarker makes the entry a marker, if the map that has just been read from start on is one.
func (b *batch) readMarker(r *reading, start scanner) bool {
	typed := r.seen[typeField]
	if typed && r.what < unknownOutcome {
		return false
	}
	if b.at-start.at > maxMarkerSize {
		return false
	}
	if !typed && r.unknown == "" && !r.seen[ignoredField] { // It says nothing that an operation would not.
		return false
	}
	var values fields
	b.decoder.reuse()
	b.decoder.fields(&values, string(b.out[r.from:]))
	found := signsOfData(&values, typed)
	if found == certainly {
		return false
	}
	again := start // Unknown fields are kept only in part.
	again.out = nil
	if again.value(1) != nil {
		return false
	}
	for pair := range slices.Chunk(b.decoder.decode(string(again.out)).items, 2) {
		if b.meaningOf([]byte(pair[0].text)) == unknownField {
			found |= signsOfField(pair[0].text, pair[1])
		}
	}
	if bits.OnesCount(uint(found)) > 1 {
		return false
	}
	r.what, r.suspect = marker, found != 0
	return true
}

// signsOfData returns the signs in the known fields. A marker's value can only be a word, as in :type :info, :value :healed.
func signsOfData(values *fields, typed bool) signs {
	isSet := func(d datum) bool { return d.kind > null && (d.kind != text || d.text != "") }
	value := values[valueField]
	switch {
	case isSet(values[keyField]) || isSet(values[sawField]):
		return certainly
	case !isSet(value):
		return 0
	case typed && (value.kind == text || value.kind == keyword):
		return hasData
	}
	return certainly
}

// signsOfField returns the signs in an unknown field, at any depth.
func signsOfField(name string, value datum) (found signs) {
	if value = value.untagged(); value.kind <= null {
		return 0
	}
	found = signsByName[strings.Join(wordsOf(name), "")]
	word := string(plainWord([]byte(value.text)))
	if what, _ := typeNamed([]byte(word)); what < unknownOutcome {
		found |= hasOutcome
	}
	if isFunction(word) {
		found |= hasFunction
	}
	return found | signsWithin(value)
}

func signsWithin(d datum) (found signs) {
	if isTransaction(d) {
		return certainly
	}
	if d.kind == mapping {
		for i := 0; i < len(d.items) && found != certainly; i += 2 {
			found |= signsOfField(d.items[i].text, d.items[i+1])
		}
		return found
	}
	for i := 0; i < len(d.items) && bits.OnesCount(uint(found)) < 2; i++ {
		found |= signsWithin(d.items[i])
	}
	return found
}

// isFunction reports whether some model has a function.
func isFunction(f string) bool {
	return f != "" && slices.ContainsFunc(models, func(m model) bool { return m.functions[f].kind != "" || slices.Contains(m.marks, f) })
}

// markers accounts for those of a file.
type markers struct {
	lines   lineRanges
	suspect int // the line of the first that has a sign of an operation
}

func (m *markers) add(e *entry) {
	m.lines.add(e.line)
	if e.suspect {
		m.suspect = cmp.Or(m.suspect, e.line)
	}
}

func (m *markers) note() string {
	return fmt.Sprintf("Skipped %s without a process or an operation: %s.", plural.Count(m.lines.count, "marker"), &m.lines)
}

// nothingElse is the error of a file that has only markers.
func (m *markers) nothingElse() error {
	const advice = "if other fields have those meanings, name them as in --field process=client,type=event,f=op"
	subject := "no line"
	if m.lines.count > maxLeadingMarkers {
		subject = fmt.Sprintf("none of the first %d lines", maxLeadingMarkers)
	}
	return at(m.lines.ranges[0][0], fmt.Errorf("%s has the :process and the :f of a client; %s", subject, advice))
}

// mayBeUninvoked is the error of a suspect marker in a file whose operations need no invocation. Elsewhere, an operation
// whose :info is skipped stays pending, which means the same.
func (m *markers) mayBeUninvoked() error {
	return at(m.suspect, errors.New("the line has no :process and no :f, but may be an operation; complete it, or remove it if it is a marker"))
}
