package harness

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
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
)

// goPanic is the first line of what a Go program says that ends in a panic.
var goPanic = regexp.MustCompile(`^(panic|fatal error): `)

// DefaultLogPatterns are of lines that no target's log may have: those of a Go program
// that panics, also if it goes on, or races, and of any that accesses memory that it
// must not.
var DefaultLogPatterns = []*regexp.Regexp{
	regexp.MustCompile(`\bpanic(:| serving) `),
	regexp.MustCompile(`\bfatal error: `),
	regexp.MustCompile(`\bDATA RACE\b`),
	regexp.MustCompile(`\bSIGSEGV\b`),
}

// The bounds of a search of logs.
const (
	searchedBytes = logs.Limit // of one file, from its beginning
	searchedLine  = 64 << 10   // bytes of one line, from its beginning
	loggedBytes   = 500        // of the line that is told
	maxLogged     = 100        // lines told
)

func forbids(patterns []*regexp.Regexp, line string) bool {
	for _, pattern := range patterns {
		if pattern.MatchString(line) {
			return true
		}
	}
	return false
}

// searchLogs records the first line in each log of each node that matches each of the
// patterns. Files that the target names come from the node's data. What could not be
// searched is recorded as trouble.
func (r *run) searchLogs(ctx context.Context) {
	trouble := func(node cluster.Node, err error) { r.trouble(node, fmt.Errorf("logs: %w", err)) }
	root := filepath.Join(r.files, history.LogsDir)
	files := r.Target.LogFiles
	if r.isShared() {
		files = nil
	}
	if len(files) > 0 {
		r.onEach(ctx, r.cluster.Nodes(), func(ctx context.Context, node cluster.Node) error {
			return r.cluster.Collect(ctx, node, filepath.Join(root, node, "data"), files...)
		}, trouble)
	}
	for _, pattern := range files {
		if found, err := fs.Glob(os.DirFS(root), "*/data/"+pattern); err == nil && len(found) == 0 {
			r.tell("no log file in any node's data directory matches %s", pattern)
		}
	}
	search := newSearch(append(append([]*regexp.Regexp{}, DefaultLogPatterns...), r.Target.LogPatterns...), r.watch)
	search.stretches, search.now = r.members.logged, r.recorder.Now
	for _, node := range r.members.all() {
		for _, own := range append([]string{"data"}, logNames...) { // and not what the node's agent says
			err := filepath.WalkDir(filepath.Join(root, node, own), func(path string, entry fs.DirEntry, err error) error {
				if err != nil || !entry.Type().IsRegular() || ctx.Err() != nil {
					return errors.Join(err, ctx.Err())
				}
				name, err := filepath.Rel(root, path)
				if err != nil {
					return err
				}
				if err := search.file(path, filepath.ToSlash(name), node); err != nil {
					trouble(node, err)
				}
				return nil
			})
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				trouble(node, err)
			}
		}
		if search.full != "" && !r.harmsDisks(ctx) {
			trouble(node, fmt.Errorf("a disk was full, but no disk fault was injected: %s", clip(search.full, loggedBytes)))
		}
		search.full = ""
	}
	for i, event := range search.found {
		if i == maxLogged {
			r.tell("%d more log lines match a forbidden pattern and were not recorded", len(search.found)-maxLogged)
			break
		}
		r.recorder.Event(event)
		r.tell("forbidden log line in %s: %s", event.Detail, event.Reason)
	}
}

// A search is of all logs of a trial.
type search struct {
	patterns []*regexp.Regexp
	// loose match whatever the patterns do, and maybe more. They lack the word boundary at
	// the beginning, so that package regexp finds it a hundred times as fast.
	loose []*regexp.Regexp
	watch *watch
	// stretches are what is searched, by path, where that is not all: who is no member may end.
	stretches map[string]stretch
	now       func() time.Duration // since the run began
	// started is when the node was that wrote the line, as the world's mark before it says; zero
	// if there is none.
	started time.Time
	gap     bool   // the file lacks a part
	full    string // the first line that tells of a full disk
	found   []history.Event
}

func newSearch(patterns []*regexp.Regexp, watch *watch) *search {
	s := &search{patterns: patterns, watch: watch}
	for _, pattern := range patterns {
		if loose, err := regexp.Compile(strings.TrimPrefix(pattern.String(), `\b`)); err == nil {
			pattern = loose
		}
		s.loose = append(s.loose, pattern)
	}
	return s
}

// file searches one. An error says what was not searched.
func (s *search) file(path, name string, node cluster.Node) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	before, err := file.Stat()
	if err != nil {
		return err
	}
	stretch, most := s.stretches[path], int64(searchedBytes)
	if _, err := file.Seek(stretch.from, io.SeekStart); err != nil {
		return err
	}
	if stretch.to > 0 {
		most = min(most, stretch.to-stretch.from)
	}
	lines := bufio.NewReaderSize(io.LimitReader(file, most), searchedLine)
	left := append([]*regexp.Regexp{}, s.patterns...)
	s.started, s.gap = time.Time{}, false
	for len(left) > 0 && !(s.gap && stretch.to > 0) { // whose end is not there any more
		text, rest, err := lines.ReadLine()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return fmt.Errorf("cannot search all of %s: %w", name, err)
		}
		left = s.line(strings.TrimRight(string(text), " \t\r"), name, node, left)
		for rest && err == nil {
			_, rest, err = lines.ReadLine()
		}
	}
	at, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	switch {
	case s.gap || info.Size() < max(at, before.Size()): // it was trimmed, maybe only now
		return fmt.Errorf("%s exceeded %d MiB and was trimmed; the removed part was not searched", name, logs.Limit>>20)
	case info.Size() > searchedBytes && len(left) > 0:
		return fmt.Errorf("%s is %d MiB; only the first %d MiB were searched", name, info.Size()>>20, searchedBytes>>20)
	}
	return nil
}

// line returns the patterns that are still to be looked for in the file.
func (s *search) line(line, name string, node cluster.Node, patterns []*regexp.Regexp) (left []*regexp.Regexp) {
	if logs.IsMark(line, node) {
		if at, is := logs.StartedAt(line, node); is {
			s.started = at
		}
		if logs.IsGap(line, node) {
			s.started, s.gap = time.Time{}, true
		}
		return patterns
	}
	if s.full == "" && saysFull(line) {
		s.full = line
	}
	if !forbids(s.loose, line) || !forbids(patterns, line) || s.watch.quotes(node, line) {
		return patterns
	}
	for _, pattern := range patterns {
		if !pattern.MatchString(line) {
			left = append(left, pattern)
		}
	}
	event := history.Event{Time: s.now(), Type: history.Logged, Nodes: []string{node}, Detail: name, Reason: clip(line, loggedBytes)}
	if !s.started.IsZero() {
		event.Took = time.Since(s.started)
	}
	s.found = append(s.found, event)
	return left
}
