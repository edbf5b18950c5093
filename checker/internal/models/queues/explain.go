package queues

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// gone tells of dequeues that found nothing although elements must have been inside
// that nobody is known to have taken: of the one that tells of the most. The elements
// are lost only if there are not as many dequeues of unknown outcome at all.
func (q *fifo) gone(empties []*history.Operation) model.Candidate {
	e := slices.MaxFunc(empties, func(a, b *history.Operation) int {
		return cmp.Compare(q.orphansBefore(a.Invoke), q.orphansBefore(b.Invoke))
	})
	if last := slices.MaxFunc(empties, history.ByInvocation); e.Invoke < q.final && last.Invoke >= q.final && q.orphansBefore(e.Invoke) > len(q.unsure) {
		e = last // only a final one shows that the elements did not come late
	}
	g := gone{found: e, inside: q.orphans[:q.orphansBefore(e.Invoke)], taken: q.unsureUpTo(e.Complete), unsure: len(q.unsure), end: e == q.end}
	name := anomaly.OutOfOrder
	if g.lost() > 0 {
		name = anomaly.LostCommit
	}
	c := q.candidate(name, []*history.Operation{e, g.inside[0].enqueue}, append(q.outnumber(g.inside[0], g.taken), *e), g.text)
	c.Nodes = nil // any may have held them
	return c
}

// Gone are elements that were inside and that nobody is known to have taken, when a
// dequeue found nothing. So many dequeues of unknown outcome may have taken one by
// then, and unsure so many in all.
type gone struct {
	found         *history.Operation
	inside        []*item
	taken, unsure int
	end           bool // the dequeue stands for the end of the history
}

// lost is how many are, at least.
func (g gone) lost() int { return len(g.inside) - g.unsure }

// outnumber returns the first so many dequeues of unknown outcome, and the
// enqueues of one orphan more, a among them.
func (q *fifo) outnumber(a *item, unsure int) []history.Operation {
	witness := append(model.Copies(a.enqueue), model.Copies(q.unsure[:unsure]...)...)
	for _, i := range q.orphans {
		if len(witness) == 2*unsure+1 {
			break
		}
		if i != a {
			witness = append(witness, *i.enqueue)
		}
	}
	return witness
}

// A stay is when an element was certainly inside: from the return of its enqueue to the
// call of its dequeue, if there is one.
type stay struct{ enqueue, dequeue *history.Operation }

// cover tells which elements were inside while e, of notEmpty, found nothing: always
// the one that stayed longest, and where there is none, orphans.
func (q *fifo) cover(e *history.Operation) model.Candidate {
	var inside []stay
	told := []*history.Operation{e}
	outnumbered := -1 // by orphans, if any are needed
	for at := e.Invoke; at <= e.Complete; {
		var longest *item
		next := history.Never
		for _, i := range q.taken {
			exit := i.dequeue().Invoke
			if i.entered() < at && at < exit && (longest == nil || exit > longest.dequeue().Invoke) {
				longest = i
			}
			if at < exit {
				next = min(next, exit)
			}
		}
		if longest != nil {
			inside = append(inside, stay{longest.enqueue, longest.dequeue()})
			told = append(told, longest.enqueue, longest.dequeue())
			at = longest.dequeue().Invoke
			continue
		}
		outnumbered = q.unsureUpTo(at)
		if outnumbered < len(q.called) {
			next = min(next, q.called[outnumbered])
		}
		at = next
	}
	witness := model.Copies(told...)
	if outnumbered >= 0 {
		inside = append(inside, stay{q.orphans[0].enqueue, nil})
		told = append(told, q.orphans[0].enqueue)
		witness = append(witness, q.outnumber(q.orphans[0], outnumbered)...)
	}
	return q.candidate(anomaly.OutOfOrder, told, witness, func(t sentence.Teller) string {
		var stays []string
		for _, s := range inside {
			text := fmt.Sprint(s.enqueue.Input.At(0))
			if !t.Run.History.Untimed {
				text += " from " + timespan.InSeconds(s.enqueue.Complete)
				if s.dequeue != nil {
					text += " to " + timespan.InSeconds(s.dequeue.Invoke)
				}
			}
			stays = append(stays, text)
		}
		return fmt.Sprintf("%s, although the queue was never empty during that call: it held %s%s", t.Dated(e), strings.Join(stays, ", "), unsureOf(witness))
	})
}

