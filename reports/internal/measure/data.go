package measure

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// data relates a run's reads to its updates. It is empty for models whose operations have an unknown meaning.
type data struct {
	objects []*account.Object
	// writers has the update that wrote each value, or nil if there are several.
	writers map[*account.Object]map[int64]*account.Update
	// acknowledged has the updates of the ordinary load, in the order of their completion.
	acknowledged []*account.Update
	final        time.Duration // when the final reads began
	noFailover   bool
}

func newData(run *history.Run, result checker.Result) *data {
	d := &data{writers: map[*account.Object]map[int64]*account.Update{}, final: run.PhaseBegins(history.Final), noFailover: run.Manifest.NoFailover}
	model := modeltable.Of(result.Model)
	if !model.ShowsUpdates() {
		return d
	}
	all := account.New(account.Rules{Versioned: model.Versioned})
	for i := range run.History.Operations {
		o := &run.History.Operations[i]
		all.Add(o.Process%max(run.Manifest.Concurrency, 1), o)
	}
	d.objects = all.Objects
	end := service.LoadEnd(run)
	for _, object := range d.objects {
		writers := map[int64]*account.Update{}
		for _, u := range object.Updates {
			if u.Owed(history.Never) && u.Invoke < end {
				d.acknowledged = append(d.acknowledged, u)
			}
			switch _, repeated := writers[u.Value]; {
			case u.Removes || object.Shape == account.Sum:
			case repeated:
				writers[u.Value] = nil
			default:
				writers[u.Value] = u
			}
		}
		d.writers[object] = writers
	}
	slices.SortStableFunc(d.acknowledged, func(a, b *account.Update) int { return cmp.Compare(a.Complete, b.Complete) })
	return d
}

// sources returns the updates whose values a read certainly returned.
func (d *data) sources(read *account.Read) []*account.Update {
	values := read.Values
	if read.Object.Shape == account.Queue {
		values = account.Scalars(read.Op.Output)
	}
	writers := d.writers[read.Object]
	return xslices.FilterMap(values, func(value int64) (*account.Update, bool) {
		u := writers[value]
		return u, u != nil && u.Invoke <= read.Op.Complete
	})
}

// acknowledgedIn returns the updates that were acknowledged during the span.
func (d *data) acknowledgedIn(span Span) []*account.Update {
	all := d.acknowledged
	all = all[sort.Search(len(all), func(i int) bool { return all[i].Complete >= span.From }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].Complete >= span.To })]
}

// maxPairs bounds the pairs of a read and an update that one measurement compares.
const maxPairs = 4_000_000

// sampleReads returns the reads that satisfy keep, or evenly spaced ones if comparing them all would take too long.
func (d *data) sampleReads(keep func(*account.Read) bool) (sample []*account.Read) {
	reads := xslices.FlatMap(d.objects, func(o *account.Object) []*account.Read { return xslices.Filter(o.Reads, keep) })
	pairs := xslices.Sum(reads, func(read *account.Read) int { return len(read.Object.Updates) })
	for i := 0; i < len(reads); i += 1 + pairs/maxPairs {
		sample = append(sample, reads[i])
	}
	return sample
}

// showsGaps reports whether a read shows exactly which updates it lacks.
func showsGaps(read *account.Read) bool {
	return !read.Partial && (read.Object.Shape == account.Register || read.Object.Shape == account.Collection)
}
