package keylife

import (
	"bytes"
	"io"
	"time"
)

const (
	// maxTape limits the memory of a tape, of which each event takes about eventSize beside its data.
	maxTape   = 384 << 20
	eventSize = 400
	// crashBytes is how much of a message or of a file operation is kept for a crash, and crashTime how far back messages are.
	crashBytes = 1024
	crashTime  = 30 * time.Second
)

// A Kind is a class of events.
type Kind uint8

// The kinds of events.
const (
	Send Kind = iota
	Receive
	Write
	Read
	Truncate // to the length Offset
	Sync     // of a range, which has succeeded
	Rename   // to Name
	Remove   // the file has lost its last name, as Text says
	Survive  // the contents of a file after the Damage that follows
	Damage   // the fault in Text has changed the disk of a node that is down
	Start
	Stop // as Text says
)

// An Event is something that a node or a client did.
type Event struct {
	Kind Kind
	Time time.Duration
	Node string
	// Object identifies a file, or one direction of a connection. Reverse is the other direction. A datagram has neither.
	Object, Reverse any
	// Name is that of the file, or of the host that a message is for.
	Name string
	// Text is the label of a message, or as the Kind says.
	Text         string
	Offset, Size int64
	Began        time.Duration // of a Sync
	Message      *Event        // the Send of which a Receive has read Size bytes
	Unlinked     bool          // the file has no name any more
	Stack        []Frame

	data    []byte
	record  *record
	matches []*match // that end in data
}

// A Frame is a line of a Go program, outside the standard library.
type Frame struct {
	Function, File string
	Line           int
	Dependency     bool // it is not in the main module
}

// A Tape records the events that a query needs. Recording draws none of the runtime's random numbers.
type Tape struct {
	query  Query
	events []*Event
	size   int64
	full   bool
	fullAt time.Duration
}

// NewTape returns an empty tape.
func NewTape(query Query) *Tape { return &Tape{query: query} }

// Covers reports whether events at a time are recorded.
func (t *Tape) Covers(at time.Duration) bool {
	return !t.full && t.query.From <= at && at <= t.query.Until
}

func (t *Tape) wants(e *Event) bool {
	switch {
	case !t.Covers(e.Time):
		return false
	case t.query.Crashed == "":
		return true
	case e.Kind == Send:
		return e.Name == t.query.Crashed && e.Time >= t.query.Until-crashTime
	}
	return e.Node == t.query.Crashed && e.Kind != Survive
}

// reserve reports whether the tape has room for more bytes.
func (t *Tape) reserve(size int64, at time.Duration) bool {
	t.size += size
	if t.size > maxTape && !t.full {
		t.full, t.fullAt = true, at
	}
	return !t.full
}

// Add records an event with a copy of its data. It returns nil if the tape leaves the event out.
func (t *Tape) Add(e Event, data []byte) *Event {
	if e.Kind == Receive && len(t.events) > 0 {
		last := t.events[len(t.events)-1]
		if last.Message == e.Message && last.Time == e.Time && e.Message.Object != nil {
			last.Size += e.Size
			return last
		}
	}
	if !t.wants(&e) || !t.reserve(eventSize, e.Time) {
		return nil
	}
	t.events = append(t.events, &e)
	t.Extend(&e, data)
	return &e
}

// Extend adds to the data of an event.
func (t *Tape) Extend(e *Event, data []byte) {
	e.Size += int64(len(data))
	switch {
	case t.query.Crashed == "":
	case e.Kind == Send:
		data = data[:min(len(data), crashBytes-len(e.data))]
	default: // damage is usually at the end of a file
		data = data[max(len(data)-crashBytes, 0):]
	}
	if t.reserve(int64(len(data)), e.Time) {
		e.data = append(e.data, data...)
	}
}

// AddFile records an event whose data are the first e.Size bytes of a file. If they cannot be read, the recording ends.
func (t *Tape) AddFile(e Event, file io.ReaderAt) {
	if !t.wants(&e) || !t.reserve(e.Size, e.Time) {
		return
	}
	t.size -= e.Size
	data := make([]byte, e.Size)
	if n, _ := file.ReadAt(data, 0); n < len(data) {
		t.full, t.fullAt = true, e.Time
	}
	const widestInteger = 8
	used := min(len(bytes.TrimRight(data, "\x00"))+widestInteger, len(data))
	e.Size = 0
	t.Add(e, data[:used])
}
