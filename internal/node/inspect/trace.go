package inspect

import (
	"errors"
	"fmt"
	"math"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// TraceFile is the name of the Trace in a run directory.
const TraceFile = "trace.json"

// maxTraced limits the messages of a trace, and likewise its disk operations.
const maxTraced = 20_000

// A Trace has what a replay has seen beyond the original run.
type Trace struct {
	Version  int                 `json:"version"`
	Spans    []runfiles.Interval `json:"spans"`
	Messages []Message           `json:"messages"`
	Disk     []DiskOperation     `json:"disk"`
	// Omitted is set if the spans had more of either than a trace can hold.
	Omitted bool `json:"omitted,omitempty"`
	// Lost has history.Activity.Lost by the number of the fault, with the calls that made the changes.
	Lost map[int][]string `json:"lost,omitempty"`
	Life *Life            `json:"life,omitempty"`
	// Injected passes from a worker to its parent, and is not kept in a run directory.
	Injected Injected `json:"injected,omitzero"`
}

// A Message is one write to a socket.
type Message struct {
	From    string        `json:"from"`
	To      string        `json:"to"`
	Sent    time.Duration `json:"sent_ns"`
	Arrived time.Duration `json:"arrived_ns,omitempty"` // zero if it was dropped
	Fate    Fate          `json:"fate,omitempty"`
	Bytes   int           `json:"bytes"`
	// Label describes a message of a known protocol. Sender is the function that wrote the message.
	Label  string `json:"label,omitempty"`
	Sender string `json:"sender,omitempty"`

	sent, due int64 // in virtual time
	opens     bool  // it is part of the handshake
}

// A Fate is what a link did to a message. It is empty if the message arrived in the usual time.
type Fate string

// The fates of messages.
const (
	Delayed Fate = "delayed"
	Held    Fate = "held" // by a cut, until that healed
	Dropped Fate = "dropped"
)

// Never is the arrival time of a message that a cut holds back.
const Never = math.MaxInt64

// maxUsualTransit is more than a healthy link takes.
const maxUsualTransit = time.Millisecond

// A DiskOperation is a change to a node's data directory, or a sync.
type DiskOperation struct {
	Time   time.Duration `json:"time_ns"`
	Node   string        `json:"node"`
	What   string        `json:"what"`
	Caller string        `json:"caller,omitempty"`
}

// Traces reports whether the plan records messages and disk operations.
func (s *Session) Traces() bool { return s != nil && len(s.plan.Spans) > 0 }

// overlaps reports whether an interval of virtual time touches one of the spans.
func (s *Session) overlaps(from, to int64) bool {
	return s.origin != 0 && slices.ContainsFunc(s.plan.Spans, func(span runfiles.Interval) bool {
		return from <= s.origin+int64(span.To) && to >= s.origin+int64(span.From)
	})
}

// Datagram records a datagram that arrives at the given times.
func (s *Session) Datagram(from, to string, size int, arrivals []int64) {
	if !s.Traces() {
		return
	}
	m := &Message{From: from, To: to, Bytes: size, sent: time.Now().UnixNano(), Fate: Dropped}
	m.due = m.sent
	if len(arrivals) > 0 {
		m.due, m.Fate = arrivals[0], ""
	}
	s.keep(m)
}

// keep adds a message to the trace if it is under way during a span.
func (s *Session) keep(m *Message) {
	switch {
	case m.From == m.To || !s.overlaps(m.sent, m.due):
	case len(s.messages) == maxTraced:
		s.omitted = true
	default:
		if !m.opens { // The kernel sends the handshake, whatever the node is doing.
			m.Sender = s.Caller(m.From)
		}
		s.messages = append(s.messages, m)
	}
}

// Schedule sets when the message arrives, which may be Never. The message may be nil.
func (m *Message) Schedule(due int64) {
	if m == nil || m.Fate == Dropped {
		return
	}
	m.due = due
	if due == Never {
		m.Fate = Held
	}
}

// Drop records that the message, which may be nil, does not arrive.
func (m *Message) Drop() {
	if m != nil {
		m.Fate = Dropped
	}
}

// A Disk records the operations on one node's disk. The zero Disk records nothing.
type Disk struct {
	Session *Session
	Node    string
}

// Traces reports whether Record has any effect.
func (d Disk) Traces() bool { return d.Session.Traces() }

// Caller returns the call that the node is making, or "" without a trace.
func (d Disk) Caller() string { return d.Session.Caller(d.Node) }

// Record records an operation that begins now.
func (d Disk) Record(format string, arguments ...any) {
	if d.Traces() {
		d.add(fmt.Sprintf(format, arguments...), d.Caller())
	}
}

// EndSync records that the sync of a file returns. Other calls have been made since it began, so its caller is unknown.
func (d Disk) EndSync(name string, err error) {
	switch {
	case !d.Traces():
	case err != nil:
		d.add(name+": sync fails: "+err.Error(), "")
	default:
		d.add(name+": sync ends", "")
	}
}

func (d Disk) add(what, caller string) {
	switch s, at := d.Session, time.Now().UnixNano(); {
	case !s.overlaps(at, at):
	case len(s.disk) == maxTraced:
		s.omitted = true
	default:
		s.disk = append(s.disk, DiskOperation{Time: s.now(), Node: d.Node, What: what, Caller: caller})
	}
}

// SetCaller names the code that makes the next system call of a node with a process of its own. The function may be empty.
func (s *Session) SetCaller(node, function, file string, line int) {
	s.caller.node, s.caller.text = node, ""
	if function != "" {
		s.caller.text = DescribeCall(function, file, line)
	}
}

// DescribeCall returns a text such as "main.save (state.go:31)". Without a line, the file is an executable or a library.
func DescribeCall(function, file string, line int) string {
	if line == 0 {
		return function + " (" + path.Base(file) + ")"
	}
	return fmt.Sprintf("%s (%s:%d)", path.Base(function), path.Base(file), line)
}

// ParseCall returns the parts of a text from [DescribeCall]. The file has no directory.
func ParseCall(text string) (function, file string, line int) {
	function, place, _ := strings.Cut(strings.TrimSuffix(text, ")"), " (")
	file, number, _ := strings.Cut(place, ":")
	line, _ = strconv.Atoi(number) // 0 if there is none
	return function, file, line
}

// Caller returns the innermost function of a node's own that leads to the current call, or "".
func (s *Session) Caller(node string) string {
	switch {
	case !s.Traces():
		return ""
	case s.caller.node == node:
		return s.caller.text
	}
	var counters [48]uintptr
	frames := runtime.CallersFrames(counters[:runtime.Callers(2, counters[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if isOwn(frame.Function) {
			return DescribeCall(frame.Function, frame.File, frame.Line)
		}
	}
	return ""
}

// isOwn reports whether a function is neither the standard library's nor the harness's.
func isOwn(function string) bool {
	const module = "github.com/rashomon-io/rashomon/"
	harness := [...]string{
		module + "harness/cluster", module + "harness/internal", module + "harness.",
		module + "internal/node/", module + "internal/trial/settle", "golang.org/x/sys/",
	}
	for _, prefix := range harness {
		if strings.HasPrefix(function, prefix) {
			return false
		}
	}
	root, _, nested := strings.Cut(function, "/")
	if !nested {
		root, _, _ = strings.Cut(root, ".")
	}
	return !slices.Contains(standardRoots, root)
}

// standardRoots are the standard packages through which a program reaches files and sockets.
var standardRoots = strings.Fields("archive bufio bytes compress context crypto database encoding fmt internal io log mime net os runtime strings sync syscall testing text time vendor")

// Save writes what the session has recorded to the replay's run directory, after the trial.
func (s *Session) Save(dir string) (err error) {
	if _, ok := s.Slot(); ok {
		err = s.code.Write(dir)
	}
	if !s.Traces() {
		return err
	}
	trace := Trace{Version: fileversion.Trace, Spans: s.plan.Spans, Disk: s.disk, Omitted: s.omitted, Injected: s.injected}
	for _, m := range s.messages {
		switch {
		case m.due == Never:
			m.Fate = Dropped
		case m.Fate == "" && m.due-m.sent > int64(maxUsualTransit):
			m.Fate = Delayed
		}
		m.Sent = time.Duration(m.sent - s.origin)
		if m.Fate != Dropped {
			m.Arrived = time.Duration(m.due - s.origin)
		}
		if !m.opens || m.Fate != "" {
			m.Label = secrets.MaskNamed(m.Label)
			trace.Messages = append(trace.Messages, *m)
		}
	}
	return errors.Join(err, runfiles.WriteJSON(filepath.Join(dir, TraceFile), trace))
}

// ReadTrace reads the trace of a run directory.
func ReadTrace(dir string) (trace Trace, err error) {
	err = fileversion.Read(filepath.Join(dir, TraceFile), fileversion.Trace, &trace)
	return trace, err
}
