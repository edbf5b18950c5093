package weaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A breach is a few updates and reads of one object that contradict a guarantee.
type breach struct {
	headline string
	updates  []*account.Update
	reads    []*account.Read
}

// growing checks the session guarantees and staleness bounds of sets and counters. Their updates commute, so a read is
// as new as the updates that it contains, and there is no order to search for.
func (j *judge) growing(ctx context.Context, g guarantee.Guarantee) (f Finding) {
	if j.objects == nil {
		j.objects = slices.Collect(loss.Objects(ctx, j.Run, account.Rules{}))
	}
	decreases := slices.ContainsFunc(j.objects, func(o *account.Object) bool { return o.Shape == account.Sum && !o.OnlyGrows() })
	check := setSessions
	switch session := sessionGuarantees[g.Name]; {
	case session == 0:
		check = staleness
	case session&ofWrites != 0 && j.hasCounters():
		return Finding{Inapplicable: "a counter does not show whose increments it contains"}
	case decreases:
		return Finding{Inapplicable: "a counter with negative increments does not show which value is newer"}
	case j.noSessions() != "":
		return Finding{Undecided: j.noSessions()}
	case j.hasCounters():
		check = counterSessions
	}
	for _, o := range j.objects {
		tested, b := check(ctx, g, o)
		if b != nil {
			f.refute(j.renamed(g, new(loss.Witness(j.Run, "", b.headline, b.updates, b.reads))))
			return f
		}
		f.Evidence += tested
	}
	if ctx.Err() != nil {
		f.doubt(outOfTime)
	}
	f.Unexercised = "no process ran the sequence of operations that would test it; run longer"
	return f
}

// staleness checks that no read lacks an update older than the bound, or more updates than the bound.
func staleness(ctx context.Context, g guarantee.Guarantee, o *account.Object) (tested int, _ *breach) {
	due := slices.SortedFunc(slices.Values(o.Updates), func(a, b *account.Update) int { return cmp.Compare(a.Complete, b.Complete) })
	var owed int64 // a running sum, which spares most reads of a counter a pass over its increments
	for _, r := range o.Reads {
		if ctx.Err() != nil {
			break
		}
		tested++
		for ; len(due) > 0 && due[0].Owed(r.Op.Invoke-g.Time); due = due[1:] {
			owed += due[0].Value
		}
		if o.OnlyGrows() && owed-r.Sums()[0] <= int64(g.Versions) {
			continue
		}
		gap := r.Lacks(r.Op.Invoke - g.Time)
		if gap.Count <= g.Versions {
			continue
		}
		b := &breach{headline: fmt.Sprintf("a read lacks %d of the updates that were acknowledged before it", gap.Count), reads: []*account.Read{r}}
		if g.Time > 0 {
			b.headline = fmt.Sprintf("a read lacks %d of the updates that were acknowledged more than %v before it", gap.Count, g.Time)
		}
		if gap.Count == len(gap.Updates) {
			b.updates = gap.Updates[:g.Versions+1]
		}
		return tested, b
	}
	return tested, nil
}

// inOrder calls update and read for the object's operations in the order of invocation, until ctx ends.
func inOrder(ctx context.Context, o *account.Object, update func(*account.Update), read func(*account.Read)) {
	updates, reads := o.Updates, o.Reads
	for len(updates)+len(reads) > 0 && ctx.Err() == nil {
		if len(reads) == 0 || len(updates) > 0 && history.ByInvocation(updates[0].Op, reads[0].Op) < 0 {
			update(updates[0])
			updates = updates[1:]
		} else {
			read(reads[0])
			reads = reads[1:]
		}
	}
}

