// Package logtimes records when the harness saw each part of a node's log.
//
// The times that nodes print are of their own clocks, which faults change, and come in many formats. Each log therefore
// has a file of times beside it. Its first line is "rashomon-log-times VERSION". Each other line is "OFFSET NANOSECONDS",
// and says that the log had that length at that time since 1970, on the harness's clock.
package logtimes

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
)

// Suffix is added to the name of a log.
const Suffix = ".times"

// Limit is the length of a log beyond which no times are recorded.
const Limit = 64 << 20

var header = fmt.Sprintf("rashomon-log-times %d\n", fileversion.LogTimes)

// A Writer adds to the times of one log. It ignores errors, because a report falls back on the times in the lines.
type Writer struct {
	file   *os.File // nil after an error
	buffer []byte
	length int64 // of the log
	at     int64 // when it reached that length, or 0 if that has been written
}

// Append returns a writer for the log at path, to which it continues from the present length.
func Append(log string) *Writer {
	w := &Writer{}
	if info, err := os.Stat(log); err == nil {
		w.length = info.Size()
	}
	file, err := os.OpenFile(log+Suffix, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	if err != nil {
		return w
	}
	if info, err := file.Stat(); err == nil && info.Size() == 0 {
		w.buffer = []byte(header)
	}
	w.file = file
	return w
}

// Add records that the log grows by n bytes.
func (w *Writer) Add(n int, at time.Time) {
	if w.length > Limit {
		return
	}
	if at.UnixNano() != w.at {
		w.endEntry()
	}
	w.length, w.at = w.length+int64(n), at.UnixNano()
	if len(w.buffer) > 32<<10 {
		w.flush()
	}
}

func (w *Writer) endEntry() {
	if w.at != 0 {
		w.buffer = append(strconv.AppendInt(append(strconv.AppendInt(w.buffer, w.length, 10), ' '), w.at, 10), '\n')
		w.at = 0
	}
}

func (w *Writer) flush() {
	if w.file != nil && len(w.buffer) > 0 {
		_, _ = w.file.Write(w.buffer)
	}
	w.buffer = w.buffer[:0]
}

// Close writes what is left.
func (w *Writer) Close() {
	w.endEntry()
	w.flush()
	if w.file != nil {
		_ = w.file.Close()
	}
}

// PollInterval is the resolution of [Poll].
const PollInterval = 5 * time.Millisecond

// Poll looks for new logs after pollsPerSearch polls, or after idleInterval while it knows none.
const (
	pollsPerSearch = 10
	idleInterval   = 200 * time.Millisecond
)

// Poll records the times of the logs in the subdirectories of dir until ctx ends. It is for nodes that write to their logs directly.
func Poll(ctx context.Context, dir string) {
	writers := map[string]*Writer{}
	timer := time.NewTimer(PollInterval)
	defer timer.Stop()
	for polls, ended := 0, false; !ended; polls++ {
		select {
		case <-timer.C:
		case <-ctx.Done():
			ended = true
		}
		search := polls%pollsPerSearch == 0 || ended || len(writers) == 0
		if search {
			addWriters(writers, dir)
		}
		for path, w := range writers {
			if info, err := os.Stat(path); err == nil && info.Size() > w.length {
				w.Add(int(info.Size()-w.length), time.Now())
			}
			if search { // so that a harness that is killed leaves most of them
				w.endEntry()
				w.flush()
			}
		}
		timer.Reset(PollInterval)
		if len(writers) == 0 {
			timer.Reset(idleInterval)
		}
	}
	for _, w := range writers {
		w.Close()
	}
}

// addWriters adds a writer for each log that has none.
func addWriters(writers map[string]*Writer, dir string) {
	nodes, _ := os.ReadDir(dir) // it may not exist yet
	for _, node := range nodes {
		for _, name := range [...]string{"stderr.log", "stdout.log"} {
			path := filepath.Join(dir, node.Name(), name)
			if writers[path] != nil {
				continue
			}
			if _, err := os.Stat(path); err == nil {
				writers[path] = Append(path)
				writers[path].length = 0
			}
		}
	}
}

// A Reader returns the times of a log's lines in order.
type Reader struct {
	file    *os.File
	entries *bufio.Reader
	length  int64
	at      time.Time
}

// Open returns the reader of a log's times, or nil if it has none of a known version.
func Open(log string) *Reader {
	if info, err := os.Stat(log + Suffix); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(log + Suffix)
	if err != nil {
		return nil
	}
	r := &Reader{file: file, entries: bufio.NewReader(io.LimitReader(file, 32*Limit))}
	if first, err := r.entries.ReadSlice('\n'); err != nil || string(first) != header {
		r.Close()
		return nil
	}
	return r
}

// At returns when the byte at an offset was seen, or false if that was not recorded. The reader may be nil.
func (r *Reader) At(offset int64) (time.Time, bool) {
	if r == nil {
		return time.Time{}, false
	}
	for r.length <= offset {
		entry, err := r.entries.ReadSlice('\n')
		first, second, _ := bytes.Cut(bytes.TrimSpace(entry), []byte(" "))
		length, badLength := strconv.ParseInt(string(first), 10, 64)
		at, badTime := strconv.ParseInt(string(second), 10, 64)
		if err != nil || badLength != nil || badTime != nil {
			return time.Time{}, false
		}
		r.length, r.at = length, time.Unix(0, at)
	}
	return r.at, true
}

// Close closes the reader, which may be nil.
func (r *Reader) Close() {
	if r != nil {
		_ = r.file.Close() // it was only read
	}
}
