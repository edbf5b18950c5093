// Package logs keeps what nodes say.
package logs

import (
	"bytes"
	"io"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A File is a log that is appended to over all of a node's lives.
type File struct {
	*os.File
	node cluster.Node
}

// Open opens a log in the directory, which it makes, and writes a line that says what begins.
func Open(dir, name string, node cluster.Node, title string) (File, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return File{}, err
	}
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o666)
	if err != nil {
		return File{}, err
	}
	log := File{file, node}
	log.Mark(title)
	return log, nil
}

// Mark writes a line of ours. That it fails, on a full disk, is no reason to fail a node.
func (f File) Mark(title string) {
	_, _ = f.WriteString(mark(f.node, title))
}

// An Output is where one run of a program writes.
type Output struct {
	Stdout, Stderr File
	Antithesis     *Rotator
}

// OpenOutput opens both logs in the directory.
func OpenOutput(dir string, node cluster.Node, title string) (o Output, err error) {
	if o.Stdout, err = Open(dir, "stdout.log", node, title); err != nil {
		return o, err
	}
	if o.Stderr, err = Open(dir, "stderr.log", node, title); err != nil {
		o.Stdout.Close()
	}
	return o, err
}

// Close closes both.
func (o Output) Close() {
	o.Stdout.Close()
	o.Stderr.Close()
	o.Antithesis.Close()
}

// LastLine returns the last line that is not blank of what the run has written to its standard error, shortened.
func (o Output) LastLine() string {
	const tail, width = 4096, 200
	end, err := o.Stderr.Seek(0, io.SeekEnd)
	if err != nil {
		return ""
	}
	text := make([]byte, min(tail, end))
	if _, err := o.Stderr.ReadAt(text, end-int64(len(text))); err != nil {
		return ""
	}
	text = bytes.TrimSpace(text)
	text = text[bytes.LastIndexByte(text, '\n')+1:]
	if IsMark(string(text), o.Stderr.node) {
		return ""
	}
	return string(bytes.ToValidUTF8(text[:min(width, len(text))], nil))
}
