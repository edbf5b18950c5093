package service

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A lagNote receives a read, and when the oldest update that it lacks was acknowledged, or history.Never.
type lagNote func(read *history.Operation, oldest time.Duration)

// acknowledged returns an object's acknowledged updates in the order of completion.
func acknowledged(object *account.Object) []*account.Update {
	owed := xslices.Filter(object.Updates, func(u *account.Update) bool { return u.Owed(history.Never) })
	slices.SortStableFunc(owed, func(a, b *account.Update) int { return cmp.Compare(a.Complete, b.Complete) })
	return owed
}

func completedBefore(owed []*account.Update, t time.Duration) int {
	return sort.Search(len(owed), func(i int) bool { return owed[i].Complete >= t })
}

// registerLags counts the newer writes only while the system still has one of them: some read must return it later, or
// have returned it recently. In the end, some replica must have a newer write than the read returned.
func registerLags(object *account.Object, recent time.Duration, note lagNote) {
	r := newRegister(object)
	newest := r.newestInTheEnd(lastReads(object))
	for _, read := range object.Reads {
		returned, known := r.returnedBy(read)
		if !known || read.Partial {
			continue
		}
		oldest := history.Never
		if newest > max(returned, 0) {
			oldest = r.oldestLacked(read, returned, recent)
		}
		note(read.Op, oldest)
	}
}

// A register has what the operations on one key show of its values. A read has one value, or none if the key was absent.
type register struct {
	owed      []*account.Update
	deletes   []*account.Update
	written   map[int64]time.Duration // by when each value had been
	lastShown map[int64]time.Duration // when the last read of each value began
}

func newRegister(object *account.Object) register {
	r := register{owed: acknowledged(object), written: map[int64]time.Duration{}, lastShown: map[int64]time.Duration{}}
	firstShown := map[int64]time.Duration{}
	for _, read := range object.Reads {
		if len(read.Values) != 1 {
			continue
		}
		value := read.Values[0]
		firstShown[value] = min(cmp.Or(firstShown[value], history.Never), read.Op.Complete)
		r.lastShown[value] = max(r.lastShown[value], read.Op.Invoke)
	}
	for _, u := range object.Updates {
		if u.Removes {
			r.deletes = append(r.deletes, u)
			continue
		}
		tookEffect := min(u.Complete, cmp.Or(firstShown[u.Value], history.Never))
		r.written[u.Value] = max(r.written[u.Value], tookEffect)
	}
	return r
}

// newestInTheEnd returns by when the last value of any replica had been written.
func (r register) newestInTheEnd(last map[string]*account.Read) (newest time.Duration) {
	for _, read := range last {
		if len(read.Values) == 1 {
			newest = max(newest, r.written[read.Values[0]])
		} else if len(r.deletes) > 0 { // A delete may have come after every write.
			return history.Never
		}
	}
	return newest
}

// returnedBy returns by when the state that a read returned had come about. That is negative for the initial state.
func (r register) returnedBy(read *account.Read) (returned time.Duration, known bool) {
	if len(read.Values) > 1 {
		return 0, false
	}
	if len(read.Values) == 1 {
		returned, known = r.written[read.Values[0]]
		return returned, known
	}
	returned = -1
	for _, u := range r.deletes {
		if u.Invoke <= read.Op.Complete {
			returned = max(returned, u.Complete)
		}
	}
	return returned, true
}

// oldestLacked returns when the first update after the returned state was acknowledged. It returns history.Never if the
// system has discarded all those that were acknowledged before the read.
func (r register) oldestLacked(read *account.Read, returned, recent time.Duration) time.Duration {
	oldest := history.Never
	before := r.owed[:completedBefore(r.owed, read.Op.Invoke)]
	for _, u := range before[completedBefore(before, returned):] {
		if u.Invoke <= returned { // It may be the older one.
			continue
		}
		oldest = min(oldest, u.Complete)
		shown, ever := r.lastShown[u.Value]
		stillShown := ever && shown >= read.Op.Invoke-recent
		if u.Removes || stillShown {
			return oldest
		}
	}
	return history.Never
}

