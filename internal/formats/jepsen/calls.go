package jepsen

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A call is one operation, with values as they were read.
type call struct {
	line             int // of its invocation
	completed        int // the line of its completion
	process          int
	node             string
	f                string
	key              datum
	input, output    datum // what it took and returned
	invoked          datum // :value of the invocation
	saw              datum
	rebalances       datum // :rebalance-log of the completion
	invoke, complete time.Duration
	outcome          history.Outcome
	failure          string
}

// A record is a call whose values are still encoded.
type record struct {
	line, completed        int // completed is 0 if there is no completion
	process                int
	f                      string
	invocation, completion string // their fields
	invoke, complete       time.Duration
	outcome                history.Outcome
	final                  bool
	uninvoked              bool // the file has only its completion
}

// calls are the client operations of a file.
type calls struct {
	records     blocks[record]
	order       []int32 // the records by invocation time, if that is not their order
	samples     []int32 // a record of each shape
	largest     int64   // integer in any value
	nextProcess int     // the first number that no process has
	extras      []*extra
	isLog       bool // the file is a text log, which has no named fields
	memory      memory
}

// nth returns the record at a position in the order of invocations.
func (c *calls) nth(i int) *record {
	if c.order != nil {
		i = int(c.order[i])
	}
	return c.records.at(i)
}

// A callReader decodes records.
type callReader struct {
	decoder
	invocation, completion fields
}

func (d *callReader) read(c *call, r *record) error {
	in, out := &d.invocation, &d.completion
	d.fields(in, r.invocation)
	d.fields(out, r.completion)
	*c = call{
		line: r.line, completed: r.completed, process: r.process, f: r.f, invoke: r.invoke, complete: r.complete, outcome: r.outcome,
		key: in[keyField], input: in[valueField], output: out[valueField], saw: out[sawField], rebalances: out[rebalanceField], failure: reason(r, out),
	}
	if r.uninvoked {
		in, c.input = out, withoutReads(c.output)
	}
	c.node = cmp.Or(nodeName(&in[nodeField]), nodeName(&out[nodeField]))
	switch key := &out[keyField]; {
	case key.kind <= null:
	case c.key.kind <= null:
		c.key = *key
	case !equal(key, &c.key):
		return &textfile.LineError{Line: c.completed, Err: fmt.Errorf("p%d completes :%s with :key %.40s, but invoked it with :key %.40s on line %d", c.process, clip(c.f), *key, c.key, c.line)}
	}
	return nil
}

// nodeName returns the name that a :node holds, or "".
func nodeName(d *datum) string {
	switch d.kind {
	case text, keyword:
		return d.text
	case integer:
		return d.String()
	}
	return ""
}

// equal reports whether Clojure calls two values equal.
func equal(a, b *datum) bool {
	if a.kind < vector && b.kind < vector {
		return a.kind == b.kind && a.number == b.number && a.text == b.text
	}
	return a.String() == b.String()
}

// reason is the error of a completion. Jepsen's fail means that an operation
// did not happen, and not why, so without an error it gets one: an operation
// that failed with none would be an observation (see history.Operation).
func reason(r *record, completion *fields) string {
	switch failure := &completion[errorField]; {
	case r.completed == 0:
		return "no completion recorded"
	case failure.kind == text && failure.text != "":
		return failure.text
	case failure.kind > null:
		return failure.String()
	case r.outcome == history.Fail && completion[sawField].kind == absent:
		return "failed"
	}
	return ""
}

// decode returns some calls, in file order, with values that stay valid.
func (c *calls) decode(which []int32) ([]call, error) {
	if err := c.memory.use(len(which) * bytesPerCall); err != nil {
		return nil, err
	}
	decoded := make([]call, len(which))
	var reader callReader
	for i, n := range which {
		r := c.records.at(int(n))
		err := c.memory.use(bytesPerDatum * (len(r.invocation) + len(r.completion)) / 3)
		if err == nil {
			err = reader.read(&decoded[i], r)
		}
		if err != nil {
			return nil, err
		}
	}
	return decoded, nil
}

// all lists the records in the order of invocations.
func (c *calls) all() []int32 {
	if c.order != nil {
		return slices.Clone(c.order)
	}
	return xslices.Indices[int32](c.records.len)
}

// blocks is a list that grows without copying.
type blocks[T any] struct {
	of  [][]T
	len int
}

const blockSize = 1 << 10

func (b *blocks[T]) add(item T) {
	if b.len%blockSize == 0 {
		b.of = append(b.of, make([]T, blockSize))
	}
	*b.at(b.len) = item
	b.len++
}

func (b *blocks[T]) at(i int) *T { return &b.of[uint(i)/blockSize][uint(i)%blockSize] }

// memory adds up what loading keeps. It counts sizes instead of asking the runtime, so
// that the result does not depend on the rest of the program.
type memory struct{ used, limit int64 }

// Approximate sizes in bytes.
const (
	bytesPerEvent     = 64 // a moment and half a record
	bytesPerProcess   = 96
	bytesPerCall      = 400
	bytesPerDatum     = 56
	bytesPerOperation = 160
	bytesPerPacked    = 24
	bytesPerName      = 128 // a key, or a value that is numbered
)

func (m *memory) use(bytes int) error {
	m.used += int64(bytes)
	if m.limit > 0 && m.used > m.limit {
		return fmt.Errorf("%w of %d MiB", history.ErrMemoryLimit, m.limit>>20)
	}
	return nil
}
