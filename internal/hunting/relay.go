package hunting

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/worker/testlog"
)

// The numbers of distinct messages, and of other lines, that one call of Check copies from trials in which the test
// has not failed.
const (
	maxRelayedMessages = 1000
	maxRelayedLines    = 20
)

// A relay repeats in the user's test what that did in the workers. A nil relay does nothing.
type relay struct {
	t               testing.TB
	seen            map[string]bool
	messages, lines int
	skipped         bool
}

func newRelay(t testing.TB) *relay { return &relay{t: t, seen: map[string]bool{}} }

// add prints a trial's new messages. The trial itself becomes a finding or an error if the test has failed in it.
func (r *relay) add(log testlog.Log) {
	if r == nil {
		return
	}
	r.skipped = r.skipped || log.Status == testlog.Skipped
	race := log.Race()
	if race != "" {
		r.print([]string{race}, new(int), 1)
	} else if testing.Verbose() {
		r.print(log.Output, &r.lines, maxRelayedLines)
	}
	if log.Status == testlog.Passed {
		r.print(log.Messages, &r.messages, maxRelayedMessages)
	} else {
		r.print(log.Messages, new(int), len(log.Messages))
	}
}

// print prints the texts that are new, and counts them, up to a limit.
func (r *relay) print(texts []string, count *int, limit int) {
	for _, text := range texts {
		if r.seen[text] || *count > limit {
			continue
		}
		if *count == limit {
			text = "[… a saved run has the rest in " + testlog.File + "]"
		}
		*count++
		r.seen[text] = true
		for line := range strings.SplitSeq(strings.ReplaceAll(text, "\t", "    "), "\n") {
			_, _ = fmt.Fprintln(r.t.Output(), oneline.Lines(line))
		}
	}
}

// endIfSkipped ends the test if it has called t.Skip in a worker, or in a goroutine of this process. Only the test's
// goroutine may call it.
func (r *relay) endIfSkipped() {
	if r != nil && (r.skipped || r.t.Skipped()) {
		r.t.SkipNow()
	}
}
