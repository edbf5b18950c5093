// Package replicas holds the nodes' own copies of a replicated log against the five
// properties that Raft guarantees at all times (Ongaro & Ousterhout, "In Search of an
// Understandable Consensus Algorithm", 2014, figure 3; Ongaro's dissertation, 2014,
// chapter 3):
//
//   - Election Safety: at most one leader can be elected in a given term.
//   - Leader Append-Only: a leader never overwrites or deletes entries in its log.
//   - Log Matching: if two logs contain an entry with the same index and term, then the logs
//     are identical in all entries up through the given index.
//   - Leader Completeness: if a log entry is committed in a given term, then that entry will
//     be present in the logs of the leaders for all higher-numbered terms.
//   - State Machine Safety: if a server has applied a log entry at a given index to its state
//     machine, no other server will ever apply a different log entry for the same index.
//
// They must hold at all times, not only in the end, so a log comes as the steps that made
// it (history.Step), and each step is looked at once.
//
// # Log Matching by induction
//
// An entry is known by its index and term, and remembered with its command and with the
// term of the entry before it. If all logs agree on both, for each entry that they ever
// had, then by induction the logs are identical below it. So there is a chain down from
// each entry, whoever has it, and only one.
//
// # Leader Completeness by that chain
//
// A leader appends its first entry to the log with which it was elected. So the chain down
// from a term's first entry is the log with which that term was won, and it must have the
// last entry that was committed in an earlier term; all before that, it then has as well.
//
// # What is not known
//
// No step accuses a node by what is missing. After a gap, and beneath a snapshot, a log's
// entries are unknown, and so is whatever depends on them. A property of which the logs can
// tell nothing is "not shown".
package replicas

