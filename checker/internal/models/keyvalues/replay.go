package keyvalues

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// A place is a position in the replay. Every revision that the history names is a mark, with a whole number. The
// update at that revision is at mark + updatePlace, and the reads are at mark + readPlace. Below the update there is
// room for those of unknown outcome that take the free revisions since the previous mark.
type place float64

const (
	updatePlace place = 0.5
	readPlace   place = 0.75
)

func (p place) mark() int { return int(p) }

// A version is the state of a key from a place on.
type version struct {
	at place
	cell
	by *op
}

// versions lists the versions of each key by place.
type versions map[string][]version

// A test is something that must hold at a place: the results of an op, one of its reads at a past revision, or
// the event of a delete.
type test struct {
	at        place
	op        *op
	succeeded bool
	past      int // one more than the index of the step that reads the past
	event     *change
	ignored   bool
}

// A timeline has the versions of all keys, and what is to be tested against them.
type timeline struct {
	*store
	marks []int64
	free  []int64 // by mark, the revisions that no update has taken
	// The few versions of inserted ops are kept apart, so that an insertion does not move all later ones.
	known, assumed versions
	tests          []*test // by place, without those of inserted ops
}

func (t *timeline) place(p position) place {
	mark, _ := slices.BinarySearch(t.marks, p.revision())
	if p == updateAt(p.revision()) {
		return place(mark) + updatePlace
	}
	return place(mark) + readPlace
}

func newTimeline(s *store) *timeline {
	t := &timeline{store: s, known: versions{}, assumed: versions{}, marks: []int64{0}}
	positions := make([]position, 0, len(s.ops))
	add := func(p position, x *test) {
		t.marks, positions, t.tests = append(t.marks, p.revision()), append(positions, p), append(t.tests, x)
	}
	for _, o := range s.ops {
		if o.Outcome == history.Info && o.revision == 0 {
			continue
		}
		add(o.position(), &test{op: o, succeeded: o.succeeded})
		for i, step := range o.branch(o.succeeded) {
			if o.results != nil && kvop.IsRead(step) && step.Revision != 0 {
				add(readAt(step.Revision), &test{op: o, succeeded: o.succeeded, past: i + 1})
			}
		}
	}
	for i := range s.changes {
		if c := &s.changes[i]; c.by == nil {
			t.marks = append(t.marks, c.Revision-1)
			add(readAt(c.Revision), &test{event: c})
		}
	}
	for _, p := range s.completed {
		t.marks = append(t.marks, p.position.revision())
	}
	slices.Sort(t.marks)
	t.marks = slices.Compact(t.marks)
	t.free = make([]int64, len(t.marks))
	for i := 1; i < len(t.marks); i++ {
		t.free[i] = t.marks[i] - t.marks[i-1]
	}
	for i, x := range t.tests {
		x.at = t.place(positions[i])
	}
	slices.SortStableFunc(t.tests, func(a, b *test) int { return cmp.Compare(a.at, b.at) })
	for _, x := range t.tests {
		if x.at == place(x.at.mark())+updatePlace {
			t.write(t.known, x)
		}
	}
	return t
}

// index returns the number of a key's versions before a place.
func (v versions) index(key string, at place) int {
	list := v[key]
	return sort.Search(len(list), func(i int) bool { return list[i].at >= at })
}

// before returns the last version of a key before a place.
func (t *timeline) before(key string, at place) (last version) {
	for _, v := range [...]versions{t.known, t.assumed} {
		if i := v.index(key, at); i > 0 && v[key][i-1].at >= last.at {
			last = v[key][i-1]
		}
	}
	return last
}

// after returns the place of a key's first version after a place, or else the last mark.
func (t *timeline) after(key string, at place) place {
	next := place(len(t.marks) - 1)
	for _, v := range [...]versions{t.known, t.assumed} {
		if i := v.index(key, place(math.Nextafter(float64(at), math.Inf(1)))); i < len(v[key]) {
			next = min(next, v[key][i].at)
		}
	}
	return next
}

// write adds the versions of an update.
func (t *timeline) write(to versions, x *test) {
	t.free[x.at.mark()]--
	for _, step := range x.op.branch(x.succeeded) {
		if !kvop.IsRead(step) {
			v := version{x.at, cell{step.Kind == kv.Put, step.Value, x.op.revision}, x.op}
			to[step.Key] = slices.Insert(to[step.Key], to.index(step.Key, x.at), v)
		}
	}
}

// unwrite removes the assumed versions of an update.
func (t *timeline) unwrite(x *test) {
	t.free[x.at.mark()]++
	for _, step := range x.op.branch(x.succeeded) {
		if !kvop.IsRead(step) {
			i := t.assumed.index(step.Key, x.at)
			t.assumed[step.Key] = slices.Delete(t.assumed[step.Key], i, i+1)
		}
	}
}

func (t *timeline) evaluate(x *test) *mismatch {
	at := func(key string) cell { return t.before(key, x.at).cell }
	switch {
	case x.event != nil:
		last := t.before(x.event.Key, x.at)
		if last.by == nil || last.present || last.at.mark() != x.at.mark() {
			return &mismatch{needs: []need{{key: x.event.Key, delete: true}}}
		}
		if !t.before(x.event.Key, last.at).present {
			return &mismatch{needs: []need{{key: x.event.Key, put: true}}}
		}
		return nil
	case x.past == 0:
		return t.check(x.op, x.succeeded, at)
	}
	step := x.op.branch(x.succeeded)[x.past-1]
	if step.Revision > x.op.revision {
		return &mismatch{text: "read a revision that the store had not reached"}
	}
	return t.checkRead(step.Query, x.op.results[x.past-1], at)
}

// replay reports the results that the order of revisions does not explain.
func (s *store) replay(ctx context.Context) error {
	t := newTimeline(s)
	var failed []*test
	for i, x := range t.tests {
		if i%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		x.ignored = t.evaluate(x) != nil
		if x.ignored && (x.op == nil || !x.op.refuted) {
			failed = append(failed, x)
		}
	}
	return newPlacement(t).explain(ctx, failed)
}

// reportTest reports a test that no placement of the unknown updates passes.
func (t *timeline) reportTest(x *test) {
	if x.event != nil {
		t.reportPhantomDelete(*x.event)
		return
	}
	m, parts := t.evaluate(x), change{by: x.op}.evidence()
	text := fmt.Sprintf("%s, at revision %d, %s", t.named(x.op.Operation), t.marks[x.at.mark()], m.text)
	var states []string
	for _, key := range m.keys {
		last := t.before(key, x.at)
		if last.by == nil {
			states = append(states, key+" had not been put")
			continue
		}
		entry := kv.Entry{Key: key, Value: last.value, Revision: last.revision, Deleted: !last.present}
		states, parts = append(states, "the last change of "+key+" was "+kvop.EntryText(entry)), append(parts, change{by: last.by}.evidence()...)
	}
	if len(states) > 0 {
		text += ", although " + plural.And(states)
	}
	if len(m.needs) == 1 && m.needs[0].value != nil {
		if p := t.puts[*m.needs[0].value]; p.by != nil {
			parts = append(parts, whole(p.by.Operation))
		}
	}
	t.report(anomaly.WrongResult, text, parts...)
}
