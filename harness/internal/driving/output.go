package driving

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

const (
	// maxLog limits the bytes that are saved of one run's output.
	maxLog = 1 << 20
	// maxViolationLogs limits those of all runs whose failure is a violation.
	maxViolationLogs = 16 << 20
	// maxOtherLogs limits those of the rest.
	maxOtherLogs = 64 << 20
	// blockSize is the least that a log counts for, which limits the number of files.
	blockSize = 4 << 10
	// A failure is recorded with at most so many lines of its output, each of a limited length.
	shownLines = 10
	shownBytes = 200
)

// An output reads the assertions in all that one run writes, and keeps the start and the end. Write may be called concurrently.
type output struct {
	mu         sync.Mutex
	start, end []byte
	omitted    int
	assertions assertions.Stream
	finished   bool // A driver that was abandoned may still write.
}

func newOutput(tally *assertions.Tally) *output {
	return &output{assertions: assertions.Stream{Tally: tally, Node: driverrun.LogsDir}}
}

func (o *output) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.finished {
		return len(text), nil
	}
	fits := min(len(text), maxLog/2-len(o.start))
	o.start = append(o.start, text[:fits]...)
	o.end = append(o.end, text[fits:]...)
	if excess := len(o.end) - maxLog/2; excess > 0 {
		o.omitted += excess
		o.end = o.end[excess:]
	}
	return o.assertions.Write(text)
}

// finish returns the text that was kept.
func (o *output) finish() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.finished = true
	o.assertions.Flush()
	if o.omitted == 0 {
		return string(o.start) + string(o.end)
	}
	return fmt.Sprintf("%s\n[%d bytes omitted]\n%s", o.start, o.omitted, o.end)
}

// lastLines returns the end of a text.
func lastLines(text string) (lines []string) {
	all := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	for _, line := range all[max(0, len(all)-shownLines):] {
		lines = append(lines, strings.ToValidUTF8(line[:min(len(line), shownBytes)], ""))
	}
	return lines
}

// A logBudget limits the size of all logs of runs.
type logBudget struct {
	mu                 sync.Mutex
	violations, others int // bytes saved
	incomplete         int // runs whose output was shortened or not saved
}

// saveLog writes the log of a run, unless it is empty or the budget is spent. That of the final check is always saved.
func (r *Runner) saveLog(run driverrun.Run, text string, shortened bool) error {
	b := &r.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	spent, limit := &b.others, maxOtherLogs
	if run.Failed() {
		spent, limit = &b.violations, maxViolationLogs
	}
	fits := text == "" || *spent+len(text) <= limit || run.Purpose == driverrun.Check
	if shortened || !fits {
		b.incomplete++
	}
	if text == "" || !fits {
		return nil
	}
	*spent += max(len(text), blockSize)
	return os.WriteFile(filepath.Join(r.logs(), run.LogName()), []byte(r.Secrets.MaskPrinted(text)), 0o666)
}

// Notes describes the limits that were reached. Call it after Close.
func (r *Runner) Notes() []string {
	if r.budget.incomplete == 0 {
		return nil
	}
	const text = "The output of %s of drivers was not saved in full, but its assertions were read. " +
		"The limits are %d MiB for one run, %d MiB for all violations and %d MiB for all other runs."
	return []string{fmt.Sprintf(text, plural.Count(r.budget.incomplete, "run"), maxLog>>20, maxViolationLogs>>20, maxOtherLogs>>20)}
}