import (
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Verdict says whether a property was kept.
type Verdict string

const (
	Holds    Verdict = "holds"
	Broken   Verdict = "BROKEN"
	NotShown Verdict = "not shown" // the logs tell nothing of it
)

// A Property is one of the five, and what the logs say of it.
type Property struct {
	Name    anomaly.Name `json:"name"`
	Verdict Verdict      `json:"verdict"`
	Reason  string       `json:"reason,omitempty"` // why it is not shown
}

// A Report is what the logs of a run show together.
type Report struct {
	Properties []Property `json:"properties"` // in the order of the paper
	Entries    int        `json:"entries"`    // different ones, by index and term
	Leaders    int        `json:"leaders"`    // terms of which it is known who led
	// Truncated counts the tails that nodes gave up for a leader's entries, and Deepest the
	// entries of the longest of them.
	Truncated int `json:"truncated"`
	Deepest   int `json:"deepest"`
	// Unbacked counts the writes, adds and enqueues that were acknowledged to clients, and
	// that no majority of the nodes has in the end.
	Unbacked int `json:"unbacked"`
	// Cut says which logs are not whole, and why; empty if all are.
	Cut string `json:"cut,omitempty"`
}

// mostTold bounds the violations of one property.
const mostTold = 5

// Judge holds the logs of the run, its Steps, against each other, and against what clients were
// told. The run is not changed.
func Judge(run *history.Run) (Report, []anomaly.Violation) {
	j := newJudge(run)
	for _, node := range run.Nodes() { // also of who has left, which may be the last to have something
		log, empty := &log{node: node}, true
		for step := range run.StepsOf(node) {
			j.step(log, step)
			empty = false
		}
		if !empty {
			j.logs = append(j.logs, log)
		}
	}
	j.elections()
	j.removed()
	j.completeness()
	j.checkTruncations()
	j.unbacked()
	return j.report(), j.violations
}

// A judge has seen some steps of some logs.
type judge struct {
	run      *history.Run
	at       time.Duration // when the logs were read
	members  []string      // then, as far as is known
	unsure   int           // how many there may have been more, or fewer: one, or none
	majority int           // of all nodes that there ever were, which no smaller cluster needs
	logs     []*log
	entries  map[position]*entry
	shared   bool              // an entry was in two logs
	firsts   map[uint64]uint64 // by term, the least index of its entries

	leaders  map[uint64]string          // by term
	votes    map[uint64]map[string]vote // by term and voter
	removals map[removal]change         // the first of each node and term
	undated  bool                       // a node removed something, and nobody knows in which term

	truncations []truncation

	commits map[uint64]commit // by index
	agreed  bool              // two nodes committed one index
	upTo    map[uint64]uint64 // by term, the last index that was committed in it

	counted    Report
	told       map[anomaly.Name]int
	violations []anomaly.Violation
}

func newJudge(run *history.Run) *judge {
	j := &judge{
		run: run, members: run.Members(history.Never), majority: len(run.Nodes())/2 + 1,
		entries: map[position]*entry{}, firsts: map[uint64]uint64{},
		leaders: map[uint64]string{}, votes: map[uint64]map[string]vote{}, removals: map[removal]change{},
		commits: map[uint64]commit{}, upTo: map[uint64]uint64{}, told: map[anomaly.Name]int{},
	}
	if at := run.PhaseBegins(history.Done); at != history.Never {
		j.at = at
	}
	for _, e := range run.Events {
		if e.Type == history.Trouble && e.Of().On == history.OnMembers && e.Fault == 0 { // the trial's last question has no answer
			j.unsure = 1
		}
	}
	return j
}

func (j *judge) tell(name anomaly.Name, format string, arguments ...any) {
	if j.told[name]++; j.told[name] <= mostTold {
		j.violations = append(j.violations, anomaly.Violation{Anomaly: name, Time: j.at, Sentence: fmt.Sprintf(format, arguments...)})
	}
}

// report sums up.
func (j *judge) report() Report {
	r := j.counted
	r.Entries, r.Leaders = len(j.entries), len(j.leaders)
	cut := xslices.FilterMap(j.logs, func(l *log) (string, bool) { return l.node + ": " + l.cut, l.cut != "" })
	r.Cut = strings.Join(cut, "; ")
	for _, p := range []struct {
		name  anomaly.Name
		shown bool
		lacks string
	}{
		{anomaly.ElectionSafety, len(j.leaders) > 0, "the logs do not identify the leaders"},
		{anomaly.LeaderAppendOnly, len(j.leaders) > 0 && !j.undated, "the logs do not identify the leaders, or the terms in which entries were removed"},
		{anomaly.LogMatching, j.shared, "no entry appears in more than one log"},
		{anomaly.LeaderCompleteness, len(j.upTo) > 0 && j.told[anomaly.LogMatching] == 0, "the logs do not match, or do not record commits"},
		{anomaly.StateMachineSafety, j.agreed, "no index is recorded as committed by two nodes"},
	} {
		property := Property{Name: p.name, Verdict: Holds}
		switch {
		case j.told[p.name] > 0:
			property.Verdict = Broken
		case !p.shown:
			property.Verdict, property.Reason = NotShown, p.lacks
		}
		r.Properties = append(r.Properties, property)
	}
	return r
}

// String is the report in a line.
func (r Report) String() string {
	parts := []string{fmt.Sprintf("entries: %d, known leaders: %d", r.Entries, r.Leaders)}
	if r.Truncated > 0 {
		parts = append(parts, fmt.Sprintf("conflicting tails truncated: %d, entries in the longest: %d", r.Truncated, r.Deepest))
	}
	if r.Unbacked > 0 {
		parts = append(parts, fmt.Sprintf("acknowledged updates not stored on a majority: %d", r.Unbacked))
	}
	for _, verdict := range []Verdict{Broken, NotShown} {
		names := xslices.FilterMap(r.Properties, func(p Property) (string, bool) { return string(p.Name), p.Verdict == verdict })
		if len(names) > 0 {
			parts = append(parts, string(verdict)+": "+strings.Join(names, ", "))
		}
	}
	return strings.Join(parts, "; ")
}
