package cause

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/incident"
	"github.com/rashomon-io/rashomon/internal/record/rowof"
)

const (
	// recently is how long a fault still coincides with a violation after its end. Leaders take seconds to come back.
	recently = 5 * time.Second
	// lingering is how long a node counts as affected after a partition or a pause.
	lingering = time.Second
)

// A Fault is one that began before a violation was complete.
type Fault struct {
	incident.Incident
	// Lost is the [history.Activity.Lost] of a power loss.
	Lost []string
	// Linked reports whether it destroyed data between the last operations of the witness, or hit their nodes meanwhile.
	Linked bool

	crashed  string        // the node, if the violation is its crash
	destroys bool          // data on a disk, and is linked for that reason
	distance time.Duration // from its end to those operations
	gap      time.Duration // from the nearest of them to its start or end
}

// Faults returns the faults that can have caused a violation, the most suspect first.
func Faults(run *history.Run, v anomaly.Violation) (faults []Fault) {
	decisive, end := decisiveOperations(run, v)
	for _, f := range incident.Until(run.Events, history.Never) {
		if f.Type == history.Inject && f.Begin <= end {
			faults = append(faults, newFault(f))
		}
	}
	for i := range faults {
		faults[i].relate(decisive)
		if len(v.Witness) == 0 {
			faults[i].crashed = decisive[0].Node
		}
	}
	if update, found := failedUpdate(run, v); found {
		linkDuring(faults, update)
	}
	if len(decisive) > 1 && slices.Contains(ofForgetting, v.Anomaly) {
		linkFailover(faults, decisive[0])
	}
	tier := func(f Fault) int {
		switch {
		case f.destroys:
			return 0
		case f.Linked:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(faults, func(a, b Fault) int {
		return cmp.Or(cmp.Compare(tier(a), tier(b)), cmp.Compare(a.distance, b.distance), cmp.Compare(a.gap, b.gap))
	})
	return faults
}

// ofForgetting are the anomalies of a system that has forgotten an update.
var ofForgetting = []anomaly.Name{anomaly.LostCommit, anomaly.OffsetReused, anomaly.OffsetWentBack, anomaly.DoubleSwap, anomaly.DuplicateID}

// linkFailover links the fault that took the leader away at the time of a forgotten update, if there is one. Partitions
// and pauses that only hit the client which noticed the loss are then no longer linked.
func linkFailover(faults []Fault, update history.Operation) {
	failover := slices.IndexFunc(faults, func(f Fault) bool {
		return f.TakesLeader() != "" && f.Begin <= update.Complete+lingering && update.Invoke <= f.End
	})
	if failover < 0 {
		return
	}
	for i, f := range faults {
		faults[i].Linked = i == failover || f.Linked && (f.Of().Ends || f.Begin <= update.Complete)
	}
}

// failedUpdate returns the failed update whose value a phantom read has returned. No witness has a failed operation.
func failedUpdate(run *history.Run, v anomaly.Violation) (update history.Operation, found bool) {
	if v.Anomaly != anomaly.PhantomRead || len(v.Witness) != 1 {
		return update, false
	}
	read := v.Witness[0]
	values := v.Elements
	if len(values) == 0 {
		values = read.Output.Ints()
	}
	for o := range run.History.Each() {
		failedBefore := o.Outcome == history.Fail && o.Key == read.Key && o.Invoke <= read.Complete
		if failedBefore && o.Input.Len() > 0 && slices.Contains(values, o.Input.At(o.Input.Len()-1)) {
			return *o, true
		}
	}
	return update, false
}

// linkDuring links the faults that hit an update's node while it ran, if there are any, in place of all others. A wrong
// clock does not hold a request up, so its overlap shows nothing.
func linkDuring(faults []Fault, update history.Operation) {
	during := func(f Fault) bool {
		return f.Of().On != history.OnClocks && f.Begin <= update.Complete && update.Invoke <= f.End && f.hits(update.Node)
	}
	if !slices.ContainsFunc(faults, during) {
		return
	}
	for i, f := range faults {
		faults[i].Linked, faults[i].destroys = during(f), false
	}
}

func newFault(injected incident.Incident) Fault {
	f := Fault{Incident: injected}
	if f.Heal == nil {
		return f
	}
	f.End = f.Heal.Time // Even an instant fault is a suspect until then.
	if f.Heal.Activity != nil {
		f.Lost = f.Heal.Activity.Lost
	}
	return f
}

// decisiveOperations returns the last two operations of the witness, which usually are an update and the read that has missed
// it, and the end of the violation. For a violation without a witness, it makes up an operation on the node that crashed then.
func decisiveOperations(run *history.Run, v anomaly.Violation) (operations []history.Operation, end time.Duration) {
	end = v.At()
	if end == 0 && len(run.Events) > 0 {
		end = run.Events[len(run.Events)-1].Time
	}
	operations = v.Witness[max(len(v.Witness)-2, 0):]
	if len(operations) > 0 {
		return xslices.Map(operations, func(o history.Operation) history.Operation {
			if o.Outcome == history.Info {
				o.Complete = o.Invoke
			}
			return o
		}), end
	}
	moment := history.Operation{Invoke: end, Complete: end}
	crash := xslices.Find(run.Events, func(e history.Event) bool { return e.Type == history.Crash && e.Time == end })
	moment.Node = cmp.Or(v.Node, cmp.Or(crash.Nodes...)) // The results of earlier releases name no node.
	return []history.Operation{moment}, end
}

// relate sets the fields that depend on the decisive operations.
func (f *Fault) relate(decisive []history.Operation) {
	family, from := f.Of(), decisive[0].Invoke
	f.distance, f.gap = from-min(f.End, from), history.Never
	damages := len(f.Lost) > 0 || rowof.Family(family).LosesSyncedData()
	f.destroys = damages && len(decisive) > 1 && f.Begin >= from
	if f.destroys {
		f.Linked, f.gap = true, f.Begin-from // the first one has the best chance to find the update unsynced
		return
	}
	for _, o := range decisive {
		f.gap = min(f.gap, (o.Invoke - f.Begin).Abs(), (f.End - o.Invoke).Abs())
		during := f.Begin <= o.Complete && o.Invoke-lingering <= f.End || family.Ends && f.Begin >= from
		disrupts := during && (family.Away || family.Cuts || family.Exits)
		holdsMessage := f.Write != nil && o.Invoke <= f.Begin && f.Begin <= o.Complete // such as a lost reply
		f.Linked = f.Linked || (disrupts || holdsMessage) && f.hits(o.Node)
	}
}

// hits reports whether a node is a victim, or is on the smaller side of a partition.
func (f *Fault) hits(node string) bool {
	if len(f.Nodes) > 0 {
		return slices.Contains(f.Nodes, node)
	}
	return slices.ContainsFunc(f.Directed(), func(l history.Link) bool { return l.From == node || l.To == node })
}
