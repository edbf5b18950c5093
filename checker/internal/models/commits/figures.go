package commits

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// slots bounds the parts into which figures over time divide a run.
const slots = 20

// figures sum up the transactions of a run.
type figures struct {
	counts.AtomicCommit
	width time.Duration   // of a slot
	held  []time.Duration // for how long each participant had its accounts for each transaction
}

func newFigures(run *history.Run) *figures {
	var end time.Duration
	for i := range run.History.Operations {
		if o := &run.History.Operations[i]; o.Kind == history.Commit {
			end = max(end, o.Invoke)
		}
	}
	return &figures{width: end/slots + 1}
}

func (f *figures) add(t *transaction) {
	undecided := false
	for _, a := range t.last {
		f.held = append(f.held, time.Duration(a.Output.At(2))*time.Microsecond)
		undecided = undecided || a.decision == history.NotDecided
	}
	if undecided {
		f.Undecided++
	}
	if t.asked == nil {
		return
	}
	inDoubt := slices.ContainsFunc(t.answers, func(a answer) bool {
		return a.own && a.decision == history.NotDecided && a.Invoke >= t.asked.Invoke+LeastTimeout
	})
	i := int(t.asked.Invoke / f.width)
	for len(f.OverTime) <= i {
		f.OverTime = append(f.OverTime, counts.Commits{From: time.Duration(len(f.OverTime)) * f.width})
	}
	f.OverTime[i].Add(t.asked, inDoubt)
	f.Commits.Add(t.asked, inDoubt)
}

func (f *figures) sum() *counts.AtomicCommit {
	if slices.Sort(f.held); len(f.held) > 0 {
		f.HeldMedian, f.HeldMax = f.held[len(f.held)/2], f.held[len(f.held)-1]
	}
	return &f.AtomicCommit
}
