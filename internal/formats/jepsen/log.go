package jepsen

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
)

// logFormat is history.txt, or a log that has the same lines after a logger's prefix.
var logFormat = format{cut: afterLine, parse: (*batch).parseLog}

// colors are the escape sequences in a captured console.
var colors = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")

func (b *batch) parseLog() {
	b.more = false // values end with their line
	for line := range bytes.Lines(b.text) {
		whole := line[len(line)-1] == '\n'
		if !whole && !b.last {
			return
		}
		b.used += len(line)
		b.lines++
		if bytes.IndexByte(line, 0x1b) >= 0 {
			line = colors.ReplaceAll(line, nil)
		}
		line = bytes.TrimPrefix(line, byteOrderMark) // of each file that was joined
		if first, _ := nextWord(line); len(first) == 0 || first[0] == '#' && !bytes.Contains(first, []byte("{")) || first[0] == ';' {
			continue
		}
		e := entry{line: b.lines, from: len(b.out), unterminated: !whole}
		switch err := b.logLine(&e, line); {
		case err != nil && !whole:
			e = entry{line: e.line, what: truncated}
		case err != nil:
			b.line = e.line
			b.err = b.fault("%w", err)
			return
		}
		e.to = len(b.out)
		b.entries = append(b.entries, e)
	}
}

// nextWord splits off the first run of bytes that are not white space.
func nextWord(line []byte) (word, rest []byte) {
	start := 0
	for start < len(line) && line[start] <= ' ' {
		start++
	}
	end := start
	for end < len(line) && line[end] > ' ' {
		end++
	}
	return line[start:end], line[end:]
}

func isDigits(word []byte) bool { return len(word) > 0 && len(bytes.TrimLeft(word, "0123456789")) == 0 }

func isKeyword(word []byte) bool { return len(word) > 1 && word[0] == ':' }

// A logOperation is the part of a line that may be an operation.
type logOperation struct {
	process, what, f, rest []byte
	// doubtful: other log messages can look like this, too.
	doubtful bool
}

// findOperation looks for process, type and function after whatever the logger wrote first.
// It also returns a line that is certainly meant as an operation, but damaged.
func findOperation(line []byte) (o logOperation, found bool) {
	var before []byte
	process, rest := nextWord(line)
	for len(process) > 0 {
		what, afterType := nextWord(rest)
		if first := before == nil; first || isKeyword(what) {
			f, afterF := nextWord(afterType)
			o = logOperation{process: process, what: what, f: f, rest: afterF}
			outcome, known := typeNamed(what)
			numbered := isDigits(process)
			prefixed := first || bytes.ContainsAny(before[len(before)-1:], "-:]") || bytes.HasPrefix(before, []byte("jepsen."))
			switch {
			case !isKeyword(what): // 0 invoke read, but not 0 INFO main
				o.doubtful = outcome == unknownOutcome
				found = known && numbered && len(f) > 0
			case numbered && known:
				o.doubtful = !prefixed
				found = prefixed || isKeyword(f)
			case numbered:
				found = isKeyword(f) && (first || prefixed && bytes.Contains(line, []byte("jepsen.util")))
			case known && isKeyword(f):
				o.doubtful = !isNemesis(string(process))
				found = prefixed && !bytes.ContainsAny(process, "{[(") && string(process) != ":type"
			}
			if found {
				return o, true
			}
		}
		before, process, rest = process, what, afterType
	}
	return o, false
}

// operationMap matches an operation as EDN or JSON, which a log does not use.
var operationMap = regexp.MustCompile(`^\s*\[?(#\S+)?\{.*(:type\s+:invoke|"type"\s*:\s*"invoke")`)

