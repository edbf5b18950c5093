package service

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// partOperations is about how many operations of a packed history are unpacked at a time.
const partOperations = 1 << 16

// A Reading is the lag that one read showed: how long before it the oldest update that it lacked had been acknowledged.
// That is a lower bound. An update that the system has discarded is lost, and counts for no replica's lag.
type Reading struct{ At, Lag time.Duration }

func (r Reading) compare(other Reading) int {
	return cmp.Or(cmp.Compare(r.At, other.At), cmp.Compare(r.Lag, other.Lag))
}

// A Replica has the readings of one node in the order of time.
type Replica struct {
	Node     string
	Readings []Reading
}

// Lags has the replicas in the order of their names. It is empty if the workload's reads do not show what they lack.
type Lags []Replica

// LagsOf measures the lag of every node that answered reads.
func LagsOf(run *history.Run) Lags {
	if run.History.Untimed {
		return nil
	}
	readings := map[string][]Reading{}
	note := func(read *history.Operation, oldest time.Duration) {
		readings[read.Server()] = append(readings[read.Server()], Reading{read.Invoke, max(read.Invoke-oldest, 0)})
	}
	nodes := len(run.Nodes())
	recent := time.Duration(nodes+2) * intervalOf(run, nodes) // in which observers read every heartbeat
	noteLags(run.History.Operations, recent, note)
	if packed := run.History.Packed; packed != nil {
		for _, keys := range packed.Parts(partOperations) {
			noteLags(packed.Of(keys), recent, note)
		}
	}

	var lags Lags
	for _, node := range slices.Sorted(maps.Keys(readings)) {
		slices.SortFunc(readings[node], Reading.compare)
		lags = append(lags, Replica{node, readings[node]})
	}
	return lags
}

func noteLags(operations []history.Operation, recent time.Duration, note lagNote) {
	all := account.New(account.Rules{})
	logs := logs{}
	for i := range operations {
		if o := &operations[i]; !logs.add(o) {
			all.Add(o.Process, o)
		}
	}
	for _, object := range all.Objects {
		switch {
		case object.Shape == account.Register:
			registerLags(object, recent, note)
		case object.Shape == account.Collection:
			collectionLags(object, note)
		case object.OnlyGrows():
			counterLags(object, note)
		}
	}
	logs.lags(note)
}

// Longest returns the reading with the greatest lag during the span.
func (r Replica) Longest(span Span) (longest Reading) {
	for _, reading := range r.Readings {
		if span.Contains(reading.At) && reading.Lag > longest.Lag {
			longest = reading
		}
	}
	return longest
}

// Longest returns the replica with the greatest lag during the span, and that reading. The node is "" if none lagged.
func (lags Lags) Longest(span Span) (node string, longest Reading) {
	for _, r := range lags {
		if own := r.Longest(span); own.Lag > longest.Lag {
			node = r.Node
			longest = own
		}
	}
	return node, longest
}

// caughtUp returns when a replica was last seen during the rest to lack an update from before it, or to stand still
// at one from soon after the system served again. That is history.Never if no later read shows otherwise.
// The lag of the warm-up is no sign of either.
func (lags Lags) caughtUp(warmUp, rest Span, served, soon time.Duration) (last time.Duration) {
	_, usual := lags.Longest(warmUp)
	for _, r := range lags {
		var lagged, other time.Duration // the last readings that were behind, and that were not
		for _, reading := range r.Readings {
			if !rest.Contains(reading.At) {
				continue
			}
			oldest := reading.At - reading.Lag
			lacksOld := reading.Lag > usual.Lag && oldest < rest.From
			standsStill := reading.Lag > usual.Lag+soon && oldest < served+soon
			if lacksOld || standsStill {
				lagged = reading.At
			} else {
				other = reading.At
			}
		}
		if lagged > other {
			return history.Never
		}
		last = max(last, lagged)
	}
	return last
}

// Curve returns the greatest lag in each step of time in which the replica was read. A read shows only the lag of its own
// key, so an update that a later read lacks counts for the earlier ones too.
func (r Replica) Curve(step time.Duration) (curve []Reading) {
	oldest := history.Never
	for _, reading := range slices.Backward(r.Readings) {
		oldest = min(oldest, reading.At-reading.Lag)
		reading.Lag = reading.At - oldest
		switch last := len(curve) - 1; {
		case last < 0 || curve[last].At/step != reading.At/step:
			curve = append(curve, reading)
		case reading.Lag > curve[last].Lag:
			curve[last] = reading
		}
	}
	slices.Reverse(curve)
	return curve
}
