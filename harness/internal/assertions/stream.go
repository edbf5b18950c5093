package assertions

import "bytes"

// A Stream adds the assertions in one log to a Tally, as the log arrives. Several Streams may do so at the same time.
type Stream struct {
	Tally *Tally
	Node  string
	line  []byte // which has not ended yet
}

// Write never fails.
func (s *Stream) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		for len(s.line)+len(line) > maxLine {
			fits := maxLine - len(s.line)
			s.line, line = append(s.line, line[:fits]...), line[fits:]
			s.makeRoom()
		}
		s.line = append(s.line, line...)
		if bytes.HasSuffix(line, []byte("\n")) {
			s.Flush()
		}
	}
	return len(text), nil
}

// makeRoom scans the start of a long line, and keeps what may be the start of an assertion.
func (s *Stream) makeRoom() {
	end := bytes.LastIndex(s.line, marker)
	if end <= 0 {
		end = len(s.line) - len(marker)
	}
	s.scan(end)
}

// Flush scans the last line, even if it has not ended.
func (s *Stream) Flush() { s.scan(len(s.line)) }

func (s *Stream) scan(end int) {
	s.Tally.scanLine(s.Node, bytes.TrimRight(s.line[:end], " \t\r\n"), bytes.HasSuffix(s.line, []byte("\n")))
	s.line = append(s.line[:0], s.line[end:]...)
}