// counterSessions checks that a process's reads never decrease, or that they are at least the sum of its own increments.
func counterSessions(ctx context.Context, g guarantee.Guarantee, o *account.Object) (tested int, first *breach) {
	added, lastUpdate, lastRead := map[int]int64{}, map[int]*account.Update{}, map[int]*account.Read{}
	inOrder(ctx, o, func(u *account.Update) {
		added[u.Op.Process] += u.Value
		lastUpdate[u.Op.Process] = u
	}, func(r *account.Read) {
		p, value := r.Op.Process, r.Sums()[0]
		before := lastRead[p]
		lastRead[p] = r
		switch {
		case first != nil:
		case g.Name == history.MonotonicReads && before != nil:
			tested++
			if value < before.Sums()[0] {
				first = &breach{"a process's reads went back", nil, []*account.Read{before, r}}
			}
		case g.Name == history.ReadYourWrites && added[p] > 0:
			tested++
			if value < added[p] {
				first = &breach{fmt.Sprintf("p%d read less than the %d that it had added itself", p, added[p]), []*account.Update{lastUpdate[p]}, []*account.Read{r}}
			}
		}
	})
	return tested, first
}

// A dependency is an add that a process has made, or has seen in a read.
type dependency struct {
	add *account.Update
	in  *account.Read
}

// dependencies has, for each operation, what its process had added before it, or what it had read before it.
type dependencies struct {
	adds   map[int64]*account.Update // of the elements that nobody removed
	before map[*history.Operation][]dependency
}

func dependenciesOf(ctx context.Context, o *account.Object, fromReads bool) dependencies {
	d := dependencies{adds: map[int64]*account.Update{}, before: map[*history.Operation][]dependency{}}
	for _, u := range o.Updates {
		if !o.HasRemoval(u.Value) {
			d.adds[u.Value] = u
		}
	}
	soFar, known := map[int][]dependency{}, map[int]map[int64]bool{}
	depend := func(process int, in *account.Read, elements ...int64) {
		if known[process] == nil {
			known[process] = map[int64]bool{}
		}
		seen := known[process]
		for _, element := range elements {
			if seen[element] {
				continue
			}
			seen[element] = true
			if add := d.adds[element]; add != nil {
				soFar[process] = append(soFar[process], dependency{add, in})
			}
		}
	}
	inOrder(ctx, o, func(u *account.Update) {
		d.before[u.Op] = soFar[u.Op.Process]
		if !fromReads {
			depend(u.Op.Process, nil, u.Value)
		}
	}, func(r *account.Read) {
		d.before[r.Op] = soFar[r.Op.Process]
		if fromReads {
			depend(r.Op.Process, r, r.Values...)
		}
	})
	return d
}

// lastAdds returns each process's last add among those that the read shows.
func (d dependencies) lastAdds(r *account.Read) (last []*account.Update) {
	index := map[int]int{}
	for _, element := range r.Values {
		add := d.adds[element]
		if add == nil {
			continue
		}
		if i, ok := index[add.Op.Process]; !ok {
			index[add.Op.Process] = len(last)
			last = append(last, add)
		} else if add.Invoke > last[i].Invoke {
			last[i] = add
		}
	}
	return last
}

var setBreaches = map[string]string{
	history.ReadYourWrites:    "a process did not read its own add",
	history.MonotonicReads:    "a process no longer read an element that it had read before",
	history.MonotonicWrites:   "a read shows a process's later add without its earlier one",
	history.WritesFollowReads: "a read shows a process's add without an element that the process had read before",
}

// setSessions checks that each read has what the read itself depends on or, for the guarantees about writes, what the
// adds in it depend on.
func setSessions(ctx context.Context, g guarantee.Guarantee, o *account.Object) (tested int, _ *breach) {
	d := dependenciesOf(ctx, o, g.Name == history.MonotonicReads || g.Name == history.WritesFollowReads)
	for _, r := range o.Reads {
		if ctx.Err() != nil {
			break
		}
		dependents := []*account.Update{nil} // stands for the read
		if sessionGuarantees[g.Name]&ofWrites != 0 {
			dependents = d.lastAdds(r)
		}
		elements, exercised := r.Contents(), false
		for _, dependent := range dependents {
			needed := d.before[r.Op]
			if dependent != nil {
				needed = d.before[dependent.Op]
			}
			for _, need := range needed {
				exercised = true
				if _, present := slices.BinarySearch(elements, need.add.Value); !present {
					return tested, &breach{setBreaches[g.Name], xslices.DistinctPointers(need.add, dependent), xslices.DistinctPointers(need.in, r)}
				}
			}
		}
		if exercised {
			tested++
		}
	}
	return tested, nil
}
