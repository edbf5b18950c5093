package guarantees

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/convergence"
	"github.com/rashomon-io/rashomon/harness/history"
)

// An object is what a run tells about one key in its final phase.
type object struct {
	convergence.Object
	reads []int32 // the operation of each read
	late  map[int64]bool
}

// converges judges whether the final reads of each key agree about all updates that were
// acknowledged so long before them as is claimed or, without a time, before the faults
// were healed. The final phase begins when all faults are healed and the load has ended.
func (j *judge) converges(i int, within time.Duration) {
	final, healed := j.Run.PhaseBegins(history.Final), j.Run.Healed()
	if within > 0 { // a bound must hold from the first round of final reads on
		final = min(final, j.Run.PhaseBegins(history.Settling))
	}
	since := final - within
	if within == 0 {
		since = healed
	}
	switch {
	case j.Model != "set" && j.Model != "counter" && !registers(j.Model):
		j.results[i].Verdict, j.results[i].Reason = NotJudged, fmt.Sprintf("the check needs a register, set or counter workload, not a %s workload", j.Model)
		return
	case final == history.Never || healed == history.Never:
		j.unknown(i, "the history has no final phase, so there are no final reads to compare")
		return
	case since < healed:
		j.unknown(i, fmt.Sprintf("the final phase began only %.3f s after the faults were healed, sooner than the claimed bound; lengthen the recovery phase (--recovery)", (final-healed).Seconds()))
		return
	}
	objects := j.objects(since, final)
	compared := false
	for _, name := range slices.Sorted(maps.Keys(objects)) {
		o := objects[name]
		o.Late = func(v int64) bool { return o.late[v] }
		compared = compared || o.Compared()
		a, b, found := o.Disagree()
		if !found {
			continue
		}
		reads := []int32{o.reads[a], o.reads[b]}
		key := func(int32) string { return name }
		j.broken(i, name, reads, fmt.Sprintf("the final reads still disagree about updates that are at least %.3f s old: %s", (final-since).Seconds(), j.told(key, reads)))
	}
	if !compared {
		j.unknown(i, "no key was read via two different nodes in the final phase")
	}
}

// saturated adds the amount of a number to a sum.
func saturated(sum uint64, by int64) uint64 {
	amount := uint64(by)
	if by < 0 {
		amount = -amount
	}
	if sum+amount < sum {
		return math.MaxUint64
	}
	return sum + amount
}

// objects are what was told since the final phase began, where an update is late if it may
// have taken effect later than so.
func (j *judge) objects(since, final time.Duration) map[string]*object {
	all := map[string]*object{}
	operations := j.Run.History.Operations
	for i := range operations {
		o := &operations[i]
		of := all[o.Key]
		if of == nil {
			of = &object{late: map[int64]bool{}}
			of.Elements, of.Counter = j.Model == "set", j.Model == "counter"
			all[o.Key] = of
		}
		if o.Kind == history.Delete && o.Outcome != history.Fail && (o.Outcome == history.Info || o.Complete > since) {
			of.LateDelete = true
		}
		switch updates := history.Kinds(nil).Of(o.Kind).Updates; { // as the model means them
		case o.Kind == history.Delete:
		case updates && o.Outcome != history.Fail && (o.Outcome == history.Info || o.Complete > since):
			by := o.Input.At(o.Input.Len() - 1)
			of.late[by] = true
			of.Slack = saturated(of.Slack, by)
		case !updates && o.Outcome == history.OK && o.Invoke >= final:
			told := o.Output.Ints()
			if j.Model == "versioned-register" && len(told) > 0 {
				told = told[1:]
			}
			if of.Counter && len(told) == 0 { // a counter that does not exist yet
				told = []int64{0}
			}
			node := o.Node
			if node == "" { // an imported history may name only processes
				node = fmt.Sprintf("p%d", o.Process)
			}
			of.Reads = append(of.Reads, convergence.Read{Node: node, Told: told})
			of.reads = append(of.reads, int32(i))
		}
	}
	return all
}