// overtook tells of an element that was dequeued although an earlier one was not: only
// later or never; of the latter, more is the witness.
func (q *fifo) overtook(later *item, earlier, late *history.Operation, more []history.Operation) model.Candidate {
	dequeue := later.dequeue()
	told := []*history.Operation{dequeue, earlier, later.enqueue, late}
	witness := append(more, model.Copies(later.enqueue, dequeue)...)
	if late != nil {
		witness = model.Copies(told...)
	}
	return q.candidate(anomaly.OutOfOrder, told, witness, func(t sentence.Teller) string {
		text := fmt.Sprintf("%s, although %s%s, before the enqueue of %d was invoked%s",
			t.Dated(dequeue), t.Had(earlier), t.At(earlier.Complete), later.number, t.At(later.enqueue.Invoke))
		if late != nil {
			return text + fmt.Sprintf(", and p%d dequeued %d%s only later%s", late.Process, earlier.Input.At(0), sentence.Through(late), t.When(late, late.Invoke))
		}
		return text + fmt.Sprintf(", and no client dequeued %d", earlier.Input.At(0)) + unsureOf(witness)
	})
}

// text tells of an empty queue, and of what is not there.
func (g gone) text(t sentence.Teller) string {
	o, enqueue := g.found, g.inside[0].enqueue
	found := t.Did(o) + t.When(o, o.Invoke)
	if g.end {
		found = "the history ends"
	}
	if len(g.inside) == 1 {
		text := fmt.Sprintf("%s%s, yet %s", t.Had(enqueue), t.At(enqueue.Complete), found)
		if g.lost() > 0 {
			return text + fmt.Sprintf(", and no client ever dequeued %d: the element is lost", enqueue.Input.At(0))
		}
		return text + fmt.Sprintf(", before any client could have dequeued %d; it may or may not be lost, because %s came later", enqueue.Input.At(0), unsureDequeues(g.unsure))
	}
	elements := xslices.Map(g.inside, func(i *item) int64 { return i.number })
	text := fmt.Sprintf("%s, although %d acknowledged elements (%s) are not known to have been dequeued", found, len(elements), sentence.Few(elements))
	switch {
	case g.unsure == 0:
		return text + ": they are lost"
	case g.lost() > 0:
		taken, is := "one each", "are"
		if g.unsure == 1 {
			taken = "one"
		}
		if g.lost() == 1 {
			is = "is"
		}
		return text + fmt.Sprintf(", and only %s may have taken %s: at least %d of %d %s lost", unsureDequeues(g.unsure), taken, g.lost(), len(elements), is)
	}
	return text + fmt.Sprintf(", and at most %d could have been taken by then; they may or may not be lost, because the history has %s", g.taken, unsureDequeues(g.unsure))
}

func unsureDequeues(n int) string {
	return sentence.Several(n, "dequeue") + " with unknown outcome"
}

// unsureOf tells of dequeues of unknown outcome that cannot have taken every
// element of a witness that nobody is known to have dequeued; nothing if there are
// none.
func unsureOf(witness []history.Operation) string {
	enqueued, dequeued, unsure := 0, 0, 0
	for _, o := range witness {
		switch {
		case o.Kind == history.Enqueue:
			enqueued++
		case o.Outcome == history.Info:
			unsure++
		case o.Output.Len() > 0:
			dequeued++
		}
	}
	if unsure == 0 {
		return ""
	}
	return fmt.Sprintf("; of the %d elements never seen dequeued, dequeues with unknown outcome account for at most %d", enqueued-dequeued, unsure)
}
