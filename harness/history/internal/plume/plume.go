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
package plume

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"github.com/rashomon-io/rashomon/harness/history"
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
	session  int64
	outcome  history.Outcome
	steps    []step
	line     int // of the first step
	zeroLine int // of a write of 0, if there is one
}

// Read returns a history of register transactions, with sessions as processes and nil for the
// initial value. The format has no times, so all times are 0 and History.SessionsOnly is set.
// memoryBytes limits the estimated size of the history; 0 means no limit.
func Read(r io.Reader, memoryBytes uint64) (history.History, error) {
	const stepBytes, transactionBytes = 120, 360
	var all []*transaction
	var used uint64
	byID := map[int64]*transaction{}
	h := history.History{Untimed: true, SessionsOnly: true}
	lines, line := bufio.NewScanner(r), 0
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
		t := byID[s.transaction]
		if t == nil {
			t = &transaction{session: s.session, outcome: history.Fail, line: line}
			all, used = append(all, t), used+transactionBytes
			if s.transaction != aborted { // The file does not say which aborted writes belong together.
				t.outcome, byID[s.transaction] = history.OK, t
			}
		}
		if t.session != s.session {
			return h, errorAt(line, "transaction %d is in session %d here, but in session %d on line %d; give each transaction its own number", s.transaction, s.session, t.session, t.line)
		}
		if s.write && s.value == 0 && t.outcome == history.OK {
			t.zeroLine = line
		}
		t.steps = append(t.steps, s)
		if used += stepBytes; memoryBytes > 0 && used > memoryBytes {
			return h, errorAt(line, "%w of %d MiB", history.ErrMemoryLimit, memoryBytes>>20)
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return h, errorAt(line+1, "the line is too long for a Plume operation; write one operation on each line")
	} else if err != nil {
		return h, err
	}
	var err error
	h.Operations, err = operations(all)
	return h, err
}

func errorAt(line int, format string, args ...any) error {
	return &history.LineError{Line: line, Err: fmt.Errorf(format, args...)}
}

func parse(text []byte) (s step, ok bool) {
	switch text[0] {
	case 'w', 'W':
		s.write = true
	case 'r', 'R':
	default:
		return s, false
	}
	text, opened := bytes.CutPrefix(bytes.TrimSpace(text[1:]), []byte("("))
	text, closed := bytes.CutSuffix(text, []byte(")"))
	if !opened || !closed || bytes.Count(text, []byte(",")) != 3 {
		return s, false
	}
	var numbers [4]int64
	for i := range numbers {
		var field []byte
		var err error
		field, text, _ = bytes.Cut(text, []byte(","))
		if numbers[i], err = strconv.ParseInt(string(bytes.TrimSpace(field)), 10, 64); err != nil {
			return s, false
		}
	}
	s.key, s.value, s.session, s.transaction = numbers[0], numbers[1], numbers[2], numbers[3]
	return s, true
}

func operations(all []*transaction) ([]history.Operation, error) {
	converted := make([]history.Operation, 0, len(all))
	started := map[int64]bool{}
	var text []byte
	for _, t := range all {
		first := !started[t.session]
		started[t.session] = true
		if t.zeroLine > 0 {
			if first && t.writesOnlyZeros() {
				continue
			}
			return nil, errorAt(t.zeroLine, "a write of 0 cannot be distinguished from the initial value; write values other than 0")
		}
		o := history.Operation{Process: int(t.session), Kind: history.Transact, Outcome: t.outcome}
		text = t.appendJSON(text[:0], false)
		err := o.Input.UnmarshalJSON(text)
		if t.outcome == history.OK {
			text = t.appendJSON(text[:0], true)
			err = errors.Join(err, o.Output.UnmarshalJSON(text))
		} else {
			o.Error = "aborted"
		}
		if err != nil {
			return nil, &history.LineError{Line: t.line, Err: err}
		}
		converted, t.steps = append(converted, o), nil
	}
	if len(converted) == 0 {
		return nil, errors.New("contains no transactions")
	}
	return converted, nil
}

func (t *transaction) writesOnlyZeros() bool {
	for _, s := range t.steps {
		if !s.write || s.value != 0 {
			return false
		}
	}
	return true
}

// appendJSON appends the micro-operations, with or without the results of reads.
func (t *transaction) appendJSON(text []byte, results bool) []byte {
	text = append(text, '[')
	for i, s := range t.steps {
		if i > 0 {
			text = append(text, ',')
		}
		if s.write {
			text = append(text, `["w",`...)
		} else {
			text = append(text, `["r",`...)
		}
		text = append(strconv.AppendInt(text, s.key, 10), ',')
		if s.write || results && s.value != 0 {
			text = append(strconv.AppendInt(text, s.value, 10), ']')
		} else {
			text = append(text, "null]"...)
		}
	}
	return append(text, ']')
}
