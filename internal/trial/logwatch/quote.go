package logwatch

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// Limits of a quotation from a log.
const (
	quotedLines = 10
	beforeTrace = 3 // lines that are quoted before a long stack trace
	quotedBytes = 2 << 10
	windowBytes = 64 << 10 // the part of the log from which the lines are chosen
)

// goPanic matches the first line that a panicking Go program prints.
var goPanic = regexp.MustCompile(`^(panic|fatal error): `)

// severe matches the level of an error in common log formats.
var severe = regexp.MustCompile(`\b(ERR|ERROR|FATAL)\b|^Error: |level_?"?[=:]"?(error|fatal)`)

// A stack frame is two lines in Go, of which goFrame matches the second, and one line on the JVM.
var (
	goFrame  = regexp.MustCompile(`^\t.+:\d+( \+0x[0-9a-f]+)?$`)
	jvmFrame = regexp.MustCompile(`^\s+(at \S+\(|\.\.\. \d+ )`)
)

// LastLines returns up to ten non-blank lines that explain why a node exited: the start of a Go
// panic, the cause of an exception, the message before a final stack trace, or else the last lines since
// the node's latest start. They come from its standard error or, if that is empty, from its standard output.
func (d Dir) LastLines(node cluster.Node) []string {
	if quoted := d.exception(node); quoted != nil {
		return quoted
	}
	lines := d.window(node, readEnd)
	first, _ := findCause(lines)
	return lines[first:min(len(lines), first+quotedLines)]
}

// exception quotes the exception that explains an exit, or returns nil. Many Java servers log to
// standard output, and print only a few lines to standard error, of which the last is added.
func (d Dir) exception(node cluster.Node) []string {
	var ofStderr []string
	for _, name := range outputNames {
		lines := sinceLastStart(readEnd(d.path(node, name)), node)
		if slices.ContainsFunc(lines, goPanic.MatchString) {
			return nil
		}
		if quoted := exceptionLines(lines); quoted != nil {
			return append(quoted, ofStderr...)
		}
		ofStderr = lastWords(lines)
	}
	return nil
}

// findCause returns the index of the first line to quote, and whether the lines have a Go panic or
// end with a stack trace.
func findCause(lines []string) (first int, traced bool) {
	first = slices.IndexFunc(lines, goPanic.MatchString)
	if first >= 0 {
		return first, true
	}
	trace := len(lines)
	for trace > 0 {
		if last := lines[trace-1]; jvmFrame.MatchString(last) {
			trace--
		} else if goFrame.MatchString(last) {
			trace -= 2
		} else {
			break
		}
	}
	return max(0, min(len(lines)-quotedLines, trace-beforeTrace)), trace < len(lines)
}

// Excerpt returns one line of text for an error message about a node that failed. Unless the node
// printed a stack trace, it quotes both the first and the last lines, because a program that cannot
// start often prints the cause followed by advice. Of the lines between them, it
// quotes the last that reports an error.
func (d Dir) Excerpt(node cluster.Node) string {
	first, last := d.window(node, readStart), d.window(node, readEnd)
	var lines []string
	if _, traced := findCause(last); traced || d.exception(node) != nil || len(first) <= quotedLines || len(last) <= quotedLines {
		lines = Shorten(d.LastLines(node))
	} else {
		const half = quotedLines / 2
		between := []string{"…"}
		for _, line := range last[:len(last)-half+1] {
			if severe.MatchString(line) && !slices.Contains(first[:half], line) {
				between = []string{"…", Clip(line, quotedBytes/4), "…"}
			}
		}
		lines = slices.Concat(shorten(first[:half], quotedBytes/2), between, shorten(last[len(last)-half+1:], quotedBytes/2))
	}
	if len(lines) == 0 {
		return "its log is empty"
	}
	return oneline.WithoutColors(strings.Join(lines, " | "))
}

// Empty reports whether no node has logged anything since its latest start.
func (d Dir) Empty() bool {
	return !slices.ContainsFunc(d.outputs(), func(name string) bool {
		return len(sinceLastStart(readEnd(filepath.Join(string(d), name)), path.Dir(name))) > 0
	})
}

// FromCause drops the first of some last lines if [Shorten] would otherwise cut off the cause of the exit. That is
// the last line, unless there is a stack trace.
func FromCause(lines []string) []string {
	traced := slices.ContainsFunc(lines, stacks.HasTrace)
	for !traced && len(lines) > 1 && len(strings.Join(lines, "\n")) > quotedBytes {
		lines = lines[1:]
	}
	return lines
}

// Shorten returns the first 2 KiB of the lines, as valid UTF-8.
func Shorten(lines []string) []string { return shorten(lines, quotedBytes) }

func shorten(lines []string, limit int) (short []string) {
	for _, line := range lines {
		line = Clip(line, limit)
		if line == "" {
			break
		}
		short = append(short, line)
		limit -= len(line) + 1
	}
	return short
}

// window returns the lines in the part that read selects from the node's first non-empty log. They have no
// usage text, unless the node has printed nothing else.
func (d Dir) window(node cluster.Node, read func(path string) []byte) (usage []string) {
	for _, name := range outputNames {
		lines := sinceLastStart(read(d.path(node, name)), node)
		if kept := withoutUsage(lines); len(kept) > 0 {
			return kept
		}
		usage = append(usage, lines...)
	}
	return usage
}

func readStart(path string) []byte { return readWindow(path, false) }
func readEnd(path string) []byte   { return readWindow(path, true) }

// readWindow returns the first or last windowBytes of a file, or nil if it cannot be read.
func readWindow(path string, atEnd bool) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return nil
	}
	text, offset := make([]byte, min(size, windowBytes)), int64(0)
	if atEnd {
		offset = size - int64(len(text))
	}
	n, err := file.ReadAt(text, offset) // short if the log has just been trimmed
	if err != nil && !errors.Is(err, io.EOF) {
		return nil
	}
	return text[:n]
}

// sinceLastStart returns the non-blank lines after the node's last start marker. A marker may
// follow an unfinished line of the node without a line break.
func sinceLastStart(text []byte, node cluster.Node) (lines []string) {
	for raw := range bytes.Lines(text) {
		line := strings.TrimRight(string(raw), " \t\r\n")
		if own, mark := logs.CutMark(line, node); logs.IsMark(mark, node) {
			if logs.IsStart(mark, node) {
				lines = nil
				continue
			}
			line = own
		}
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// Tail returns LastLines together with the very last lines of the log, where those differ.
func (d Dir) Tail(node cluster.Node) []string {
	lines := d.window(node, readEnd)
	first, _ := findCause(lines)
	return append(d.exception(node), lines[first:min(len(lines), first+quotedLines)]...)
}
