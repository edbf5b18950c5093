// Package plume reads the text format of the isolation checkers Plume, PolySI and AWDIT.
//
// Each line is a read or a write of a register, with four integers:
//
//	w(key,value,session,transaction)
//	r(key,value,session,transaction)
//
// The transactions of a session are in the order of their first lines. Transaction -1 marks
// operations that were aborted; only their writes matter. Every key starts at 0, so a transaction
// that starts a session and only writes zeros is taken as a statement of the initial state.
// If it does other things too, its keys of value 0 must not be read as 0. Later writes of 0 are errors.
package plume

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

const aborted = -1

var firstLine = regexp.MustCompile(`^\s*[rwRW]\s*\(\s*-?\d+\s*,`)

// IsHistory reports whether a file that starts with these bytes is in this format.
func IsHistory(start []byte) bool { return firstLine.Match(start) }

// A step is one line.
type step struct {
	write                            bool
	key, value, session, transaction int64
}

type transaction struct {
	id, session int64
	line        int  // of the first step
	first       bool // it starts its session
	onlyZeros   bool // every step is a write of 0
	// Most transactions are on consecutive lines, and their steps are converted to a value as soon as
	// another transaction starts. One that continues later keeps its steps as text until the end.
	value history.Value
	text  []byte // a JSON list without its closing bracket
}

// A zeroWrite is a committed write of the initial value.
type zeroWrite struct {
	by   *transaction
	key  int64
	line int
}

// A reader collects steps into transactions.
type reader struct {
	all     []*transaction
	last    *transaction           // the transaction of the previous step
	resumed bool                   // last had been interrupted by another transaction
	buffer  []byte                 // reused for the text of new transactions
	highest int64                  // of the IDs so far
	byID    map[int64]*transaction // all[:indexed]; not needed while IDs increase
	indexed int

	zeros []zeroWrite
}

