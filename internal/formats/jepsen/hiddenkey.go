package jepsen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

var (
	keyWords = strings.Fields(`k key keys pk register reg path znode object obj item row table bucket document doc entity resource
		variable var cell slot location counter set queue lock mutex topic collection namespace file filename`)
	// contextWords name who ran an operation, where or how.
	contextWords = strings.Fields(`node host hostname server replica peer leader primary coordinator endpoint port region zone dc site
		client thread worker process pid session conn connection request req trace span idempotency attempt attempts retry retries
		phase consistency isolation level mode timeout latency duration time timestamp term epoch version revision status code error debug log`)
	// labelWords name what differs for each operation.
	labelWords = strings.Fields("id uuid op n seq sequence number index line note comment msg message description")
)

// fewCalls is the number of calls up to which a pattern in a field's values may be chance.
const fewCalls = 8

// refuseHiddenKey returns an error if an unknown field seems to divide the operations among
// several objects. Its name decides if it is a usual one, and otherwise its values do.
func (c *conversion) refuseHiddenKey(extras []*extra, model string, keyed bool) error {
	total := c.calls.records.len
	ownKeys := slices.Contains([]string{"transactions", "bank", "unique-ids"}, model)
	for _, x := range extras {
		named := x.isNamed(keyWords)
		switch {
		case model == "kafka", x.changes > 0, x.invocations == 0 && 2*x.completions < total:
			continue
		case x.isNamed(contextWords) && !(named && x.isNamed([]string{"key", "path"}) && !x.isNamed([]string{"idempotency", "session", "trace", "log"})):
			continue
		case !named && (keyed || ownKeys || 10*x.invocations < 9*total):
			continue
		}
		s, err := c.split(x.name)
		if err != nil {
			return err
		}
		label := !named && s.values == total && x.isNamed(labelWords) && (x.name != "id" || !x.notTime) // a textual id may name an object
		if label || !s.isKey(named, total, strings.HasSuffix(model, "register")) {
			continue
		}
		fix := "pass --field key=" + clip(x.name) + " to check each key separately"
		if keyed {
			fix = "make it part of the key that the operations already have"
		}
		return at(x.line, fmt.Errorf("the field %q looks like a key: it has %d values, and ignoring it would merge them into one object; %s, or pass --field ignore=%s",
			clip(x.name), s.values, fix, clip(x.name)))
	}
	return nil
}

// A split describes how the values of a field divide the calls.
type split struct {
	values int
	// The field is determined by the call's process, function or key.
	byProcess, byFunction, byKey bool
	boolean                      bool
	// across counts the reads that return the latest write only if the field is no key, and
	// within those that do so only if it is one.
	across, within int
}

func (s split) isKey(named bool, calls int, register bool) bool {
	switch {
	case s.values < 2, s.byKey, s.boolean, s.values == calls && calls > fewCalls:
		return false
	case named:
		return true
	case calls > fewCalls && (s.byFunction || 4*s.values > 3*calls):
		return false
	case !register:
		return !s.byProcess || calls <= fewCalls
	case s.byProcess:
		return s.across < 2 || s.across <= s.within
	}
	return s.across < 5 || s.across <= 2*s.within
}

func (c *conversion) split(field string) (split, error) {
	s := split{byProcess: true, byFunction: true, byKey: true, boolean: true}
	ofProcess, ofFunction, ofKey := map[int]string{}, map[string]string{}, map[string]string{}
	written, latest := map[string]string{}, "nil" // by the field's value, and among all
	var reader callReader
	var next call
	for i := range c.calls.records.len {
		r := c.calls.nth(i)
		reader.reuse()
		if err := reader.read(&next, r); err != nil {
			return s, err
		}
		if err := c.prepare(&next); err != nil {
			return s, err
		}
		d := reader.extra(r.invocation, field)
		if d.kind <= null {
			d = reader.extra(r.completion, field)
		}
		if d.kind <= null && r.outcome != history.OK {
			continue
		}
		value := d.String()
		if _, known := written[value]; !known {
			written[value] = "nil"
		}
		s.boolean = s.boolean && (d.kind <= null || d.kind == symbol && (d.text == "true" || d.text == "false"))
		s.byProcess = s.byProcess && agrees(ofProcess, r.process, value)
		s.byFunction = s.byFunction && agrees(ofFunction, r.f, value)
		s.byKey = s.byKey && agrees(ofKey, next.key.String(), value)
		switch {
		case r.outcome != history.OK:
		case next.f == "write", next.f == "put":
			latest = next.input.String()
			written[value] = latest
		case next.f == "cas" && isPair(next.input):
			latest = next.input.items[1].String()
			written[value] = latest
		case !next.isRead() || latest == written[value]:
		case next.output.String() == latest:
			s.across++
		case next.output.String() == written[value]:
			s.within++
		}
	}
	s.values = len(written)
	return s, nil
}

// agrees records the value of a key, and reports whether it had no other one before.
func agrees[K comparable](values map[K]string, key K, value string) bool {
	before, known := values[key]
	values[key] = value
	return !known || before == value
}
