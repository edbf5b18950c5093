package keyvalues

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// A position is a place in the order of revisions: an update comes before the reads at its revision.
type position uint64

func updateAt(revision int64) position { return 2 * position(revision) }

func readAt(revision int64) position { return updateAt(revision) + 1 }

func (p position) revision() int64 { return int64(p / 2) }

func (o *op) position() position {
	if o.isUpdate() {
		return updateAt(o.revision)
	}
	return readAt(o.revision)
}

// A point says that the store had reached a position by some time.
type point struct {
	time     time.Duration
	position position
	part
}

// reached returns the furthest point before a time. Its position is 0 if there is none.
func (s *store) reached(before time.Duration) point {
	if i := sort.Search(len(s.completed), func(i int) bool { return s.completed[i].time >= before }); i > 0 {
		return s.completed[i-1]
	}
	return point{}
}

// checkRealTime reports operations that come before one that had completed when they began.
func (s *store) checkRealTime() {
	lost := s.lostTail()
	s.completed = slices.Grow(s.completed, len(s.ops))
	for _, o := range s.ops {
		if o.Outcome == history.OK && o.revision != 0 {
			s.completed = append(s.completed, point{o.Complete, o.position(), whole(o.Operation)})
		}
	}
	slices.SortFunc(s.completed, func(a, b point) int {
		return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.position, b.position), cmp.Compare(a.Process, b.Process))
	})
	var furthest position
	s.completed = slices.DeleteFunc(s.completed, func(p point) bool {
		behind := p.position <= furthest
		furthest = max(furthest, p.position)
		return behind
	})
	for _, o := range s.ops {
		before := s.reached(o.Invoke)
		if o.revision == 0 || o.position() >= before.position {
			continue
		}
		name, verb := anomaly.RevisionWentBack, "got"
		switch {
		case !o.changedNothing():
		case !o.onlyReads() && s.claim.Either(anomaly.StaleRead, name) == name:
		case !lost.explains(o):
			name, verb = anomaly.StaleRead, "was answered at"
			s.stale.Add(counts.Bounds{Certain: 1, Possible: 1})
		case o.Invoke < lost.final, s.reportResurrection(o): // the final reads prove the loss
			continue
		default:
			name, verb = anomaly.LostCommit, "was answered at"
		}
		if s.wants(name) {
			text := fmt.Sprintf("%s %s revision %d, although %s had returned revision %d before it began",
				s.named(o.Operation), verb, o.revision, s.named(before.Operation), before.position.revision())
			s.report(name, text, append(change{by: o}.evidence(), before.part)...)
		}
	}
}
