package transactions

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// A set is of levels, a bit each in the order of history.Isolation.
type set uint16

func (s set) has(level string) bool { return s>>slices.Index(history.Isolation, level)&1 != 0 }

// implied are the levels that each one implies, itself among them.
var implied = func() []set {
	all := make([]set, len(history.Isolation))
	for i, level := range history.Isolation {
		for j, other := range history.Isolation {
			if policy.Implies(level, other) {
				all[i] |= 1 << j
			}
		}
	}
	return all
}()

// implying returns the levels that imply one, itself among them.
func implying(level string) (all set) {
	for i, s := range implied {
		if s.has(level) {
			all |= 1 << i
		}
	}
	return all
}

// refutedBy are the levels that a history did not have if it shows an anomaly.
func refutedBy(name anomaly.Name) (all set) {
	for _, level := range policy.WeakestRefuted(name) {
		all |= implying(level)
	}
	return all
}

// The levels of each scope.
var (
	serializable = []string{history.Serializable, history.StrongSessionSerializable, history.StrictSerializable}
	ofSnapshots  = []string{history.SnapshotIsolation, history.StrongSessionSnapshot, history.StrongSnapshot}
)

// levels are what is known of each level. What is neither refuted nor open holds.
type levels struct{ refuted, open set }

func (l *levels) refute(name anomaly.Name) { l.refuted |= refutedBy(name) }

// confirm leaves what was refuted open, but for what was confirmed.
func (l *levels) confirm(confirmed []model.Candidate) {
	l.open |= l.refuted
	l.refuted = 0
	for _, c := range confirmed {
		l.refute(c.Anomaly)
	}
}

// unknown: a level is neither proven nor refuted.
func (l *levels) unknown(level string) bool { return l.undecided().has(level) }

func (l *levels) undecided() set { return l.open &^ l.refuted }

// leave says that nothing is known of a level and all that are stronger, but where they are refuted.
func (l *levels) leave(weakest string) { l.open |= implying(weakest) }

// prove says that a level holds, and what it implies.
func (l *levels) prove(strongest string) {
	l.open &^= implied[slices.Index(history.Isolation, strongest)]
}

func (l *levels) holds(level string) bool { return !(l.refuted | l.open).has(level) }

// add takes in what is known of another part of the history.
func (l *levels) add(part levels) {
	l.refuted |= part.refuted
	l.open |= part.open
}

// report sorts the levels by what is known of them.
func (l *levels) report(into *counts.Transactions) {
	for _, level := range history.Isolation {
		switch {
		case l.refuted.has(level):
			into.Refuted = append(into.Refuted, level)
		case l.open.has(level):
			into.Open = append(into.Open, level)
		default:
			into.Held = append(into.Held, level)
		}
	}
	into.Strongest = slices.DeleteFunc(slices.Concat(into.Held, into.Open), func(level string) bool {
		left := implying(level) &^ l.refuted
		return left&(left-1) != 0 // others beside the level itself
	})
}
