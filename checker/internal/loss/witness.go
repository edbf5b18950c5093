package loss

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// amount returns a phrase such as "3 acknowledged updates".
func amount(gap account.Gap) string {
	if gap.Count < len(gap.Updates) {
		return "at least " + plural.Count(gap.Count, "acknowledged update")
	}
	return plural.Count(gap.Count, "acknowledged update")
}

func (r *Report) objectName(read *account.Read) string { return objectName(r.run, read.Object) }

func objectName(run *history.Run, o *account.Object) string {
	if o.Part != "" {
		return sentence.KeyName(o.Part)
	}
	return sentence.Teller{Run: run, Key: o.Key}.Name(namingKind(o))
}

// bareObjectName is objectName without an article.
func bareObjectName(run *history.Run, o *account.Object) string {
	if o.Part != "" {
		return sentence.KeyName(o.Part)
	}
	return sentence.Teller{Run: run, Key: o.Key}.BareName(namingKind(o))
}

// namingKind returns a kind of operation whose meaning says what the object is.
func namingKind(o *account.Object) history.Kind {
	if len(o.Updates) == 0 {
		return history.Read
	}
	return o.Updates[0].Op.Kind
}

// violation shows the reads, with the first update of the gap if it is known to be missing. The first read is the one
// that lacks it.
func (r *Report) violation(name anomaly.Name, headline string, gap account.Gap, reads ...*account.Read) anomaly.Violation {
	var missing *account.Update
	if gap.Count > 0 && gap.Count == len(gap.Updates) {
		missing = gap.Updates[0]
	}
	updates := []*account.Update{missing}
	for _, read := range reads {
		if missing != nil || read.Object.Shape == account.Register {
			updates = append(updates, winner(read, missing))
		}
	}
	return Witness(r.run, name, headline, xslices.DistinctPointers(updates...), reads)
}

// Witness returns a violation whose sentence is the headline, followed by the updates and reads of one object in the
// order of their invocation. The reads of a collection show only the elements of those updates. It adds the operations
// without which these would contradict nothing.
func Witness(run *history.Run, name anomaly.Name, headline string, updates []*account.Update, reads []*account.Read) anomaly.Violation {
	object := reads[0].Object
	c := model.Candidate{Anomaly: name, Key: object.Key}
	if object.Shape == account.Collection {
		c.Elements = xslices.Distinct(xslices.Map(updates, func(u *account.Update) int64 { return u.Value }))
	}
	did := map[*history.Operation]string{}
	add := func(o *history.Operation, what string) {
		c.Told = append(c.Told, o)
		did[o] = what
	}
	for _, read := range reads {
		if observer := earlyObserver(read, updates); observer != nil {
			add(observer, fmt.Sprintf("saw %s = %d", objectName(run, object), read.Values[len(read.Values)-1]))
		}
	}
	for _, u := range updates {
		add(u.Op, describeUpdate(run, object, u))
	}
	for _, read := range reads {
		add(decisivePage(run, read, updates), describeRead(run, read, c.Elements))
	}
	c.Told = xslices.Distinct(c.Told)
	slices.SortStableFunc(c.Told, history.ByInvocation)
	var clauses []string
	for _, o := range c.Told {
		when := sentence.Teller{Run: run}.At(o.Complete)
		if o.Outcome == history.Info {
			when = " (outcome unknown)" + sentence.Teller{Run: run}.At(o.Invoke)
		}
		clauses = append(clauses, fmt.Sprintf("p%d %s%s%s", o.Process, did[o], sentence.Through(o), when))
	}
	shown := xslices.Distinct(append(summands(reads, updates), c.Told...))
	slices.SortStableFunc(shown, history.ByInvocation)
	for _, o := range shown {
		c.Abridge(o, abridged(*o, c.Elements))
	}
	c.During = sentence.SpanOf(c.Told...)
	c.Text = func(sentence.Teller) string { return headline + ": " + strings.Join(clauses, "; ") }
	return c.Violation(run, nil)
}