// Read returns a history of register transactions, with sessions as processes and nil for the
// initial value. The format has no times, so all times are 0 and History.SessionsOnly is set.
// memoryBytes limits the estimated size of the history; 0 means no limit.
func Read(r io.Reader, memoryBytes uint64) (history.History, error) {
	const stepBytes, transactionBytes = 120, 360
	in := reader{byID: map[int64]*transaction{}}
	var steps uint64
	h := history.History{Untimed: true, SessionsOnly: true}
	lines, line := bufio.NewScanner(r), 0
	lines.Buffer(make([]byte, bufio.MaxScanTokenSize), bufio.MaxScanTokenSize)
	for lines.Scan() {
		line++
		text := bytes.TrimSpace(lines.Bytes())
		if len(text) == 0 {
			continue
		}
		s, ok := parse(text)
		if !ok {
			return h, errorAt(line, "%.60q is not a Plume operation; want r or w with four integers, as in w(key,value,session,transaction)", text)
		}
		if s.transaction == aborted && !s.write {
			continue
		}
		if err := in.add(s, line); err != nil {
			return h, err
		}
		steps++
		if memoryBytes > 0 && steps*stepBytes+uint64(len(in.all))*transactionBytes > memoryBytes {
			return h, errorAt(line, "%w of %d MiB", history.ErrMemoryLimit, memoryBytes>>20)
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return h, errorAt(line+1, "the line is too long for a Plume operation; write one operation on each line")
	} else if err != nil {
		return h, err
	}
	var err error
	h.Operations, err = in.operations()
	return h, err
}

func errorAt(line int, format string, args ...any) error {
	return &textfile.LineError{Line: line, Err: fmt.Errorf(format, args...)}
}

// add appends a step to its transaction.
func (r *reader) add(s step, line int) error {
	if r.last == nil || r.last.id != s.transaction || s.transaction == aborted { // The file does not say which aborted writes belong together.
		if err := r.switchTo(s, line); err != nil {
			return err
		}
	}
	t := r.last
	if t.session != s.session {
		return errorAt(line, "transaction %d is in session %d here, but in session %d on line %d; give each transaction its own number", s.transaction, s.session, t.session, t.line)
	}
	if !s.write || s.value != 0 {
		t.onlyZeros = false
	} else if t.id != aborted {
		r.zeros = append(r.zeros, zeroWrite{t, s.key, line})
	}
	t.text = s.appendJSON(t.text)
	return nil
}

// switchTo sets last to the transaction of a step, which it creates at the first step.
func (r *reader) switchTo(s step, line int) error {
	if r.last != nil && !r.resumed {
		r.buffer = r.last.text[:0]
		if err := r.last.convert(); err != nil {
			return err
		}
	}
	t := r.find(s.transaction)
	r.resumed = t != nil
	if !r.resumed {
		t = &transaction{id: s.transaction, session: s.session, line: line, onlyZeros: true, text: r.buffer}
		r.all, r.highest = append(r.all, t), max(r.highest, t.id)
	} else if t.text == nil {
		t.text = []byte(strings.TrimSuffix(t.value.String(), "]"))
	}
	r.last = t
	return nil
}

// find returns the committed transaction with an ID, or nil.
func (r *reader) find(id int64) *transaction {
	if id == aborted || id > r.highest {
		return nil
	}
	for _, t := range r.all[r.indexed:] {
		r.byID[t.id] = t
	}
	r.indexed = len(r.all)
	return r.byID[id]
}

// convert replaces the text of a transaction, if it has any, with a value.
func (t *transaction) convert() error {
	if t.text == nil {
		return nil
	}
	if err := t.value.UnmarshalJSON(append(t.text, ']')); err != nil {
		return &textfile.LineError{Line: t.line, Err: err}
	}
	t.text = nil
	return nil
}

// parse reads a line that has no surrounding white space.
func parse(text []byte) (s step, ok bool) {
	switch text[0] {
	case 'w', 'W':
		s.write = true
	case 'r', 'R':
	default:
		return s, false
	}
	text = bytes.TrimSpace(text[1:])
	if len(text) == 0 || text[0] != '(' {
		return s, false
	}
	text = text[1:]
	var numbers [4]int64
	for i, end := range [...]byte{',', ',', ',', ')'} {
		if numbers[i], text, ok = cutInteger(text, end); !ok {
			return s, false
		}
	}
	s.key, s.value, s.session, s.transaction = numbers[0], numbers[1], numbers[2], numbers[3]
	return s, len(text) == 0
}

// cutInteger returns the integer before the first end byte, and the text after that byte.
func cutInteger(text []byte, end byte) (n int64, rest []byte, ok bool) {
	const safeDigits = 18 // cannot overflow
	for i, c := range text {
		if c == end && i > 0 {
			return n, text[i+1:], true
		}
		if c < '0' || c > '9' || i == safeDigits {
			break
		}
		n = 10*n + int64(c-'0')
	}
	field, rest, found := bytes.Cut(text, []byte{end})
	n, err := strconv.ParseInt(string(bytes.TrimSpace(field)), 10, 64)
	return n, rest, found && err == nil
}

// appendJSON appends the step to an unfinished JSON list, which it starts if text is empty.
func (s step) appendJSON(text []byte) []byte {
	if len(text) == 0 {
		text = append(text, '[')
	} else {
		text = append(text, ',')
	}
	if s.write {
		text = append(text, `["w",`...)
	} else {
		text = append(text, `["r",`...)
	}
	text = append(strconv.AppendInt(text, s.key, 10), ',')
	if !s.write && s.value == 0 {
		return append(text, "null]"...)
	}
	return append(strconv.AppendInt(text, s.value, 10), ']')
}

// operations converts the transactions. The format records no invocations, so a committed
// transaction has only an output.
func (r *reader) operations() ([]history.Operation, error) {
	converted := make([]history.Operation, 0, len(r.all))
	started := map[int64]bool{}
	for _, t := range r.all {
		if err := t.convert(); err != nil {
			return nil, err
		}
		o := history.Operation{Process: int(t.session), Kind: history.Transact, Outcome: history.OK, Output: t.value}
		if t.id == aborted {
			o.Outcome, o.Error, o.Input, o.Output = history.Fail, "aborted", t.value, history.Value{}
		} else if !started[t.session] {
			started[t.session], t.first = true, true
			if t.onlyZeros {
				continue
			}
		}
		converted = append(converted, o)
	}
	if err := r.checkZeros(); err != nil {
		return nil, err
	}
	if len(converted) == 0 {
		return nil, errors.New("contains no transactions")
	}
	return converted, nil
}

// checkZeros returns an error for a write of 0 that does not start a session, or that a read could
// confuse with the initial value.
func (r *reader) checkZeros() error {
	zeros := slices.DeleteFunc(r.zeros, func(w zeroWrite) bool { return w.by.first && w.by.onlyZeros })
	if len(zeros) == 0 {
		return nil
	}
	readAsZero := map[string]bool{}
	for _, t := range r.all {
		for before := range strings.SplitSeq(t.value.String(), ",null]") {
			readAsZero[before[strings.LastIndexByte(before, ',')+1:]] = true // the text after the last read is no key
		}
	}
	for _, w := range zeros {
		if !w.by.first || readAsZero[strconv.FormatInt(w.key, 10)] {
			return errorAt(w.line, "a write of 0 cannot be distinguished from the initial value; write values other than 0")
		}
	}
	return nil
}
