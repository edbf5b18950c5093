package inspect

import (
	"bytes"
	"regexp"
	"strings"
	"time"
)

// A Stream records the messages of one direction of a connection. A nil Stream records nothing.
type Stream struct {
	session  *Session
	from, to string
	reverse  *Stream
	greeted  bool
	last     *Message
	// continues is set if the last packet was full, so that the next one may belong to the same write.
	continues bool
	frames    *frameReader // nil unless the connection is HTTP/2
}

// Connect returns the two directions of a new connection, which are nil without a trace.
func (s *Session) Connect(from, to string) (there, back *Stream) {
	if !s.Traces() {
		return nil, nil
	}
	there = &Stream{session: s, from: from, to: to}
	there.reverse = &Stream{session: s, from: to, to: from, reverse: there}
	return there, there.reverse
}

// Send records a packet that is due at the given time, and returns its message. The first packet is the handshake.
func (s *Stream) Send(packet []byte, full bool, due int64) *Message {
	if s == nil || len(packet) == 0 {
		return nil
	}
	m, at := s.last, time.Now().UnixNano()
	isNew := !s.continues || m.sent != at
	if isNew {
		m = &Message{From: s.from, To: s.to, sent: at, opens: !s.greeted}
	}
	m.Schedule(due)
	if m.opens {
		m.Label = "TCP handshake"
	} else if label := s.label(packet, isNew); m.Label == "" {
		m.Label = label
	}
	if isNew {
		s.session.keep(m)
	}
	m.Bytes, s.last, s.continues, s.greeted = m.Bytes+len(packet), m, full, true
	return m
}

const http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

// label describes a packet, if its protocol is known.
func (s *Stream) label(packet []byte, beginsWrite bool) string {
	if rest, found := bytes.CutPrefix(packet, []byte(http2Preface)); found && s.frames == nil {
		requests := new(requests)
		s.frames, s.reverse.frames, packet = &frameReader{requests: requests, ofClient: true}, &frameReader{requests: requests}, rest
	}
	switch {
	case s.frames != nil:
		return s.frames.read(packet)
	case beginsWrite:
		return textLabel(packet[:min(len(packet), 4*maxLabel)])
	}
	return ""
}

// maxLabel limits the bytes of a label that come from the message.
const maxLabel = 80

var (
	httpRequest  = regexp.MustCompile(`^([A-Z]{3,9} [!-~]+) HTTP/1\.[01]\r\n`)
	httpResponse = regexp.MustCompile(`^HTTP/1\.[01] (\d{3}[ -~]*)\r\n`)
	redisCommand = regexp.MustCompile(`^\*\d+\r\n\$\d+\r\n([!-~]+)\r\n(?:\$\d+\r\n([!-~]+)\r\n)?`)
	redisReply   = regexp.MustCompile(`^(?:([-+:][ -~]+|\$-1)|\$\d+\r\n([ -~]+))\r\n$`)
)

// textLabel describes the start of an HTTP/1 or Redis message.
func textLabel(start []byte) string {
	for _, known := range [...]struct {
		name    string
		pattern *regexp.Regexp
	}{{"HTTP", httpRequest}, {"HTTP", httpResponse}, {"Redis", redisCommand}, {"Redis", redisReply}} {
		if parts := known.pattern.FindSubmatch(start); parts != nil {
			if bytes.EqualFold(parts[1], []byte("AUTH")) { // reports get shared
				parts = parts[:2]
			}
			return known.name + " " + clip(strings.TrimSpace(string(bytes.Join(parts[1:], []byte(" ")))))
		}
	}
	return ""
}

func clip(text string) string { return text[:min(len(text), maxLabel)] }
