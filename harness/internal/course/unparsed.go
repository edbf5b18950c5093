package course

import (
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
)

// maxUnparsed is the number of unparsable answers to one kind of operation that ends a trial
// early, if none of them is a violation.
const maxUnparsed = 20

// A misconfigured is the error of a trial whose client cannot parse the system's answers.
type misconfigured string

func (m misconfigured) Error() string { return string(m) }

// UnparsedAnswers detects a misconfigured client while a trial runs. It keeps the answers in
// full, whereas the history keeps only their start. Its methods may be called concurrently.
type UnparsedAnswers struct {
	mu       sync.Mutex
	evidence corrupt.Evidence
	counts   map[history.Kind]int
	first    []history.Operation // at most maxUnparsed of each kind
}

// Add records a completed operation and returns an error if the trial should end.
func (u *UnparsedAnswers) Add(o *history.Operation) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.evidence.Add(o)
	if !corrupt.Marked(o) || u.counts[o.Kind] == maxUnparsed {
		return nil
	}
	if u.counts == nil {
		u.counts = map[history.Kind]int{}
	}
	u.first = append(u.first, *o)
	u.counts[o.Kind]++
	if u.counts[o.Kind] < maxUnparsed {
		return nil
	}
	return u.blame(o)
}

// Err returns an error if there were unparsable answers and none of them is a violation.
func (u *UnparsedAnswers) Err() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.first) == 0 {
		return nil
	}
	return u.blame(&u.first[0])
}

// blame returns an error that shows example, unless some answer is a violation.
func (u *UnparsedAnswers) blame(example *history.Operation) error {
	if slices.ContainsFunc(u.first, func(o history.Operation) bool { return u.evidence.Violation(&o) }) {
		return nil
	}
	return misconfigured(u.evidence.Misconfigured(example))
}
