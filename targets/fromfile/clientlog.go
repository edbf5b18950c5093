package fromfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

const (
	requestsLog = runenv.RequestsLog
	stderrLog   = "client-stderr.log"

	// A client log keeps its first logPart bytes, and between logPart and twice that of its end.
	logPart = 256 << 10
	// logLineLimit is the number of characters that a client log keeps of one message.
	logLineLimit = 1000
	// quoteLimit is the number of characters of a reply or of standard error that an error quotes.
	// The history keeps only 300 bytes of an error.
	quoteLimit = 200
)

// clientLogs record what client programs and steps send, receive and write to standard error.
// The zero value discards everything.
type clientLogs struct {
	requests, stderr *boundedLog
	programs         *atomic.Int64 // started so far
}

func newClientLogs(dir string) clientLogs {
	return clientLogs{
		requests: &boundedLog{path: filepath.Join(dir, requestsLog)},
		stderr:   &boundedLog{path: filepath.Join(dir, stderrLog)},
		programs: new(atomic.Int64),
	}
}

// nextProgram returns the name of a new client program in the logs.
func (l clientLogs) nextProgram() string {
	if l.programs == nil {
		return ""
	}
	return fmt.Sprint("program ", l.programs.Add(1))
}

func (l clientLogs) close() error { return errors.Join(l.requests.close(), l.stderr.close()) }

// A boundedLog writes its first lines to a file at once, and its last lines when it is closed. The
// file is created with the first line. Its methods may be called concurrently, and on nil.
type boundedLog struct {
	path string

	mu           sync.Mutex
	file         *os.File
	written      int
	older, newer []byte // the end of the log
	omitted      int    // lines
	closed       bool
	err          error
}

// add logs a line with the time, its source and a message, in which it masks secrets and escapes
// control characters.
func (l *boundedLog) add(source, message string) {
	if l == nil {
		return
	}
	line := time.Now().UTC().AppendFormat(nil, "2006-01-02T15:04:05.000000Z ")
	line = append(line, oneline.Escape(source, logLineLimit)+": "+oneline.Escape(secrets.MaskNamed(message), logLineLimit)+"\n"...)
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
	case l.written < logPart:
		l.write(line)
	case len(l.newer) < logPart:
		l.newer = append(l.newer, line...)
	default:
		l.omitted += bytes.Count(l.older, []byte("\n"))
		l.older, l.newer = l.newer, append(l.older[:0], line...)
	}
}

func (l *boundedLog) write(text []byte) {
	l.written += len(text)
	if l.file == nil && l.err == nil {
		l.file, l.err = os.Create(l.path)
		text = append([]byte("# rashomon client log, version 1\n"), text...)
	}
	if l.err == nil {
		_, l.err = l.file.Write(text)
	}
}

func (l *boundedLog) close() error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	wasClosed := l.closed
	l.closed = true
	if wasClosed || l.file == nil {
		return l.err
	}
	if l.omitted > 0 {
		l.write(fmt.Appendf(nil, "# %d lines omitted\n", l.omitted))
	}
	l.write(append(l.older, l.newer...))
	return errors.Join(l.err, l.file.Close())
}

// A stderrSink receives the standard error of one process. It logs each line and keeps the end.
// Its methods may be called concurrently.
type stderrSink struct {
	log    *boundedLog
	source string

	mu      sync.Mutex
	partial []byte // the start of a line that is not logged yet
	end     tail
	size    int // of all that was written
}

var _ io.Writer = (*stderrSink)(nil)

func (s *stderrSink) Write(text []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.size += len(text)
	for line := range bytes.Lines(text) {
		s.partial = append(s.partial, line[:min(len(line), max(0, 4*logLineLimit-len(s.partial)))]...)
		if line[len(line)-1] == '\n' {
			s.logPartial()
		}
	}
	return s.end.Write(text)
}

// flush logs a last line that has no line break.
func (s *stderrSink) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.logPartial()
}

func (s *stderrSink) logPartial() {
	if len(s.partial) > 0 {
		s.log.add(s.source, strings.ReplaceAll(strings.TrimRight(string(s.partial), "\r\n"), "\t", "    "))
		s.partial = s.partial[:0]
	}
}

// written returns the number of bytes so far.
func (s *stderrSink) written() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// quote returns the last lines for an error message, or "" if there are none. It prefers lines that
// are not indented, which leaves out the frames of a stack trace in most languages.
func (s *stderrSink) quote() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := slices.DeleteFunc(strings.Split(string(s.end.kept), "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	if outer := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return line[0] == ' ' || line[0] == '\t' }); len(outer) > 0 {
		lines = outer
	}
	quoted := ""
	for _, line := range slices.Backward(lines) {
		line = secrets.MaskNamed(strings.TrimSpace(line))
		if quoted == "" {
			quoted = line
		} else if len(line)+len(quoted) < quoteLimit {
			quoted = line + " | " + quoted
		} else {
			break
		}
	}
	return oneline.Escape(quoted, quoteLimit)
}

// A tail keeps the last saidLimit bytes that are written to it.
type tail struct{ kept []byte }

func (t *tail) Write(text []byte) (int, error) {
	t.kept = append(t.kept, text...)
	t.kept = t.kept[max(0, len(t.kept)-saidLimit):]
	return len(text), nil
}

// excerpt returns the start of a reply as one line, with secrets masked.
func excerpt(reply string) string {
	start := reply[:min(len(reply), 8*quoteLimit)]
	return oneline.Escape(secrets.MaskNamed(strings.Join(strings.Fields(start), " ")), quoteLimit)
}
