package driving

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

const (
	// maxLog limits the bytes that are saved of one run's output, and maxLogs those of all runs that succeed.
	maxLog, maxLogs = 1 << 20, 64 << 20
	// A failure is recorded with at most so many lines of its output, each of a limited length.
	shownLines, shownBytes = 10, 200
)

// An output keeps the start and the end of what one run writes. Write may be called concurrently.
type output struct {
	mu         sync.Mutex
	start, end []byte
	omitted    int
}

func (o *output) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	fits := min(len(text), maxLog/2-len(o.start))
	o.start, o.end = append(o.start, text[:fits]...), append(o.end, text[fits:]...)
	if excess := len(o.end) - maxLog/2; excess > 0 {
		o.omitted, o.end = o.omitted+excess, o.end[excess:]
	}
	return len(text), nil
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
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
	mu    sync.Mutex
	spent int
}

// save writes a log, unless it is empty or the budget is spent. One that matters is saved in any case.
func (b *logBudget) save(path, text string, matters bool) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if text == "" || b.spent+len(text) > maxLogs && !matters {
		return nil
	}
	b.spent += len(text)
	return os.WriteFile(path, []byte(text), 0o666)
}