// earlyObserver returns the operation that first saw the value of a register's read, if only that shows by when its write
// had taken effect: the write was never acknowledged, or not before the first of the updates began. Otherwise it returns nil.
func earlyObserver(read *account.Read, updates []*account.Update) *history.Operation {
	if read.Object.Shape != account.Register || len(updates) == 0 {
		return nil
	}
	source, _ := read.Source()
	if source == nil || source.Removes {
		return nil
	}
	observer, began := read.Object.FirstObserver(source), updates[0].Invoke
	ordersWrites := observer != nil && observer.Complete < began && began <= source.Complete
	if source.Complete == history.Never || ordersWrites {
		return observer
	}
	return nil
}

// summands returns the updates that a lone read of a counter or a bank contradicts only together. It returns nil if they
// are too many, or if the named ones are enough.
func summands(reads []*account.Read, named []*account.Update) (updates []*history.Operation) {
	read := reads[0]
	if len(reads) > 1 || read.Object.Shape != account.Sum {
		return nil
	}
	amounts := xslices.Map(named, func(u *account.Update) int64 { return u.Value })
	hasRoomForNamed := read.Object.OnlyGrows() && read.Sums()[0] >= xslices.Total(amounts)
	if len(named) > 0 && !hasRoomForNamed {
		return nil
	}
	for _, u := range read.Object.Updates {
		if u.Invoke <= read.Op.Complete {
			updates = append(updates, u.Op)
		}
	}
	if len(updates) >= model.MaxWitness {
		return nil
	}
	return updates
}

// decisivePage returns the operation of a read. A client reads a log in pages, and it then returns the one that has the
// first update, or that should have it.
func decisivePage(run *history.Run, read *account.Read, updates []*account.Update) *history.Operation {
	if read.Op.Kind != history.ReadLog || len(updates) == 0 {
		return read.Op
	}
	u := updates[0]
	var offset int64 // An append of unknown outcome may be anywhere.
	if u.Op.Output.Len() > 0 {
		offset = u.Op.Output.At(0)
	}
	var expected *history.Operation
	for _, earlier := range slices.Backward(read.Object.Reads) {
		page := earlier.Op
		if page.Invoke > read.Op.Invoke || client(run, page) != client(run, read.Op) {
			continue
		}
		if abridged(*page, []int64{u.Value}).Output.Len() > 0 {
			return page
		}
		from := page.Input.At(0)
		if expected == nil && from <= offset {
			expected = page
		}
		if from <= 0 { // the pass began here
			break
		}
	}
	return cmp.Or(expected, read.Op)
}

// abridged leaves the other elements out of the read of a set or a log.
func abridged(o history.Operation, elements []int64) history.Operation {
	width := map[history.Kind]int{history.ReadAll: 1, history.ReadLog: 2}[o.Kind]
	if width == 0 || len(elements) == 0 {
		return o
	}
	var kept []int64
	for item := range slices.Chunk(o.Output.Ints(), width) {
		if slices.Contains(elements, item[len(item)-1]) {
			kept = append(kept, item...)
		}
	}
	o.Output = history.Ints(kept...)
	return o
}

func describeUpdate(run *history.Run, o *account.Object, u *account.Update) string {
	switch name := objectName(run, o); {
	case o.Shape == account.Register && u.Removes:
		return "deleted " + name
	case o.Shape == account.Register:
		return fmt.Sprintf("wrote %s = %d", name, u.Value)
	case u.Removes:
		return fmt.Sprintf("removed %d", u.Value)
	case o.Shape == account.Collection:
		return fmt.Sprintf("added %d", u.Value)
	}
	return sentence.Teller{Run: run, Key: o.Key}.What(u.Op)
}

func describeRead(run *history.Run, r *account.Read, elements []int64) string {
	name, values := objectName(run, r.Object), r.Contents()
	switch {
	case r.Object.Shape == account.Queue:
		return sentence.Teller{Run: run, Key: r.Object.Key}.What(r.Op)
	case r.Object.Shape == account.Collection:
		return strings.TrimSpace("read " + name + " " + plural.And(xslices.Map(elements, func(e int64) string {
			if slices.Contains(values, e) {
				return fmt.Sprint("with ", e)
			}
			return fmt.Sprint("without ", e)
		})))
	case len(values) == 0:
		return "found no " + bareObjectName(run, r.Object)
	case len(values) == 1:
		return fmt.Sprintf("read %s = %d", name, values[0])
	}
	return fmt.Sprintf("read %s = %s", name, oneline.Clip(fmt.Sprint(values), oneline.QuoteBytes))
}
