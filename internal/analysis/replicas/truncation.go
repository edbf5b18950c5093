package replicas

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
)

// A truncation is one node's removal of the tail of its log.
type truncation struct {
	node  string
	first position // the first entry removed
	count uint64
	// term is at most that of the leader that caused the truncation; 0 if it is unknown.
	term uint64
	// applied means that the node itself had recorded the first entry as committed.
	applied bool
}

// checkTruncations reports truncated entries that were committed.
//
// An entry may be removed from one node and still be committed later (figure 8 of the Raft
// paper), so the order matters, and the logs share no clock. Terms give the order: if an entry
// was committed by term T, the leaders of T and of all later terms have it, so none of them
// can conflict with it or with anything before it. Entries that a power loss takes, or that a
// snapshot replaces, are not truncations. A truncation without a term is not checked, because it
// may have been inferred from such a loss.
func (j *judge) checkTruncations() {
	for _, t := range j.truncations {
		c, committed := j.commits[t.first.index]
		switch {
		case t.term == 0:
		case t.applied:
			j.tell(anomaly.CommitTruncated, "In term %d, %s truncated its log from %s, which it had itself recorded as committed (entries removed: %d).",
				t.term, t.node, j.describe(t.first), t.count)
		case committed && c.term == t.first.term && c.in <= t.term:
			j.tell(anomaly.CommitTruncated, "In term %d, %s truncated its log from %s, which %s knew to be committed in term %d (entries removed: %d).",
				t.term, t.node, j.describe(t.first), c.node, c.in, t.count)
		}
	}
}
