package weaker

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sessions"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Observers counts the acknowledged operations that show something about a key that has an acknowledged update. Only
// those can contradict an order of the operations.
func Observers(run *history.Run) (count int) {
	updated, observers := map[string]bool{}, map[string]int{}
	for o := range run.History.Each() {
		if !o.Answered() {
			continue
		}
		meaning := run.Manifest.Kinds.OfOperation(o)
		if o.Outcome == history.OK && (meaning.Updates || !meaning.Reads) {
			updated[o.Key] = true
		}
		hasResult := !o.Output.IsNone() && o.Kind != history.Transact // such as an offset, but not a copy of the input
		if meaning.Observes() || meaning.Compares || !meaning.Updates || hasResult {
			observers[o.Key]++
		}
	}
	for key := range updated {
		count += observers[key]
	}
	return count
}

// withObservers adds the evidence to the finding of a guarantee that any observation can break.
func (j *judge) withObservers(f Finding) Finding {
	f.count(j.observers(), "no operation read a key that was updated")
	return f
}

// withSessions is like withObservers for a guarantee that ignores real time. A read that is the only operation of its process
// can be put anywhere in an order, so it cannot break that.
func (j *judge) withSessions(f Finding) Finding {
	operations := map[int]int{}
	for o := range j.Run.History.Each() {
		if o.Outcome != history.Fail || o.Answered() {
			operations[o.Process]++
		}
	}
	for o := range j.Run.History.Each() {
		meaning := j.Run.Manifest.Kinds.OfOperation(o)
		if o.Answered() && (meaning.Compares || meaning.Observes() && operations[o.Process] > 1) {
			return j.withObservers(f)
		}
	}
	f.count(0, "no process had a read and another operation")
	return f
}

// countStale adds the evidence to the finding of a staleness bound, or of linearizable writes.
func (j *judge) countStale(f *Finding, g guarantee.Guarantee) {
	switch {
	case g.Name == history.LinearizableWrites:
		versioned := j.Model.Versioned
		f.count(xslices.Count(j.Run.History.Operations, func(o history.Operation) bool {
			return j.changes(&o) && (j.Run.Manifest.Kinds.Of(o.Kind).Compares || versioned)
		}), "no compare-and-set succeeded, and other writes are linearizable in any history")
	case g.Time > 0:
		f.countInTime(j.readsBehind(g), fmt.Sprintf("no read began more than %v after an update of its key; run longer", g.Time))
	default:
		f.countInTime(j.readsBehind(g), fmt.Sprintf("no read began after more than %s of its key; run longer", plural.Count(g.Versions, "update")))
	}
}

// changes reports whether an operation is an acknowledged update. With versions, that includes one that keeps the value.
func (j *judge) changes(o *history.Operation) bool {
	meaning := j.Run.Manifest.Kinds.OfOperation(o)
	return meaning.Changed(o) || j.Model.Versioned && meaning.Updates && o.Outcome == history.OK
}

// readsBehind counts the reads that would break a staleness bound if they returned the first state of their keys.
func (j *judge) readsBehind(g guarantee.Guarantee) (count int) {
	kinds, acknowledged := j.Run.Manifest.Kinds, map[string][]time.Duration{}
	for o := range j.Run.History.Each() {
		if j.changes(o) {
			acknowledged[o.Key] = append(acknowledged[o.Key], o.Complete)
		}
	}
	for _, times := range acknowledged {
		slices.Sort(times)
	}
	for o := range j.Run.History.Each() {
		meaning, times := kinds.OfOperation(o), acknowledged[o.Key]
		reads := meaning.Saw(o) || meaning.Compares && o.Outcome == history.Fail && o.Answered()
		if reads && len(times) > g.Versions && times[g.Versions] < o.Invoke-g.Time {
			count++
		}
	}
	return count
}

// sessionEvidence counts the operations that follow another one of their process on the same key, if the session
// guarantee relates those two.
func (j *judge) sessionEvidence(g guarantee.Guarantee) (count int) {
	type step struct {
		process int
		writes  bool
	}
	session := sessionGuarantees[g.Name]
	firstWrites := session&(sessions.ReadYourWrites|sessions.MonotonicWrites) != 0
	for _, k := range j.keys {
		done := map[step]bool{}
		for i, s := range k.steps {
			process := j.Run.History.Operations[k.of[i]].Process
			if s.Writes() == (session&ofWrites != 0) && done[step{process, firstWrites}] {
				count++
			}
			done[step{process, s.Writes()}] = true
		}
	}
	return count
}
