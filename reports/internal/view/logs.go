package view

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// The bounds of what a page has of the nodes' logs.
const (
	maxLogLines = 4000
	maxLogLine  = 300            // runes
	maxLogBytes = logtimes.Limit // of one file, from its beginning
)

// A logLine is one of a node's log. At is since the run began, and negative before.
type logLine struct {
	At     time.Duration `json:"at"`
	Node   string        `json:"node"`
	Text   string        `json:"text"`
	Folded int           `json:"folded,omitempty"` // lines of the file before it that are left out

	file, number int
}

// logged returns the lines of the nodes' logs by time, and who says in them that it leads. Where
// there are too many lines, it is those that were written nearest to one of the moments, which
// are in order.
func logged(run *history.Run, moments []time.Duration) ([]logLine, []leader) {
	return nearestLines(run, maxLogLines, func(at time.Duration) time.Duration { return distance(at, moments) })
}

// nearestLines is like logged, with any limit and measure. It leaves out lines at the distance history.Never.
func nearestLines(run *history.Run, most int, distanceOf func(at time.Duration) time.Duration) ([]logLine, []leader) {
	began := slices.IndexFunc(run.Events, func(e history.Event) bool { return !e.Wall.IsZero() })
	if run.Dir == "" || began < 0 {
		return nil, nil
	}
	var elected []leader
	election, err := regexp.Compile(run.Manifest.Elected)
	asked := err == nil && run.Manifest.Elected != ""
	lines := nearest[logLine]{most: most}
	root, files := filepath.Join(run.Dir, history.LogsDir), 0
	// What cannot be read is left out: the page has the rest.
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil
		}
		name, err := filepath.Rel(root, path)
		if err != nil || !isNodeLog(name) {
			return nil
		}
		node, _, _ := strings.Cut(filepath.ToSlash(name), "/")
		files++
		before := len(elected)
		eachLine(path, run.Events[began].Wall.Add(-run.Events[began].Time), func(line logLine) {
			line.Node, line.file = Clean(node, textLimit), files
			if far := distanceOf(line.At); far != history.Never {
				lines.add(line, far)
			}
			if !asked || len(elected)-before >= maxFaults { // no more are drawn
				return
			}
			if says := election.FindStringSubmatch(line.Text); says != nil {
				term := strings.Join(says[1:], " ")
				if number, err := strconv.ParseUint(term, 0, 64); err == nil { // ZooKeeper's are hexadecimal
					term = fmt.Sprint(number)
				}
				elected = append(elected, leader{line.Node, term, line.At})
			}
		})
		return nil
	})
	return fold(lines.few()), elected
}

// isNodeLog reports whether a path within the directory of logs is a node's log.
func isNodeLog(name string) bool {
	switch filepath.Dir(name) {
	case ".":
		return filepath.Ext(name) != ".json" && !strings.HasPrefix(name, "client-")
	case strings.Split(filepath.ToSlash(name), "/")[0]:
		return filepath.Base(name) != stacks.File && !strings.HasSuffix(name, logtimes.Suffix)
	}
	return true
}

// fold orders lines by time, and counts those that are left out between them.
func fold(lines []logLine) []logLine {
	slices.SortFunc(lines, func(a, b logLine) int { return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.number, b.number)) })
	for i := range lines {
		before := 0
		if i > 0 && lines[i-1].file == lines[i].file {
			before = lines[i-1].number
		}
		lines[i].Folded = lines[i].number - before - 1
	}
	slices.SortStableFunc(lines, func(a, b logLine) int { return cmp.Compare(a.At, b.At) })
	return lines
}

// distance is how far a time is from the nearest of the moments.
func distance(at time.Duration, moments []time.Duration) time.Duration {
	i, _ := slices.BinarySearch(moments, at)
	least := history.Never
	for _, moment := range moments[max(0, i-1):min(len(moments), i+1)] {
		least = min(least, (at - moment).Abs())
	}
	return least
}

// eachLine reads a log of a run that began at that time. A line has the time at which the harness saw it. If that was not
// recorded, it has the time in its text, or else that of the line before it.
func eachLine(path string, began time.Time, tell func(logLine)) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	times := logtimes.Open(path)
	defer times.Close()
	clock := logClock{last: began}
	reader := bufio.NewReaderSize(io.LimitReader(file, maxLogBytes), 4*maxLogLine)
	for number, offset := 1, int64(0); ; number++ {
		text, err := reader.ReadSlice('\n')
		if len(text) == 0 {
			return
		}
		line := strings.TrimRight(oneline.WithoutColors(string(text)), " \t\r\n")
		at, seen := times.At(offset)
		if seen && !logs.IsAnyMark(line) {
			clock.last = at
		} else {
			at = clock.read(line)
		}
		tell(logLine{At: at.Sub(began), Text: Clean(line, maxLogLine), number: number})
		for offset += int64(len(text)); errors.Is(err, bufio.ErrBufferFull); offset += int64(len(text)) {
			text, err = reader.ReadSlice('\n')
		}
	}
}

// stamp is a time in a log, as Go, Java and etcd write it, or Redis.
var stamp = regexp.MustCompile(`\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d)?|\d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d([.,]\d+)?`)

// A logClock follows the times in one log.
type logClock struct {
	last time.Time
	// zone is how far the log's clock is from UTC, where it does not say that.
	zone  time.Duration
	zoned bool
}

// read returns when a line was written.
func (c *logClock) read(line string) time.Time {
	text := stamp.FindString(line[:min(len(line), 200)])
	if text == "" {
		return c.last
	}
	if text[2] != ' ' {
		text = strings.ReplaceAll(text[:10], "/", "-") + "T" + text[11:]
	}
	for _, layout := range []string{"2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05Z0700"} {
		if at, err := time.Parse(layout, text); err == nil {
			c.last = at
			return at
		}
	}
	for _, layout := range []string{"2006-01-02T15:04:05", "02 Jan 2006 15:04:05"} {
		at, err := time.Parse(layout, text)
		if err != nil {
			continue
		}
		if !c.zoned { // zones are whole quarters of an hour apart, and the line before is not so old
			c.zone, c.zoned = c.last.Sub(at).Round(15*time.Minute), true
		}
		c.last = at.Add(c.zone)
	}
	return c.last
}
