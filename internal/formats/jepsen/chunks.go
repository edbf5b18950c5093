package jepsen

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// chunkSize is how many bytes one goroutine parses at a time.
const chunkSize = 256 << 10

// A format is a syntax of history files.
type format struct {
	// cut returns a position after which an event probably begins. A wrong guess only costs time.
	cut func(text []byte) int
	// parse fills a batch from its text, which it assumes to begin between two events.
	parse   func(*batch)
	mapping fieldMap
}

// A batch is a chunk of the file and the events in it. Its line numbers count from 1.
type batch struct {
	text    []byte
	last    bool // the file ends with text
	parsing sync.WaitGroup

	scanner
	entries []entry
	encoded string // what the entries' from and to refer to
	used    int    // bytes of text that were parsed; the rest is an incomplete event
	lines   int    // line breaks in those bytes
	err     error  // found after the entries

	mapping fieldMap
	mapped  []string          // the fields of the mapping that were found
	words   map[string]string // interned names of functions, fields and processes
	decoder decoder
}

func (b *batch) run(f format) {
	b.scanner = scanner{in: b.text, line: 1, more: !b.last, out: b.out[:0]}
	b.entries, b.used, b.lines, b.err = b.entries[:0], 0, 0, nil
	b.mapping, b.mapped = f.mapping, b.mapped[:0]
	f.parse(b)
	b.encoded = string(b.out)
	var values fields
	for i := range b.entries {
		if e := &b.entries[i]; e.what < skipped && e.f != "txn" {
			b.decoder.reuse()
			b.decoder.fields(&values, b.encoded[e.from:e.to])
			e.classify(&values)
		}
	}
}

func (b *batch) intern(word []byte) string {
	known, ok := b.words[string(word)]
	if !ok {
		if b.words == nil || len(b.words) > 1000 {
			b.words = map[string]string{}
		}
		known = string(word)
		b.words[known] = known
	}
	return known
}

// readChunks parses chunks of about size bytes concurrently and passes them to use in
// file order, with the number of lines before each. If a chunk turns out to end inside
// an event, the result for the next one is discarded and the two are parsed together.
func readChunks(in io.Reader, f format, size int, use func(b *batch, linesBefore int) error) error {
	ring := make([]batch, 2*min(runtime.GOMAXPROCS(0), 16))
	defer func() {
		for i := range ring {
			ring[i].parsing.Wait()
		}
	}()
	source := chunkSource{in: in, cut: f.cut, size: size}
	joined := joiner{format: f, use: use}
	for started, used := 0, 0; ; used++ {
		for ; started-used < len(ring) && !source.ended; started++ {
			b := &ring[started%len(ring)]
			source.fill(b)
			b.parsing.Go(func() { b.run(f) })
		}
		if used == started {
			if source.err != nil {
				return &textfile.LineError{Line: joined.lines + 1, Err: source.err}
			}
			return nil
		}
		b := &ring[used%len(ring)]
		b.parsing.Wait()
		if err := joined.add(b); err != nil {
			return err
		}
	}
}

// A chunkSource cuts its input into chunks.
type chunkSource struct {
	in    io.Reader
	cut   func([]byte) int
	size  int
	rest  []byte // read, but after the last cut
	ended bool
	err   error
}

func (s *chunkSource) fill(b *batch) {
	b.text = append(slices.Grow(b.text[:0], len(s.rest)+s.size), s.rest...)
	// Not io.ReadFull, which reports a short file and a truncated gzip stream alike.
	for end := len(b.text) + s.size; len(b.text) < end && !s.ended; {
		n, err := s.in.Read(b.text[len(b.text):end])
		b.text, s.ended = b.text[:len(b.text)+n], err != nil
		b.last = err == io.EOF
		if !b.last {
			s.err = err
		}
	}
	s.rest = s.rest[:0]
	if at := s.cut(b.text); at > 0 && !s.ended {
		b.text, s.rest = b.text[:at], append(s.rest, b.text[at:]...)
	}
}

// A joiner passes batches on, and parses events that span several again.
type joiner struct {
	format format
	use    func(*batch, int) error
	lines  int
	carry  batch // its text begins with an incomplete event
	retry  int   // length at which carry is parsed again; doubling it keeps the work linear
}

func (j *joiner) add(b *batch) error {
	if len(j.carry.text) > 0 {
		j.carry.text, j.carry.last = append(j.carry.text, b.text...), b.last
		if !b.last && len(j.carry.text) < j.retry {
			return nil
		}
		b = &j.carry
		b.run(j.format)
	}
	if err := j.use(b, j.lines); err != nil {
		return err
	}
	if inLine := (*textfile.LineError)(nil); errors.As(b.err, &inLine) {
		return &textfile.LineError{Line: j.lines + inLine.Line, Err: inLine.Err}
	}
	j.lines += b.lines
	j.carry.text = append(j.carry.text[:0], b.text[b.used:]...)
	j.retry = min(2*len(j.carry.text), sizeLimit+1)
	if len(j.carry.text) > sizeLimit {
		return &textfile.LineError{Line: j.lines + 1, Err: fmt.Errorf("an operation is longer than %d MiB", sizeLimit>>20)}
	}
	return nil
}

// afterLine returns the position after the last line break.
func afterLine(text []byte) int { return bytes.LastIndexByte(text, '\n') + 1 }

// afterMap returns the position after the last closing brace that another opening brace
// or a tag follows, which inside an operation is rare.
func afterMap(text []byte) int {
	for end := len(text); ; {
		end = bytes.LastIndexByte(text[:end], '}')
		if end < 0 {
			return 0
		}
		if next := bytes.TrimLeft(text[end+1:], " \t\r\n,"); len(next) > 0 && (next[0] == '{' || next[0] == '#') {
			return end + 1
		}
	}
}
