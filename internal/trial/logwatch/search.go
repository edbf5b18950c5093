package logwatch

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// reportedBytes limits the length of a line in [Findings].
const reportedBytes = 500

// Spans restricts a [Search] to parts of some nodes' output, such as what they wrote while they
// were cluster members. The zero value restricts nothing. It is not safe for concurrent use.
type Spans struct{ byPath map[string]span }

// A span is a range of bytes in a log. If to is 0, it extends to the end.
type span struct{ from, to int64 }

// Begin excludes what the node has written so far.
func (s *Spans) Begin(d Dir, node cluster.Node) {
	s.update(d, node, func(part *span, size int64) { part.from = size })
}

// End excludes what the node writes from now on.
func (s *Spans) End(d Dir, node cluster.Node) {
	s.update(d, node, func(part *span, size int64) { part.to = size })
}

func (s *Spans) update(d Dir, node cluster.Node, set func(part *span, size int64)) {
	if s.byPath == nil {
		s.byPath = map[string]span{}
	}
	for _, name := range outputNames {
		path := d.path(node, name)
		if info, err := os.Stat(path); err == nil {
			part := s.byPath[path]
			set(&part, info.Size())
			s.byPath[path] = part
		}
	}
}

// A Search looks for forbidden lines. It covers the first [logs.Limit] bytes of each file and the
// first 64 KiB of each line.
type Search struct {
	Dir      Dir
	Patterns []*regexp.Regexp
	Harmless []*regexp.Regexp // a line that matches one of these is never forbidden
	Spans    Spans
	// Ignore, if not nil, reports whether to pass over a line that matches a pattern.
	Ignore func(node cluster.Node, line string) bool
	// Known, if not nil, names the known finding that a forbidden line belongs to, or returns "". The search reports one
	// line of each for a node, and goes on past them.
	Known func(line string) string
}

// Findings are the result of searching one node's logs.
type Findings struct {
	// Matches holds, for each file, the first line that matches each pattern.
	Matches []Match
	// FullDisk is the first line that reports a full disk, if any.
	FullDisk string
	// Errors describe what could not be searched.
	Errors []error
}

// A Match is a forbidden line.
type Match struct {
	File    string    // slash-separated and relative to the Dir
	Line    string    // at most 500 bytes
	Started time.Time // when the process that wrote the line was started; zero if unknown
	Known   string    // as Search.Known returns it
}

// Node searches the node's standard error and output and the files in [Dir.Copies]. It skips other
// files, such as the log of the node's agent.
func (s Search) Node(ctx context.Context, node cluster.Node) Findings {
	n := nodeSearch{Search: s, node: node, prefilters: prefilters(s.Patterns)}
	for _, name := range append([]string{dataDir}, outputNames...) {
		err := filepath.WalkDir(s.Dir.path(node, name), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || ctx.Err() != nil {
				return errors.Join(err, ctx.Err())
			}
			name, err := filepath.Rel(string(s.Dir), path)
			if err != nil {
				return err
			}
			if err := n.file(path, filepath.ToSlash(name)); err != nil {
				n.found.Errors = append(n.found.Errors, err)
			}
			return nil
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			n.found.Errors = append(n.found.Errors, err)
		}
	}
	return n.found
}

// prefilters returns patterns that match at least what the given ones match. They lack a leading
// word boundary, which makes package regexp about a hundred times slower.
func prefilters(patterns []*regexp.Regexp) (fast []*regexp.Regexp) {
	for _, pattern := range patterns {
		if source, cut := strings.CutPrefix(pattern.String(), `\b`); cut {
			if loose, err := regexp.Compile(source); err == nil {
				pattern = loose
			}
		}
		fast = append(fast, pattern)
	}
	return fast
}

func matchesAny(patterns []*regexp.Regexp, line string) bool {
	return slices.ContainsFunc(patterns, func(pattern *regexp.Regexp) bool { return pattern.MatchString(line) })
}

// A nodeSearch is the state of a search through one node's logs.
type nodeSearch struct {
	Search
	node       cluster.Node
	prefilters []*regexp.Regexp
	found      Findings
}

// A fileSearch is the state of a search through one file.
type fileSearch struct {
	name      string
	unmatched []*regexp.Regexp
	started   time.Time // from the latest start marker
	trimmed   bool      // a marker said that lines were removed
}

// file searches one file. An error says which part was not searched.
func (n *nodeSearch) file(path, name string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	before, err := file.Stat()
	if err != nil {
		return err
	}
	part, limit := n.Spans.byPath[path], int64(logs.Limit)
	if _, err := file.Seek(part.from, io.SeekStart); err != nil {
		return err
	}
	if part.to > 0 {
		limit = min(limit, part.to-part.from)
	}
	lines := bufio.NewReaderSize(io.LimitReader(file, limit), maxLine)
	f := fileSearch{name: name, unmatched: slices.Clone(n.Patterns)}
	for len(f.unmatched) > 0 && !(f.trimmed && part.to > 0) { // trimming invalidates the span's end
		text, more, err := lines.ReadLine()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return fmt.Errorf("cannot search all of %s: %w", name, err)
		}
		n.line(&f, strings.TrimRight(string(text), " \t\r"))
		for more && err == nil {
			_, more, err = lines.ReadLine()
		}
	}
	return f.checkComplete(file, before.Size())
}

// checkComplete returns an error if the search missed a part of the file, which had the given size
// when the search began.
func (f *fileSearch) checkComplete(file *os.File, size int64) error {
	offset, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	now, err := file.Stat()
	if err != nil {
		return err
	}
	switch {
	case f.trimmed || now.Size() < max(offset, size):
		return fmt.Errorf("%s exceeded %d MiB and was trimmed; the removed part was not searched", f.name, logs.Limit>>20)
	case now.Size() > logs.Limit && len(f.unmatched) > 0:
		return fmt.Errorf("%s is %d MiB; only the first %d MiB were searched", f.name, now.Size()>>20, logs.Limit>>20)
	}
	return nil
}

func (n *nodeSearch) line(f *fileSearch, line string) {
	if logs.IsMark(line, n.node) {
		if at, ok := logs.StartedAt(line, n.node); ok {
			f.started = at
		}
		if logs.IsGap(line, n.node) {
			f.started, f.trimmed = time.Time{}, true
		}
		return
	}
	if n.found.FullDisk == "" && ReportsFullDisk(line) {
		n.found.FullDisk = Clip(line, reportedBytes)
	}
	forbids := func(pattern *regexp.Regexp) bool {
		return pattern.MatchString(line) && (pattern != Panic || !isAboutGoneClient(line))
	}
	if !matchesAny(n.prefilters, line) || !slices.ContainsFunc(f.unmatched, forbids) || matchesAny(n.Harmless, line) || n.Ignore != nil && n.Ignore(n.node, line) {
		return
	}
	known := ""
	if n.Known != nil {
		known = n.Known(Clip(line, reportedBytes))
	}
	switch {
	case known == "":
		f.unmatched = slices.DeleteFunc(f.unmatched, forbids)
	case slices.ContainsFunc(n.found.Matches, func(m Match) bool { return m.Known == known }):
		return
	}
	n.found.Matches = append(n.found.Matches, Match{File: f.name, Line: Clip(line, reportedBytes), Started: f.started, Known: known})
}
