package replicas

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A position is how Raft knows an entry.
type position struct{ index, term uint64 }

func (p position) String() string { return fmt.Sprintf("entry %d of term %d", p.index, p.term) }

// An entry is what all logs must agree on.
type entry struct {
	command string
	before  uint64 // the term of the entry before it; 0 if that is not known
	node    string // in whose log it was first seen
}

// A log is a node's, after some of its steps.
type log struct {
	node string
	// base is the index below the log's known entries: there is a snapshot, or nobody knows what.
	base      uint64
	baseTerm  uint64 // 0 if it is not known
	terms     []uint64
	committed uint64
	cut       string
	starts    int

	appended map[uint64]uint64 // the highest index ever appended, by the term of the entry
}

func (l *log) last() uint64 { return l.base + uint64(len(l.terms)) }

// termAt is 0 if it is not known which entry the log has there, or whether it has one.
func (l *log) termAt(index uint64) uint64 {
	switch {
	case index == l.base:
		return l.baseTerm
	case index < l.base || index > l.last():
		return 0
	}
	return l.terms[index-l.base-1]
}

// end makes index the last one.
func (l *log) end(index uint64) {
	if index < l.base || index > l.last() {
		l.base, l.baseTerm, l.terms = index, 0, nil
	}
	l.terms = l.terms[:index-l.base]
	l.committed = min(l.committed, index)
}

// compact puts a snapshot in the place of all up to its last entry.
func (l *log) compact(last position) {
	switch {
	case last.index <= l.base:
	case last.index >= l.last():
		l.base, l.baseTerm, l.terms = last.index, last.term, nil
	default:
		l.terms = l.terms[last.index-l.base:]
		l.base, l.baseTerm = last.index, last.term
	}
	l.committed = max(l.committed, l.base)
}

// step goes on by one step of one log.
func (j *judge) step(l *log, s history.Step) {
	switch s.Type {
	case history.Started:
		l.end(s.Index)
		l.starts++
		l.committed = l.base // it applies again what its snapshot does not have
	case history.Voted:
		j.vote(s.Term, l.node, vote{candidate: s.Text, last: position{s.Index, l.termAt(s.Index)}, life: l.starts})
	case history.Led:
		j.lead(s.Term, l.node)
	case history.Appended:
		j.append(l, position{s.Index, s.Term}, s.Text)
	case history.Truncated:
		if s.Index > l.base && s.Index <= l.last() {
			j.remove(l, s.Index, s.Term, nil)
		}
		l.end(s.Index - 1)
	case history.Committed:
		j.commit(l, s)
	case history.Compacted:
		l.compact(position{s.Index, s.Term})
	case history.Cut:
		l.cut = s.Text
	}
}

func (j *judge) append(l *log, at position, command string) {
	if at.index == 0 {
		return
	}
	if at.index > l.base && at.index <= l.last() {
		old := position{at.index, l.termAt(at.index)}
		if old == at && j.entries[at].command == command {
			l.end(at.index) // written again
			return
		}
		term := at.term
		if old != at && at.index <= l.appended[at.term] {
			term = 0 // A later leader restores an entry that this node had lost, in an unknown term.
		}
		j.remove(l, at.index, term, &entry{command: command})
	}
	if l.appended == nil {
		l.appended = map[uint64]uint64{}
	}
	l.appended[at.term] = max(l.appended[at.term], at.index)
	l.end(at.index - 1)
	j.match(l, at, entry{command: command, before: l.termAt(at.index - 1), node: l.node})
	l.terms = append(l.terms, at.term)
}

// match holds an entry of a log against the one that others have seen there.
func (j *judge) match(l *log, at position, mine entry) {
	known, seen := j.entries[at]
	if !seen {
		j.entries[at] = &mine
		if first, any := j.firsts[at.term]; !any || at.index < first {
			j.firsts[at.term] = at.index
		}
		return
	}
	j.shared = j.shared || known.node != l.node
	switch {
	case known.command != mine.command && known.node != l.node:
		j.tell(anomaly.LogMatching, "%s and %s both have %s, but with different commands: %q and %q.", known.node, l.node, at, known.command, mine.command)
	case known.before == 0:
		known.before = mine.before
	case mine.before != 0 && mine.before != known.before:
		whose := fmt.Sprintf("%s and %s both have", known.node, l.node)
		if known.node == l.node {
			whose = l.node + ", at different times, had"
		}
		j.tell(anomaly.LogMatching, "%s %s, but with different preceding entries: %s and %s.", whose, at,
			j.describe(position{at.index - 1, known.before}), j.describe(position{at.index - 1, mine.before}))
	}
}

// describe is the entry with its command.
func (j *judge) describe(at position) string {
	if e := j.entries[at]; e != nil && e.command != "" {
		return fmt.Sprintf("%s (%q)", at, e.command)
	}
	return at.String()
}
