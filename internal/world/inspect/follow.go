package inspect

import (
	"io"
	"runtime"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/world/inspect/keylife"
)

// This file records the bytes of messages and files for Plan.Follow.

// Follows reports whether the bytes of messages and files are being recorded.
func (s *Session) Follows() bool {
	return s != nil && s.tape != nil && s.origin != 0 && s.tape.Covers(s.now())
}

// SetSecrets gives the session the credentials that it must not save.
func (s *Session) SetSecrets(set *secrets.Set) {
	if s != nil {
		s.secrets = set
	}
}

// SetStack adds the frames to the call that SetCaller has named.
func (s *Session) SetStack(stack []keylife.Frame) { s.callerStack = stack }

// stack returns the frames of a node's own that lead to the current call.
func (s *Session) stack(node string) (stack []keylife.Frame) {
	switch node {
	case cluster.Clients:
		return nil
	case s.caller.node:
		return s.callerStack
	}
	var counters [64]uintptr
	frames := runtime.CallersFrames(counters[:runtime.Callers(2, counters[:])])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if isOwn(f.Function) {
			stack = append(stack, keylife.Frame{Function: f.Function, File: f.File, Line: f.Line, Dependency: strings.Contains(f.File, "@")})
		}
	}
	return stack
}

// follow records a packet of a message.
func (s *Stream) follow(m *Message, packet []byte) {
	session := s.session
	switch {
	case m.opens || !session.Follows():
	case m.event != nil:
		session.tape.Extend(m.event, packet)
	default:
		m.event = session.tape.Add(keylife.Event{
			Kind: keylife.Send, Time: session.now(), Node: s.from, Name: s.to, Object: s, Reverse: s.reverse, Text: m.Label, Stack: session.stack(s.from),
		}, packet)
	}
}

// Receive records that the stream's sender has read some bytes of a message, which may be nil, of the other direction.
func (s *Stream) Receive(m *Message, size int) {
	if m != nil && m.event != nil {
		s.session.tape.Add(keylife.Event{Kind: keylife.Receive, Time: s.session.now(), Node: m.To, Message: m.event, Size: int64(size)}, nil)
	}
}

func (s *Session) followDatagram(from, to string, payload []byte, arrivals []int64) {
	if !s.Follows() {
		return
	}
	sent := s.tape.Add(keylife.Event{Kind: keylife.Send, Time: s.now(), Node: from, Name: to, Stack: s.stack(from)}, payload)
	if sent == nil {
		return
	}
	for _, at := range arrivals {
		s.tape.Add(keylife.Event{Kind: keylife.Receive, Time: time.Duration(at - s.origin), Node: to, Message: sent, Size: sent.Size}, nil)
	}
}

// NodeStarted records the start of a node.
func (s *Session) NodeStarted(node string) { s.followNode(keylife.Start, node, "") }

// NodeStopped records how a node has ended.
func (s *Session) NodeStopped(node, how string) { s.followNode(keylife.Stop, node, how) }

// DiskDamaged records a fault of a node's disk. [File.Survived] must have been called for each file that is left.
func (s *Session) DiskDamaged(node, fault string) { s.followNode(keylife.Damage, node, fault) }

func (s *Session) followNode(kind keylife.Kind, node, text string) {
	if s.Follows() {
		s.tape.Add(keylife.Event{Kind: kind, Time: s.now(), Node: node, Text: text}, nil)
	}
}

// A File records what happens to the contents of one file. The zero File records nothing.
type File struct {
	Disk Disk
	// ID is comparable, and stays the same when the file is renamed.
	ID       any
	Name     string
	Unlinked bool
}

func (f File) add(e keylife.Event, data []byte) {
	s := f.Disk.Session
	if !s.Follows() {
		return
	}
	e.Time, e.Node = s.now(), f.Disk.Node
	e.Object, e.Name, e.Unlinked = f.ID, f.Name, f.Unlinked
	s.tape.Add(e, data)
}

// call is like add for an event that the node's current call causes.
func (f File) call(e keylife.Event, data []byte) {
	if f.Disk.Session.Follows() {
		e.Stack = f.Disk.Session.stack(f.Disk.Node)
		f.add(e, data)
	}
}

// Wrote records a write.
func (f File) Wrote(data []byte, at int64) {
	f.call(keylife.Event{Kind: keylife.Write, Offset: at}, data)
}

// Changed records what the node has stored into a mapping at some earlier time.
func (f File) Changed(data []byte, at int64) {
	f.add(keylife.Event{Kind: keylife.Write, Offset: at}, data)
}

// Read records a read. One that returns nothing is recorded only if the file is empty.
func (f File) Read(data []byte, at int64) {
	if len(data) > 0 || at == 0 {
		f.call(keylife.Event{Kind: keylife.Read, Offset: at}, data)
	}
}

// Truncated records a change of the length.
func (f File) Truncated(length int64) {
	f.call(keylife.Event{Kind: keylife.Truncate, Offset: length}, nil)
}

// Renamed records that the file has got its Name.
func (f File) Renamed() { f.add(keylife.Event{Kind: keylife.Rename}, nil) }

// Removed records that the file has lost its last name.
func (f File) Removed() { f.call(keylife.Event{Kind: keylife.Remove, Text: "deleted"}, nil) }

// Replaced records that another file has taken its last name.
func (f File) Replaced() {
	f.call(keylife.Event{Kind: keylife.Remove, Text: "replaced by a rename"}, nil)
}

// Synced records that the sync of a range has succeeded.
func (f File) Synced(from, to int64, began time.Time) {
	if s := f.Disk.Session; s.Follows() {
		f.add(keylife.Event{Kind: keylife.Sync, Offset: from, Size: to - from, Began: s.now() - time.Since(began)}, nil)
	}
}

// Survived records the contents that a fault has left.
func (f File) Survived(contents io.ReaderAt, size int64) {
	if s := f.Disk.Session; s.Follows() {
		s.tape.AddFile(keylife.Event{Kind: keylife.Survive, Time: s.now(), Node: f.Disk.Node, Object: f.ID, Name: f.Name, Size: size}, contents)
	}
}

// life analyzes the recording after the trial. It returns nil if the plan follows nothing.
func (s *Session) life(dir string) (*keylife.Table, error) {
	if s.tape == nil {
		return nil, nil
	}
	run, err := history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(dir)
	if err != nil {
		return nil, err
	}
	return s.tape.Table(run, func(text string) string { return secrets.MaskNamed(s.secrets.Mask(text)) }), nil
}
