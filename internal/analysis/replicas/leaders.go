package replicas

import (
	"cmp"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// A vote is one node's in one term.
type vote struct {
	candidate string
	last      position // of the voter's log; its term is 0 if that is not known
	life      int      // how often the voter had started
}

func (j *judge) vote(term uint64, voter string, v vote) {
	if j.votes[term] == nil {
		j.votes[term] = map[string]vote{}
	}
	before, voted := j.votes[term][voter]
	if voted && before.candidate != v.candidate && (before.life == v.life || !j.lostDisk(voter)) {
		j.tell(anomaly.ElectionSafety, "%s voted in term %d for %s, and then for %s.", voter, term, before.candidate, v.candidate)
	}
	// A node whose term went back may campaign in it again. The others may have answered the later request.
	campaignsAgain := voted && v.candidate == voter && before.candidate == voter && !shorter(v.last, before.last)
	if !voted || campaignsAgain {
		j.votes[term][voter] = v
	}
}

// lostDisk reports whether a fault replaced the node's disk by an earlier copy or an empty one. No node can
// remember its vote across that. Two leaders in one term are still a violation.
func (j *judge) lostDisk(node string) bool {
	return slices.ContainsFunc(j.run.Events, func(e history.Event) bool {
		return e.Type == history.Inject && marks.RowOf(e.Of()).Rewinds && slices.Contains(e.Nodes, node)
	})
}

func (j *judge) lead(term uint64, node string) {
	if other, led := j.leaders[term]; led && other != node {
		j.tell(anomaly.ElectionSafety, "%s and %s both led term %d.", other, node, term)
		return
	}
	j.leaders[term] = node
}

// elections finds out who led the terms of which no log says it, and looks at the votes.
func (j *judge) elections() {
	for _, term := range slices.Sorted(maps.Keys(j.votes)) {
		votes := j.votes[term]
		count := map[string]int{}
		for _, voter := range slices.Sorted(maps.Keys(votes)) {
			v := votes[voter]
			count[v.candidate]++
			candidate, asked := votes[v.candidate]
			if asked && candidate.candidate == v.candidate && shorter(candidate.last, v.last) {
				j.tell(anomaly.LeaderCompleteness, "%s, whose log ended with %s, voted in term %d for %s, whose log ended with %s: a node must not vote for a candidate whose log is less up to date than its own.",
					voter, j.describe(v.last), term, v.candidate, j.describe(candidate.last))
			}
		}
		if _, known := j.leaders[term]; known || j.firsts[term] == 0 {
			continue // a term without an entry may have had no leader
		}
		for node, votes := range count {
			if votes >= j.majority {
				j.leaders[term] = node
			}
		}
	}
}

// shorter: a is less up-to-date than b, in Raft's words: it ends with an earlier term, or
// with the same and at a lower index. What is not known is not shorter.
func shorter(a, b position) bool {
	return a.term > 0 && b.term > 0 && cmp.Or(cmp.Compare(a.term, b.term), cmp.Compare(a.index, b.index)) < 0
}

// A removal is of a tail, by one node in one term.
type removal struct {
	node string
	term uint64
}

// A change is what became of the tail's first entry.
type change struct {
	old     position
	command string // what it was
	by      *entry // what is there instead; nil if it was only removed
}

func (j *judge) remove(l *log, index, term uint64, by *entry) {
	j.undated = j.undated || term == 0
	key, old := removal{l.node, term}, position{index, l.termAt(index)}
	j.truncations = append(j.truncations, truncation{node: l.node, first: old, count: l.last() - index + 1, term: term, applied: index <= l.committed})
	if by == nil || old.term != term { // else it was no conflict of two leaders
		j.counted.Truncated++
		j.counted.Deepest = max(j.counted.Deepest, int(l.last()-index+1))
	}
	if _, before := j.removals[key]; !before {
		j.removals[key] = change{old, j.entries[old].command, by}
	}
}

// removed looks whether leaders have removed something. Only a term's own leader makes its
// entries, each at the end of its log, so one that takes the place of another on the
// leader's disk is no less telling than an entry that it removes in that term.
func (j *judge) removed() {
	for _, r := range slices.SortedFunc(maps.Keys(j.removals), func(a, b removal) int {
		return cmp.Or(cmp.Compare(a.term, b.term), cmp.Compare(a.node, b.node))
	}) {
		if j.leaders[r.term] != r.node {
			continue
		}
		change := j.removals[r]
		if change.by == nil {
			j.tell(anomaly.LeaderAppendOnly, "%s led term %d and removed %s (%q) from its log.", r.node, r.term, change.old, change.command)
			continue
		}
		j.tell(anomaly.LeaderAppendOnly, "%s led term %d and replaced %s in its log: %q became %q.", r.node, r.term, change.old, change.command, change.by.command)
	}
}
