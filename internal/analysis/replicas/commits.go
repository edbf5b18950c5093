package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A commit is what the first node took for committed at an index.
type commit struct {
	term uint64 // of the entry
	node string
	in   uint64 // the term in which the node learned it
}

// commit holds what a node takes for committed against what others do.
func (j *judge) commit(l *log, s history.Step) {
	known := min(s.Index, l.last())
	// A node's own term can be out of date: a leader that was elected again may still send
	// requests under its old term, with the entries and the commit index of the new one.
	in := max(s.Term, l.termAt(l.last()))
	for index := max(l.committed+1, l.base); index <= known; index++ { // indices may have gaps of billions
		term := l.termAt(index)
		if term == 0 {
			continue
		}
		j.upTo[in] = max(j.upTo[in], index)
		first, seen := j.commits[index]
		if !seen {
			j.commits[index] = commit{term, l.node, in}
			continue
		}
		j.agreed = j.agreed || first.node != l.node
		if first.term == term && in < first.in {
			j.commits[index] = commit{term, l.node, in}
		}
		if first.term != term {
			who := first.node + " and " + l.node
			if first.node == l.node {
				who = l.node + ", at different times,"
			}
			j.tell(anomaly.StateMachineSafety, "%s committed different entries at the same index: %s and %s.", who,
				j.describe(position{index, first.term}), j.describe(position{index, term}))
		}
	}
	l.committed = max(l.committed, known)
}

// completeness looks whether each term was won with a log that has what had been committed
// before. Where logs do not match, there is no one log behind an entry.
func (j *judge) completeness() {
	if j.told[anomaly.LogMatching] > 0 {
		return
	}
	committed := slices.Sorted(maps.Keys(j.upTo))
	last := uint64(0)
	for _, term := range slices.Sorted(maps.Keys(j.firsts)) {
		for len(committed) > 0 && committed[0] < term {
			last = max(last, j.upTo[committed[0]])
			committed = committed[1:]
		}
		lacking, instead := j.lacks(term, last)
		if lacking == 0 {
			continue
		}
		c, leader := j.commits[lacking], "the leader"
		if node, known := j.leaders[term]; known {
			leader = node
		}
		has := "its log ended before that index"
		if instead > 0 {
			has = "its log had " + j.describe(position{lacking, instead})
		}
		j.tell(anomaly.LeaderCompleteness, "%s knew in term %d that %s was committed, but %s won term %d without that entry: %s.",
			c.node, c.in, j.describe(position{lacking, c.term}), leader, term, has)
	}
}

// lacks returns the first committed entry, of those up to last, that the log with which a
// term was won did not have, and the term of what it had there; 0 if it lacked none, or
// that is not known.
func (j *judge) lacks(term, last uint64) (index, instead uint64) {
	first := j.firsts[term]
	if first <= last && j.commits[first].term != 0 {
		index = first
	}
	for at := (position{first - 1, j.entries[position{first, term}].before}); at.index > 0 && at.term > 0; {
		if c, known := j.commits[at.index]; known && at.index <= last {
			if c.term == at.term {
				break
			}
			index, instead = at.index, at.term
		}
		e := j.entries[at]
		if e == nil {
			break
		}
		at = position{at.index - 1, e.before}
	}
	return index, instead
}

// unbacked looks for what was acknowledged to clients. Each write, add or enqueue is of a
// value of its own, which ends its command (see history.CommandText). What is in no log is
// not looked for: the log may name it otherwise.
func (j *judge) unbacked() {
	places := map[string][]position{} // by the last words of commands
	for o := range j.run.History.Each() {
		if words := lastWords(o); words != "" {
			places[words] = nil
		}
	}
	for at, e := range j.entries {
		words := strings.Fields(e.command)
		for n := 1; n <= min(2, len(words)); n++ {
			last := strings.Join(words[len(words)-n:], " ")
			if known, wanted := places[last]; wanted {
				places[last] = append(known, at)
			}
		}
	}
	for o := range j.run.History.Each() {
		if at := places[lastWords(o)]; at != nil && 2*j.backed(at) <= len(j.members) {
			j.counted.Unbacked++
			j.tell(anomaly.LostCommit, "%s was acknowledged to p%d via %s, but is not in a majority of the nodes' logs at the end of the run.", j.describe(at[0]), o.Process, o.Node)
		}
	}
}

// lastWords are those of the command of an acknowledged update; empty if the operation is
// none whose command can be known by them.
func lastWords(o *history.Operation) string {
	if o.Outcome != history.OK || !o.Input.IsInts() || o.Input.Len() != 1 {
		return ""
	}
	switch o.Kind {
	case history.Write, history.Add, history.Enqueue:
		return strings.TrimSpace(fmt.Sprint(o.Key, " ", o.Input.At(0)))
	}
	return ""
}

// backed counts the members that may have an entry at one of these places.
func (j *judge) backed(places []position) int {
	nodes := len(j.members) + j.unsure
	for _, l := range j.logs {
		if !slices.Contains(j.members, l.node) {
			continue
		}
		nodes--
		if l.cut != "" || slices.ContainsFunc(places, func(at position) bool { return j.mayHave(l, at) }) {
			nodes++
		}
	}
	return nodes
}

// mayHave: what a snapshot holds is what was committed there, if that is known.
func (j *judge) mayHave(l *log, at position) bool {
	if at.index > l.base {
		return l.termAt(at.index) == at.term
	}
	committed, known := j.commits[at.index]
	return !known || committed.term == at.term
}
