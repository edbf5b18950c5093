package clientload

import (
	"fmt"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/history"
)

// atomicString is a string that one goroutine sets and others read.
type atomicString struct{ pointer atomic.Pointer[string] }

func (a *atomicString) Store(s string) { a.pointer.Store(&s) }

func (a *atomicString) Load() string {
	if s := a.pointer.Load(); s != nil {
		return *s
	}
	return ""
}

type counts struct {
	answered, failed, unknown atomic.Int64
	example                   atomicString
}

// Counts are the numbers of completed operations.
type Counts struct {
	Answered, Failed, Unknown int64
	Example                   string // the last error
}

// All returns the number of completed operations.
func (c Counts) All() int64 { return c.Answered + c.Failed + c.Unknown }

// Counts returns the counts so far.
func (l *Load) Counts() Counts {
	c := &l.counts
	return Counts{c.answered.Load(), c.failed.Load(), c.unknown.Load(), c.example.Load()}
}

// Progress returns a function that describes the load in one line, with the rate since its previous
// call. hasFaults says whether the trial injects any.
func (l *Load) Progress(target fmt.Stringer, hasFaults bool) func() string {
	before, then, rate := int64(0), l.Recorder.Latest(), 0.0
	return func() string {
		counts, now := l.Counts(), l.Recorder.Latest()
		if now > then {
			rate = float64(counts.All()-before) / (now - then).Seconds()
			before, then = counts.All(), now
		}
		phase, faults := l.Situation.describe()
		if phase == history.Faults && !hasFaults {
			phase = history.Load
		}
		if phase == history.Quiet {
			phase = "warm-up"
		}
		if l.Describe != nil {
			return fmt.Sprintf("%s: %-8s  %s%s", target, phase, l.Describe(), faults)
		}
		return fmt.Sprintf("%s: %5.1f s  %-8s  %.0f operations/s, %d failed, %d unknown%s",
			target, now.Seconds(), phase, rate, counts.Failed, counts.Unknown, faults)
	}
}
