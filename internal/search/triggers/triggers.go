// Package triggers learns which log lines are worth injecting a fault after.
//
// It reduces the lines in the nodes' logs to templates and counts them. A line that a node writes
// only a few times in a trial usually marks a change of state, such as an election or a snapshot,
// and a fault just after it reaches states that a fault at a random time seldom does.
package triggers

import (
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

const (
	maxLogBytes       = 256 << 10 // read from the start of each log
	maxLineBytes      = 4 << 10   // the rest of a line is ignored
	maxTrialTemplates = 256
	maxTemplates      = 2048
)

// A Line is a line of a node's log. Its Time is zero if it was not recorded.
type Line struct {
	Template string
	Time     time.Time
}

// Read returns the first lines of the standard error and then of the standard output of each node of a run. It ignores
// logs that it cannot read.
func Read(runDir string) map[string][]Line {
	lines, dir := map[string][]Line{}, filepath.Join(runDir, history.LogsDir)
	nodes, _ := os.ReadDir(dir)
	for _, node := range nodes {
		for _, name := range []string{"stderr.log", "stdout.log"} {
			lines[node.Name()] = append(lines[node.Name()], readLog(filepath.Join(dir, node.Name(), name), node.Name())...)
		}
	}
	return lines
}

func readLog(path, node string) (lines []Line) {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, maxLogBytes))
	times, offset := logtimes.Open(path), 0
	defer times.Close()
	for whole := range strings.Lines(string(text)) {
		line := strings.TrimSpace(whole[:min(len(whole), maxLineBytes)])
		at, _ := times.At(int64(offset))
		offset += len(whole)
		if logs.IsMark(line, node) {
			continue
		}
		if template := Template(line); template != "" {
			lines = append(lines, Line{template, at})
		}
	}
	return lines
}

// Before returns the template of the latest line before a time, or "".
func Before(lines []Line, at time.Time) string {
	var latest Line
	for _, line := range lines {
		if !line.Time.IsZero() && !line.Time.After(at) && !line.Time.Before(latest.Time) {
			latest = line
		}
	}
	return latest.Template
}

// Counts are the numbers of lines in one trial's logs, by template.
type Counts map[string]int

// Count counts the lines of all nodes. It ignores new templates once it has 256.
func Count(lines map[string][]Line) Counts {
	counts := Counts{}
	for _, node := range slices.Sorted(maps.Keys(lines)) {
		for _, line := range lines[node] {
			if counts[line.Template] > 0 || len(counts) < maxTrialTemplates {
				counts[line.Template]++
			}
		}
	}
	return counts
}

// A Table sums the Counts of many trials. The zero Table is empty. It holds at most 2,048
// templates; when it is full, it drops those that only one trial had.
type Table struct {
	trials    int
	templates map[string]total
}

type total struct{ trials, lines int }

// Add adds one trial.
func (t *Table) Add(counts Counts) {
	if t.templates == nil {
		t.templates = map[string]total{}
	}
	if len(t.templates)+len(counts) > maxTemplates {
		maps.DeleteFunc(t.templates, func(_ string, sum total) bool { return sum.trials == 1 })
	}
	t.trials++
	for _, template := range slices.Sorted(maps.Keys(counts)) {
		if sum, known := t.templates[template]; known || len(t.templates) < maxTemplates {
			t.templates[template] = total{sum.trials + 1, sum.lines + counts[template]}
		}
	}
}

// Triggers returns the templates that at least two trials had. Later calls of Add do not change the result.
func (t *Table) Triggers() Set {
	var set Set
	var sum float64
	for _, template := range slices.Sorted(maps.Keys(t.templates)) {
		seen := t.templates[template]
		if seen.trials < 2 {
			continue
		}
		// Prefer lines that are rare within a trial, unless few trials have them at all:
		// a trigger that never fires tests nothing.
		perTrial, share := float64(seen.lines)/float64(seen.trials), float64(seen.trials)/float64(t.trials)
		sum += math.Sqrt(share / perTrial)
		set.templates, set.cumulative = append(set.templates, template), append(set.cumulative, sum)
	}
	return set
}

// A Set is a weighted set of templates. The zero Set is empty.
type Set struct {
	templates  []string
	cumulative []float64 // sums of the weights
}

// Len returns the number of templates.
func (s Set) Len() int { return len(s.templates) }

// Choose returns a random template. The set must not be empty.
func (s Set) Choose(random *rand.Rand) string {
	i, _ := slices.BinarySearch(s.cumulative, random.Float64()*s.cumulative[len(s.cumulative)-1])
	return s.templates[i]
}
