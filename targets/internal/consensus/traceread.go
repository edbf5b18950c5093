package consensus

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// mergeAbove is the size of a trace in bytes above which it may have more than history.MaxSteps lines.
const mergeAbove = 16 << 20

// readTrace returns the steps of the trace in dir. It merges the commits of a long one.
func readTrace(dir string) ([]history.Step, error) {
	file, err := os.Open(filepath.Join(dir, traceFile))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	var merger commitMerger
	_, broken := node.ReadLines(file, func(text string) error {
		merger.add(text + "\n")
		if info.Size() <= mergeAbove {
			merger.flush()
		}
		return nil
	})
	merger.flush()
	steps, err := history.ParseSteps(merger.lines.String())
	return steps, errors.Join(broken, err)
}

// A commitMerger collects the lines of a trace, without the commits that a later one implies.
// A commit covers all earlier entries, so it can wait while the log only grows in its term.
type commitMerger struct {
	lines    strings.Builder
	commit   history.Step // the one that waits; zero if none does
	appended uint64       // the index of the last append
}

func (m *commitMerger) add(line string) {
	var step history.Step // stays zero if the line is invalid
	if steps, _ := history.ParseSteps(line); len(steps) > 0 {
		step = steps[0]
	}
	supersedes := step.Type == history.Committed && step.Index >= m.commit.Index
	extends := step.Type == history.Appended && step.Index == m.appended+1
	if step.Term != m.commit.Term || !supersedes && !extends {
		m.flush()
	}
	switch step.Type {
	case history.Committed:
		m.commit = step
		return
	case history.Appended:
		m.appended = step.Index
	}
	m.lines.WriteString(line)
}

// flush writes the commit that waits.
func (m *commitMerger) flush() {
	if m.commit.Type != "" {
		m.lines.WriteString(m.commit.String() + "\n")
		m.commit = history.Step{}
	}
}
