package service

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/account"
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
	owed := acknowledged(object)
	firstShown, lastShown := map[int64]time.Duration{}, map[int64]time.Duration{}
	for _, read := range object.Reads {
		if len(read.Values) != 1 {
			continue
		}
		value := read.Values[0]
		firstShown[value] = min(cmp.Or(firstShown[value], history.Never), read.Op.Complete)
		lastShown[value] = max(lastShown[value], read.Op.Invoke)
	}
	written := map[int64]time.Duration{} // by when each value had been
	var deletes []*account.Update
	for _, u := range object.Updates {
		if u.Removes {
			deletes = append(deletes, u)
		} else {
			written[u.Value] = max(written[u.Value], min(u.Complete, cmp.Or(firstShown[u.Value], history.Never)))
		}
	}

	var newest time.Duration // by when the last value of any replica had been written
	for _, read := range lastReads(object) {
		if len(read.Values) == 1 {
			newest = max(newest, written[read.Values[0]])
		} else if len(deletes) > 0 {
			newest = history.Never
		}
	}

	for _, read := range object.Reads {
		returned, known := time.Duration(-1), len(read.Values) == 0
		if len(read.Values) == 1 {
			returned, known = written[read.Values[0]]
		}
		for _, u := range deletes {
			if len(read.Values) == 0 && u.Invoke <= read.Op.Complete {
				returned = max(returned, u.Complete)
			}
		}
		if !known || read.Partial {
			continue
		}
		oldest, kept := history.Never, false
		before := owed[:completedBefore(owed, read.Op.Invoke)]
		for _, u := range before[completedBefore(before, returned):] {
			if u.Invoke <= returned {
				continue
			}
			shown, ever := lastShown[u.Value]
			oldest, kept = min(oldest, u.Complete), u.Removes || ever && shown >= read.Op.Invoke-recent
			if kept {
				break
			}
		}
		if !kept || newest <= max(returned, 0) {
			oldest = history.Never
		}
		note(read.Op, oldest)
	}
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
	owed := xslices.Filter(acknowledged(object), func(u *account.Update) bool { return kept[u.Value] && !object.HasRemoval(u.Value) })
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
		lost = min(lost, max(sums[completedBefore(owed, read.Op.Invoke)]-read.Sums()[0], 0))
	}
	for _, read := range object.Reads {
		oldest := history.Never
		if i := sort.Search(len(owed), func(i int) bool { return sums[i+1] > read.Sums()[0]+lost }); i < len(owed) {
			oldest = owed[i].Complete
		}
		note(read.Op, oldest)
	}
}

// logs has the operations on logs, by key. A read returns only a page, so it shows a lag only where the log ends.
type logs map[string][]*history.Operation

// add reports whether the operation is one of a log.
func (l logs) add(o *history.Operation) bool {
	isAppend, isRead := o.Kind == history.Append && o.Output.Len() == 1, o.Kind == history.ReadLog && o.Input.Len() == 2
	if o.Outcome == history.OK && o.Output.IsInts() && (isAppend || isRead) {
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
			next, entries := read.Input.At(0), read.Output.Len()/2
			if int64(entries) >= read.Input.At(1) {
				continue
			}
			if entries > 0 {
				next = read.Output.At(2*entries-2) + 1
			}
			oldest := history.Never
			if i := sort.Search(len(appends), func(i int) bool { return appends[i].Output.At(0) >= next }); i < len(appends) {
				oldest = appends[i].Complete
			}
			note(read, oldest)
		}
	}
}
