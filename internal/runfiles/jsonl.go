package runfiles

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
)

const headerLine = `{"rashomon":"history","version":2}` + "\n"

// WriteHistory writes what ReadHistory reads. A History that ReadHistory would
// not return is an error: operations out of order, or overlapping in a process.
// One that is Torn gets no end line, and so stays torn.
func WriteHistory(w io.Writer, h history.History) error {
	byInvoke := func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) }
	if !slices.IsSortedFunc(h.Operations, byInvoke) {
		return errors.New("cannot write the history: its operations are not ordered by Invoke")
	}
	type event struct {
		op       *history.Operation
		complete bool
		time     time.Duration
	}
	events := make([]event, 0, 2*len(h.Operations))
	for i := range h.Operations {
		op := &h.Operations[i]
		events = append(events, event{op, false, op.Invoke}, event{op, true, op.Complete})
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.time, b.time) })

	text := []byte(headerLine)
	var last time.Duration
	for _, e := range events {
		if e.complete {
			text = appendComplete(text, e.op, e.op.Error)
		} else {
			text = appendInvoke(text, e.op)
		}
		last = e.time
	}
	if h.Torn == "" {
		text = appendEnd(text, last)
	}
	if _, err := history.ReadHistory(bytes.NewReader(text)); err != nil {
		return fmt.Errorf("cannot write the history: %w", err)
	}
	_, err := w.Write(text)
	return err
}

func appendInvoke(to []byte, op *history.Operation) []byte {
	to = appendHead(to, op.Invoke, op, "invoke")
	to = appendValue(to, op.Input)
	to = appendText(to, `,"node":`, op.Node)
	return append(to, "}\n"...)
}

func appendComplete(to []byte, op *history.Operation, failure string) []byte {
	to = appendHead(to, op.Complete, op, op.Outcome.String())
	to = appendValue(to, op.Output)
	to = appendText(to, `,"served_by":`, op.ServedBy)
	to = appendText(to, `,"error":`, failure)
	return append(to, "}\n"...)
}

func appendEnd(to []byte, now time.Duration) []byte {
	return fmt.Appendf(to, `{"time":%d,"type":"end"}`+"\n", now)
}

func appendHead(to []byte, now time.Duration, op *history.Operation, what string) []byte {
	to = append(to, `{"time":`...)
	to = strconv.AppendInt(to, int64(now), 10)
	to = append(to, `,"process":`...)
	to = strconv.AppendInt(to, int64(op.Process), 10)
	to = append(to, `,"type":"`...)
	to = append(to, what...)
	to = append(to, '"')
	to = appendText(to, `,"op":`, string(op.Kind))
	return appendText(to, `,"key":`, op.Key)
}

func appendValue(to []byte, value history.Value) []byte {
	if value.IsNone() {
		return to
	}
	return value.AppendJSON(append(to, `,"value":`...))
}

// appendText appends a name and a JSON string, or nothing for an empty one.
func appendText(to []byte, name, text string) []byte {
	if text == "" {
		return to
	}
	return oneline.AppendJSON(append(to, name...), text)
}

// clip shortens a text to so many bytes, between two runes.
func clip(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	end := limit
	for end > limit-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end]
}