// lastReads returns the last whole read of each replica.
func lastReads(object *account.Object) map[string]*account.Read {
	last := map[string]*account.Read{}
	for _, read := range object.Reads {
		if !read.Partial {
			last[read.Op.Server()] = read
		}
	}
	return last
}

// collectionLags counts the elements that nobody removed, and that some replica has in the end.
func collectionLags(object *account.Object, note lagNote) {
	kept := map[int64]bool{}
	for _, read := range lastReads(object) {
		for _, element := range read.Values {
			kept[element] = true
		}
	}
	stays := func(u *account.Update) bool { return kept[u.Value] && !object.HasRemoval(u.Value) }
	owed := xslices.Filter(acknowledged(object), stays)
	place := make(map[int64]int, len(owed))
	for i, u := range slices.Backward(owed) {
		place[u.Value] = i
	}
	present := make([]bool, len(owed))
	for _, read := range object.Reads {
		if read.Partial {
			continue
		}
		clear(present)
		for _, element := range read.Values {
			if i, ok := place[element]; ok {
				present[i] = true
			}
		}
		oldest := history.Never
		for i, u := range owed {
			if !present[i] && place[u.Value] == i {
				oldest = u.Complete
				break
			}
		}
		note(read.Op, oldest)
	}
}

// counterLags assumes that a read has the oldest increments. A sum does not show which ones were lost, so every read is
// credited with as many as the best replica lacks in the end.
func counterLags(object *account.Object, note lagNote) {
	owed := acknowledged(object)
	sums := make([]int64, len(owed)+1) // of the first i
	for i, u := range owed {
		sums[i+1] = sums[i] + u.Value
	}
	lost := sums[len(owed)]
	for _, read := range lastReads(object) {
		due := sums[completedBefore(owed, read.Op.Invoke)]
		lost = min(lost, max(due-read.Sums()[0], 0))
	}
	for _, read := range object.Reads {
		oldest := history.Never
		credited := read.Sums()[0] + lost
		if i := sort.Search(len(owed), func(i int) bool { return sums[i+1] > credited }); i < len(owed) {
			oldest = owed[i].Complete
		}
		note(read.Op, oldest)
	}
}

// logs has the operations on logs, by key. A read returns only a page, so it shows a lag only where the log ends.
type logs map[string][]*history.Operation

// add reports whether the operation is one of a log.
func (l logs) add(o *history.Operation) bool {
	isAppend := o.Kind == history.Append && o.Output.Len() == 1
	isRead := o.Kind == history.ReadLog && o.Input.Len() == 2
	answered := o.Outcome == history.OK && o.Output.IsInts()
	if answered && (isAppend || isRead) {
		l[o.Key] = append(l[o.Key], o)
	}
	return o.Kind == history.Append || o.Kind == history.ReadLog
}

func (l logs) lags(note lagNote) {
	for _, key := range slices.Sorted(maps.Keys(l)) {
		reads := xslices.Filter(l[key], func(o *history.Operation) bool { return o.Kind == history.ReadLog })
		shown := map[int64]int64{} // the last value at each offset
		for _, read := range reads {
			for i := 0; i+1 < read.Output.Len(); i += 2 {
				shown[read.Output.At(i)] = read.Output.At(i + 1)
			}
		}
		appends := xslices.Filter(l[key], func(o *history.Operation) bool {
			return o.Kind == history.Append && o.Input.Len() == 1 && shown[o.Output.At(0)] == o.Input.At(0)
		})
		slices.SortStableFunc(appends, func(a, b *history.Operation) int { return cmp.Compare(a.Output.At(0), b.Output.At(0)) })
		for _, read := range reads {
			next := read.Input.At(0)
			pageSize := read.Input.At(1)
			entries := read.Output.Len() / 2 // Each is an offset and a value.
			if int64(entries) >= pageSize {  // The log may go on.
				continue
			}
			if entries > 0 {
				lastOffset := read.Output.At(2 * (entries - 1))
				next = lastOffset + 1
			}
			oldest := history.Never
			i := sort.Search(len(appends), func(i int) bool { return appends[i].Output.At(0) >= next })
			if i < len(appends) {
				oldest = appends[i].Complete
			}
			note(read, oldest)
		}
	}
}
