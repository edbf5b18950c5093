package loss

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// An Ending says what the final reads of one key lack, by the same rule as Compare. Models use it to distinguish lost
// updates from stale reads. It does its work at the first question, so it costs nothing if no read missed anything.
type Ending struct {
	run        *history.Run
	rules      account.Rules
	operations []*history.Operation
	final      time.Duration // as model.FinalBegins returns it

	compared bool
	objects  []objectEnding // those that have final reads
	lost     map[*history.Operation]bool
}

type objectEnding struct {
	reads    []*account.Read
	deadline time.Duration
	lost     account.Gap
}

// EndingOf takes the operations of one key in the order of their invocation.
func EndingOf(run *history.Run, rules account.Rules, operations []*history.Operation) *Ending {
	return &Ending{run: run, rules: rules, operations: operations, final: model.FinalBegins(run)}
}

func (e *Ending) compare() {
	if e.compared {
		return
	}
	e.compared = true
	round, ok := FinalRound(e.run)
	if !ok {
		return
	}
	a := account.NewFrom(e.rules, round.From)
	for _, o := range e.operations {
		a.Add(client(e.run, o), o)
	}
	e.lost = map[*history.Operation]bool{}
	for _, object := range a.Objects {
		reads, began := round.lastReads(e.run, object)
		if len(reads) == 0 {
			continue
		}
		gap := account.Compare(reads, began).Lost
		e.objects = append(e.objects, objectEnding{reads, began, gap})
		for _, u := range gap.Updates {
			e.lost[u.Op] = gap.Count == len(gap.Updates)
		}
	}
}

// Reads returns the final reads that count: each client's last one through each replica.
func (e *Ending) Reads() (reads []*history.Operation) {
	e.compare()
	for _, object := range e.objects {
		for _, read := range object.reads {
			reads = append(reads, read.Op)
		}
	}
	return reads
}

// AnyLost reports whether some update is lost, even if it is not known which.
func (e *Ending) AnyLost() bool {
	e.compare()
	return slices.ContainsFunc(e.objects, func(object objectEnding) bool { return object.lost.Count > 0 })
}

// Lost reports whether every final read certainly lacks the update.
func (e *Ending) Lost(update *history.Operation) bool {
	e.compare()
	return e.lost[update]
}

// PossiblyLost returns the updates of a register that every final read may lack.
func (e *Ending) PossiblyLost() map[*history.Operation]bool {
	e.compare()
	lost := map[*history.Operation]bool{}
	for _, object := range e.objects {
		for _, u := range account.PossiblyLost(object.reads, object.deadline) {
			lost[u.Op] = true
		}
	}
	return lost
}

// Gone reports whether an update of an element is Lost or has vanished: a read missed it, and no read showed it again.
// That proof needs neither an acknowledgement nor a final phase, but does not apply to a run that was cut off.
// Missed is the last read that lacks the update, and shown is when the last read that contains it completed.
func (e *Ending) Gone(update, missed *history.Operation, shown time.Duration) bool {
	return shown < min(missed.Invoke, e.final) || e.Lost(update)
}
