// Package corrupt defines how a successful answer that holds no written value is recorded, and
// decides whether the system or the client's configuration is to blame.
//
// Such an operation is recorded with an error that starts with one of two markers. A damaged
// value is recognizably a payload that the trial wrote, and is always a violation. An unparsable
// answer is a violation only if the history shows that the client can parse answers like it.
package corrupt

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// MaxQuoted is the number of bytes of an answer that an Error quotes.
const MaxQuoted = 4096

// The markers are part of the format of history.jsonl.
const (
	unparsable = "[unparsable answer] "
	damaged    = "[damaged value] "
)

// An Error reports a successful answer that holds no written value.
type Error struct {
	// Detail describes the answer.
	Detail string
	// Damaged is set if the answer is an altered payload.
	Damaged bool
	// Truncated is set if the answer is the start of a valid one.
	Truncated bool
}

func (e *Error) Error() string { return e.Detail }

// Quote returns up to MaxQuoted bytes of an answer as a Go string literal.
func Quote(answer string) string {
	if len(answer) > MaxQuoted {
		return fmt.Sprintf("%q (the first %d of %d bytes)", answer[:MaxQuoted], MaxQuoted, len(answer))
	}
	return fmt.Sprintf("%q", answer)
}

// Text returns the text to record for a client's error. It starts with a marker only if err
// wraps an Error, so that a server's error message cannot be mistaken for one.
func Text(err error) string {
	e, ok := errors.AsType[*Error](err)
	if ok && e.Damaged {
		return damaged + e.Detail
	}
	if ok {
		return unparsable + e.Detail
	}
	text := err.Error()
	if _, marked := cutMarker(text); marked {
		return "error: " + text
	}
	return text
}

func cutMarker(text string) (detail string, marked bool) {
	detail, marked = strings.CutPrefix(text, unparsable)
	if marked {
		return detail, true
	}
	return strings.CutPrefix(text, damaged)
}

// Marked reports whether the operation was recorded with an Error.
func Marked(o *history.Operation) bool {
	_, marked := cutMarker(o.Error)
	return marked && o.Outcome != history.OK
}

// Detail returns the Detail of a marked operation's Error.
func Detail(o *history.Operation) string {
	detail, _ := cutMarker(o.Error)
	return detail
}

// HasValues reports whether the answer to an operation of a built-in kind holds values. An
// update's answer does not: many systems acknowledge one with a number or a word.
func HasValues(kind history.Kind, refused bool) bool {
	meaning := history.Kinds(nil).Of(kind)
	if meaning.Compares {
		return refused
	}
	return meaning.Output != 0 && (meaning.Reads || meaning.Grants) || kind == history.Append
}

// Evidence records which answers the clients of one history could parse. The zero value is
// empty. Operations may be added in any order, and adding one never withdraws a violation.
type Evidence struct {
	parsed map[history.Kind]*parsed
	// written holds the time of each key's first acknowledged update. It is only needed, and
	// only kept, until a read of an absent key has been parsed.
	written map[string]time.Duration
}

// parsed says which answers to one kind of operation were parsed.
type parsed struct{ value, absence bool }

// Add records a completed operation.
func (e *Evidence) Add(o *history.Operation) {
	if !o.Answered() {
		return
	}
	if e.parsed == nil {
		e.parsed, e.written = map[history.Kind]*parsed{}, map[string]time.Duration{}
	}
	p := e.parsed[o.Kind]
	if p == nil {
		p = &parsed{}
		e.parsed[o.Kind] = p
	}
	if !p.value || !p.absence && (o.Kind == history.Read || o.Kind == history.Dequeue) {
		if showsValue(o) {
			p.value = true
		} else {
			p.absence = true
		}
	}
	if o.Kind == history.Read && p.absence {
		e.written = nil
	}
	if e.written != nil && o.Outcome == history.OK && (o.Kind == history.Write || o.Kind == history.Increment) {
		if first, ok := e.written[o.Key]; !ok || o.Complete < first {
			e.written[o.Key] = o.Complete
		}
	}
}

// readOfValue matches a micro-operation that read at least one integer.
var readOfValue = regexp.MustCompile(`\["r",(?:"[^"]*"|-?\d+),\[?-?\d`)

// showsValue reports whether an answered operation shows that its client parses stored values.
func showsValue(o *history.Operation) bool {
	switch {
	case o.Kind == history.Transact:
		return readOfValue.MatchString(o.Output.String())
	case o.Kind == history.Read && o.Output.Len() == 1:
		return o.Output.At(0) != 0 // a counter that does not exist yet reads as 0
	case HasValues(o.Kind, true):
		return !o.Output.IsNone()
	}
	return true // such as an increment that the client implements with a read
}

// Violation reports whether the operation is marked and the system is to blame.
func (e *Evidence) Violation(o *history.Operation) bool {
	if !Marked(o) {
		return false
	}
	p := e.parsed[o.Kind]
	switch {
	case strings.HasPrefix(o.Error, damaged):
		return true
	case p == nil || !p.value:
		return false
	case p.absence || o.Kind != history.Read && o.Kind != history.Dequeue:
		return true
	}
	// The answer may be the system's way of saying that there is no value.
	first, ok := e.written[o.Key]
	return ok && first < o.Invoke
}

// Misconfigured explains a marked operation that is not a violation.
func (e *Evidence) Misconfigured(o *history.Operation) string {
	what := "a stored value"
	if p := e.parsed[o.Kind]; p != nil && p.value {
		what = "a missing value"
	}
	return fmt.Sprintf("no response to %q could be parsed as %s, so the client or the \"answer\" setting in the target file is probably wrong: %s", o.Kind, what, Detail(o))
}
