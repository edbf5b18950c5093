package node

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// syncEvery is how long an appended line may wait for its fsync, if nobody calls
// Sync. As with Redis's "appendfsync everysec", a killed process loses nothing that it
// has appended, a machine without power the lines of the last interval.
const syncEvery = 100 * time.Millisecond

// maxLines is how many lines a Log takes before it asks to be replaced by what
// they amount to.
const maxLines = 100_000

// A Log is an append-only file of lines. Its methods may be called concurrently.
// After a failed write or fsync nobody knows what the file holds, so every later
// call fails with the same error.
type Log struct {
	disk cluster.Disk
	name string
	stop func() // ends the periodic fsync

	syncing sync.Mutex // held during an fsync, and taken before mu

	mu      sync.Mutex
	file    cluster.File
	lines   int
	limit   int // of lines
	written int // appended since the file was opened or replaced
	durable int // of them
	err     error
}

// OpenLog opens or creates the file and calls load with each of its lines, which are
// durable when it returns. A last line that was cut off by a crash is removed, and load is
// not told.
func OpenLog(disk cluster.Disk, name string, load func(text string) error) (*Log, error) {
	file, err := disk.Open(name, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	l := &Log{disk: disk, name: name, file: file, limit: maxLines}
	if err := l.load(load); err != nil {
		file.Close()
		return nil, fmt.Errorf("%s: line %d: %w", name, l.lines+1, err)
	}
	l.stop = concurrently.Start(context.Background(), l.syncNowAndThen)
	return l, nil
}

func (l *Log) load(load func(string) error) error {
	whole, err := ReadLines(l.file, func(text string) error {
		err := load(text)
		if err == nil {
			l.lines++
		}
		return err
	})
	if err != nil {
		return err
	}
	return l.resumeAt(whole)
}

// resumeAt removes what follows the whole lines, and makes them durable.
func (l *Log) resumeAt(whole int64) error {
	if err := l.file.Truncate(whole); err != nil {
		return err
	}
	if _, err := l.file.Seek(whole, io.SeekStart); err != nil {
		return err
	}
	return errors.Join(l.file.Sync(), l.disk.Sync()) // who was killed may not have got so far
}

// ReadLines calls load with each line of a Log's file, and returns how many bytes they have.
// A crash may have cut the last line off; and what never got to the disk before a power loss,
// though its place was taken, is zeros up to the end of a sector. Nothing counts from there on.
func ReadLines(from io.Reader, load func(text string) error) (size int64, err error) {
	for reader := bufio.NewReader(from); ; {
		line, err := reader.ReadString('\n')
		if errors.Is(err, io.EOF) || lost(size, line) {
			return size, nil
		}
		text := ""
		if err == nil {
			text, err = unseal(line)
		}
		if err == nil {
			err = load(text)
		}
		if err != nil {
			return size, err
		}
		size += int64(len(line))
	}
}

// lost reports whether a line, which begins at that byte, has such zeros. One in its midst is
// a flipped bit.
func lost(at int64, line string) bool {
	_, after, found := strings.Cut(line, "\x00")
	text := strings.TrimLeft(after, "\x00")
	return found && (at+int64(len(line)-len(text)))%worlds.Sector == 0
}

// seal returns a text as files have it: after a checksum, and with a newline at its end.
func seal(text string) []byte {
	const head = "00000000 "
	line := make([]byte, 0, len(head)+len(text)+1)
	line = append(append(append(line, head...), text...), '\n')
	var checksum [4]byte
	binary.BigEndian.PutUint32(checksum[:], crc32.ChecksumIEEE(line[len(head):len(line)-1]))
	hex.Encode(line, checksum[:])
	return line
}

func unseal(sealed string) (string, error) {
	_, text, _ := strings.Cut(strings.TrimSuffix(sealed, "\n"), " ")
	if string(seal(text)) != sealed {
		return "", fmt.Errorf("%.100q does not match its checksum", sealed)
	}
	return text, nil
}

// Append hands a line, without its newline, to the operating system.
func (l *Log) Append(text string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		_, l.err = l.file.Write(seal(text))
	}
	l.lines++
	l.written++
	return l.err
}

// Sync returns when every line that was appended before is durable. Those who wait
// for one fsync share the next.
func (l *Log) Sync() error {
	l.mu.Lock()
	file, want := l.file, l.written
	l.mu.Unlock()

	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.mu.Lock()
	if l.err != nil || l.file != file || l.durable >= want { // a replaced file is durable
		defer l.mu.Unlock()
		return l.err
	}
	want = l.written
	l.mu.Unlock()

	err := file.Sync() // keeps no append waiting
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.err = err
	}
	l.durable = want
	return l.err
}

// Full reports whether Replace is due.
func (l *Log) Full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lines > l.limit
}

// Replace puts other lines in the place of all that are there, at once and
// durably.
func (l *Log) Replace(lines iter.Seq[string]) error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return l.err
	}
	l.file.Close()
	l.file, l.lines, l.err = replace(l.disk, l.name, lines)
	l.limit = max(maxLines, 2*l.lines) // if they amount to many, do not ask at every line
	l.written, l.durable = 0, 0
	return l.err
}

// WriteFile durably and at once replaces a file by one that holds the text.
func WriteFile(disk cluster.Disk, name, text string) error {
	file, _, err := replace(disk, name, func(yield func(string) bool) { yield(text) })
	if err != nil {
		return err
	}
	return file.Close()
}

// ReadFile returns what WriteFile has written; os.ErrNotExist if there is no such file.
func ReadFile(disk cluster.Disk, name string) (string, error) {
	file, err := disk.Open(name, os.O_RDONLY)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sealed, err := io.ReadAll(file)
	if err != nil {
		return "", err
	}
	text, err := unseal(string(sealed))
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

func replace(disk cluster.Disk, name string, lines iter.Seq[string]) (file cluster.File, count int, err error) {
	if file, err = disk.Open(name+".new", os.O_RDWR|os.O_CREATE|os.O_TRUNC); err != nil {
		return nil, 0, err
	}
	writer := bufio.NewWriter(file)
	for text := range lines {
		writer.Write(seal(text))
		count++
	}
	err = errors.Join(writer.Flush(), file.Sync())
	if err == nil { // else the old file stays, which is whole
		err = disk.Rename(name+".new", name)
	}
	if err == nil {
		err = disk.Sync()
	}
	if err != nil {
		file.Close()
		return nil, 0, err
	}
	return file, count, nil
}

func (l *Log) syncNowAndThen(ctx context.Context) {
	concurrently.Every(ctx, syncEvery, func() {
		l.Sync() // its error comes back with the next call
	})
}

// Close syncs what is left.
func (l *Log) Close() error {
	l.stop()
	l.Sync()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return l.err
	}
	return errors.Join(l.err, l.file.Close())
}

// IsBlank reports whether the rest of a preallocated file is all zeros.
func IsBlank(rest io.ByteReader) bool {
	for {
		if b, err := rest.ReadByte(); err != nil || b != 0 {
			return err == io.EOF
		}
	}
}
