package cause

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	maxLogBytes  = 16 << 20 // read from the start of each log
	maxLineBytes = 64 << 10 // of a longer line, each piece counts as one
)

// The usual words of a node that has become the leader, and of one that has taken over another's snapshot.
var (
	usualElection = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)\b(became|becoming) (the )?leader|entering leader state|election won|won (the )?election`)
	})
	usualInstallation = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)\b(installed|restored|received|applied) (a |the |new |remote |incoming )*snapshot|` +
			`snapshot (is |was )?(installed|received|applied)`)
	})
)

// A sighting says that something was true of a node at a time.
type sighting struct {
	node string
	at   time.Duration
}

// landmarks are the lines in the nodes' logs that mark a change of their state, in the order of their times.
type landmarks struct {
	// elections match the target's pattern if it has one, and otherwise the usual words.
	elections     []sighting
	installations []sighting
	// repeated are the elections for a term that another node had already won.
	repeated []sighting
}

// readLandmarks ignores logs that it cannot read, and lines whose time was not recorded.
func readLandmarks(run *history.Run) (marks landmarks) {
	first := xslices.Find(run.Events, func(e history.Event) bool { return !e.Wall.IsZero() })
	if run.Dir == "" || first.Wall.IsZero() {
		return marks
	}
	began := first.Wall.Add(-first.Time)
	own, err := regexp.Compile(run.Manifest.Elected)
	hasPattern := err == nil && run.Manifest.Elected != ""
	winners := map[string][]sighting{} // by what the pattern has captured
	for _, node := range run.Nodes() {
		for _, name := range []string{"stderr.log", "stdout.log"} {
			eachLine(filepath.Join(run.Dir, history.LogsDir, node, name), func(line []byte, at time.Time) {
				switch seen := (sighting{node, at.Sub(began)}); {
				case hasPattern && own.Match(line):
					term := string(bytes.Join(own.FindSubmatch(line)[1:], []byte(" ")))
					marks.elections, winners[term] = append(marks.elections, seen), append(winners[term], seen)
				case !hasPattern && mentions(line, "eader", "lection") && usualElection().Match(line):
					marks.elections = append(marks.elections, seen)
				case mentions(line, "napshot") && usualInstallation().Match(line):
					marks.installations = append(marks.installations, seen)
				}
			})
		}
	}
	for _, lines := range winners {
		first := slices.MinFunc(lines, byTime)
		marks.repeated = append(marks.repeated, xslices.Filter(lines, func(line sighting) bool { return line.node != first.node })...)
	}
	slices.SortStableFunc(marks.repeated, byTime)
	slices.SortStableFunc(marks.elections, byTime)
	slices.SortStableFunc(marks.installations, byTime)
	return marks
}

func byTime(a, b sighting) int { return cmp.Compare(a.at, b.at) }

// mentions is much faster than a regular expression, and rules out most lines.
func mentions(line []byte, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return bytes.Contains(line, []byte(word)) })
}

func eachLine(path string, yield func(line []byte, at time.Time)) {
	times := logtimes.Open(path)
	if times == nil {
		return
	}
	defer times.Close()
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return
	}
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	lines := bufio.NewReaderSize(io.LimitReader(file, maxLogBytes), maxLineBytes)
	for offset := int64(0); ; {
		line, _ := lines.ReadSlice('\n') // After an error, the next line is empty.
		at, known := times.At(offset)
		if len(line) == 0 || !known {
			return
		}
		yield(bytes.TrimSpace(line), at)
		offset += int64(len(line))
	}
}