// logLine reads process, type, function, value, and perhaps an error.
func (b *batch) logLine(e *entry, line []byte) error {
	o, found := findOperation(line)
	if !found {
		e.what, e.isMap = skipped, bytes.Contains(line, []byte("invoke")) && operationMap.Match(line)
		return nil
	}
	var known bool
	e.what, known = typeNamed(o.what)
	if !known {
		return unknownType(string(o.what))
	}
	if len(o.f) == 0 {
		return errors.New("the operation has no :f")
	}
	if err := e.nameProcess(b.intern(o.process), symbol); err != nil {
		return err
	}
	e.f, e.doubtful = b.intern(bytes.TrimPrefix(o.f, []byte(":"))), o.doubtful
	if e.unterminated && len(o.rest) == 0 {
		return errCutOff
	}
	rest := bytes.TrimSpace(o.rest)
	mustParse := e.role != nemesisRole && (e.what == invocation || e.what == success)
	if len(rest) == 0 {
		if e.unterminated || mustParse && e.what == success && needsValue(e.f) {
			return fmt.Errorf("the :%s has no value; write nil if it returned nothing", clip(e.f))
		}
		return nil
	}
	after, err := b.logField(valueField, rest)
	e.valued = err == nil
	if !mustParse {
		if b.mapping.meaning != nil && e.role != nemesisRole && len(bytes.TrimSpace(after)) > 0 && after[0] == '\t' && e.valued {
			return b.logColumn(e, after)
		}
		b.logProse(e, rest, after)
		return nil
	}
	switch {
	case err != nil:
		return fmt.Errorf("cannot read the value %.40q: %w", rest, withoutLine(err))
	case len(after) == 0:
		e.open = e.unterminated && !endsToken[line[len(line)-1]] && string(rest) != "nil"
	case after[0] != '\t' || hasOperation(after):
		return fmt.Errorf("the value %.40q is more than one EDN value; quote it, or put a tab before an error message", rest)
	default:
		return b.logColumn(e, after)
	}
	return nil
}

// extraColumn is the name of the field that follows the value on a line of a log.
const extraColumn = "column5"

// logColumn reads what follows the value. Jepsen writes only errors there, and none on an
// invocation, so it is an unknown field if it does not belong to a :fail or an :info.
func (b *batch) logColumn(e *entry, column []byte) error {
	start, name := len(b.out), b.meaningOf([]byte(extraColumn))
	if name != keyField && name != timeField && name != unknownField && name != ignoredField && name != nodeField && name != errorField {
		return fmt.Errorf("%s of a text log can only be a key, a time, a node or an error", extraColumn)
	}
	b.logError(column)
	if name == unknownField && e.what > success {
		return nil
	}
	b.out[start] = byte(name)
	if name == unknownField {
		e.unknown = extraColumn
	}
	return b.endField(e, name, extraColumn, start)
}

func hasOperation(text []byte) bool {
	_, found := findOperation(text)
	return found
}

// logProse handles the rest of a line whose value does not matter to the verdict, and may
// be prose: that of the nemesis, a :fail or an :info. After is what follows a parsed value.
func (b *batch) logProse(e *entry, rest, after []byte) {
	first := absent
	if e.valued {
		first = kind(b.out[e.from+1])
	}
	switch {
	case e.role == nemesisRole:
		if first == absent || first == symbol {
			b.out = appendText(append(b.out[:e.from], byte(valueField)), text, rest)
		}
	case first == absent, first == symbol && len(after) > 0 && after[0] != '\t':
		b.logError(rest)
	case len(after) > 0:
		b.logError(after)
	case first == keyword: // older versions of Jepsen print the error in place of the value
		b.out[e.from] = byte(errorField)
	}
}

// logField encodes the EDN value at the start of a text, and returns what follows it.
func (b *batch) logField(name fieldName, from []byte) (after []byte, err error) {
	start := len(b.out)
	b.in, b.at, b.elements, b.out = from, 0, 0, append(b.out, byte(name))
	if err = b.value(0); err != nil {
		b.out = b.out[:start]
	}
	return from[b.at:], err
}

// logError encodes an error. Jepsen prints it without quotes, so it need not be EDN.
func (b *batch) logError(message []byte) {
	start, largest := len(b.out), b.largest
	message = bytes.TrimSpace(message)
	if after, err := b.logField(errorField, message); err != nil || len(after) > 0 {
		b.out = appendText(append(b.out[:start], byte(errorField)), text, message)
	}
	b.largest = largest
}

// withoutLine drops the line number of an error from parsing part of a line.
func withoutLine(err error) error {
	if inner := errors.Unwrap(err); inner != nil {
		return inner
	}
	if err == errCutOff {
		return errors.New("the line ends inside it")
	}
	return err
}
