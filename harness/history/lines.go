package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

const (
	lineLimit = 64 << 20  // bytes of one line
	readSize  = 256 << 10 // bytes of one read, at least
	parsers   = 4         // at most: one goroutine uses what they make, and takes as long for a line
)

// lines cut a file into blocks of whole lines: as many as readSize has room for, or one
// that is longer. The first line is one of its own.
type lines struct {
	*bufio.Scanner
	number int // of the current block's last line, from 1
}

func newLines(r io.Reader) *lines {
	l := &lines{Scanner: bufio.NewScanner(textfile.LimitBlank(r))}
	l.Buffer(make([]byte, readSize), lineLimit)
	l.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		end := bytes.LastIndexByte(data[:min(len(data), readSize)], '\n') + 1
		if l.number == 0 || end == 0 {
			end = bytes.IndexByte(data, '\n') + 1
		}
		if end == 0 && atEOF {
			end = len(data)
		}
		if end == 0 {
			return 0, nil, nil
		}
		return end, data[:end], nil
	})
	return l
}

func (l *lines) Scan() bool {
	more := l.Scanner.Scan()
	if more {
		l.number += countLines(l.Bytes())
	}
	return more
}

func countLines(text []byte) int {
	return bytes.Count(text[:len(text)-1], []byte("\n")) + 1 // the last may lack its newline
}

// Err says why there are no more lines; nil if the file ends here.
func (l *lines) Err() error {
	err := l.Scanner.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		err = fmt.Errorf("longer than %d MiB", lineLimit>>20)
	}
	if err != nil {
		err = &textfile.LineError{Line: l.number + 1, Err: err}
	}
	return err
}

// A block is whole lines of a file, and what they say.
type block[T any] struct {
	parse  func([]byte, *T) error
	text   []byte
	before int // lines before it in the file
	parsed chan struct{}

	values  []T   // of the lines that are not blank, up to a wrong one
	numbers []int // of these lines
	wrong   *textfile.LineError
	torn    bool // the wrong line may have been cut off: it is the last one, and not JSON
}

func (b *block[T]) parseLines() {
	b.values, b.numbers = b.values[:0], b.numbers[:0]
	number := b.before
	for line := range bytes.Lines(b.text) {
		number++
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		b.values, b.numbers = append(b.values, *new(T)), append(b.numbers, number)
		if err := b.parse(line, &b.values[len(b.values)-1]); err != nil {
			b.values = b.values[:len(b.values)-1]
			b.wrong = &textfile.LineError{Line: number, Err: err}
			b.torn = !json.Valid(line) && number == b.before+countLines(b.text)
			break
		}
	}
	b.parsed <- struct{}{}
}

// parseAll hands what is made of all remaining lines to use, in their order, while
// goroutines, of which each has a parser, are some blocks ahead. Torn says so if the last
// line was cut off, which leaves something that is not JSON.
func parseAll[T any](lines *lines, parser func() func([]byte, *T) error, use func(*T) error) (torn string, err error) {
	ahead := min(runtime.GOMAXPROCS(0), parsers) + 1
	free, blocks, stop := make(chan *block[T], ahead), make(chan *block[T], ahead), make(chan struct{})
	for range ahead {
		free <- &block[T]{parse: parser(), parsed: make(chan struct{}, 1)}
	}
	var working sync.WaitGroup
	defer working.Wait()
	defer close(stop)
	working.Go(func() {
		defer close(blocks)
		for before := lines.number; lines.Scan(); before = lines.number {
			select {
			case <-stop:
				return
			case b := <-free:
				b.text, b.before = append(b.text[:0], lines.Bytes()...), before
				working.Go(b.parseLines)
				blocks <- b
			}
		}
	})
	for b := range blocks {
		<-b.parsed
		for i := range b.values {
			if err := use(&b.values[i]); err != nil {
				return "", &textfile.LineError{Line: b.numbers[i], Err: err}
			}
		}
		if b.wrong != nil {
			if b.torn {
				if _, more := <-blocks; !more {
					return fmt.Sprintf("line %d is truncated", b.wrong.Line), lines.Err()
				}
			}
			return "", b.wrong
		}
		free <- b
	}
	return "", lines.Err()
}
