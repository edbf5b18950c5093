package loss

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/account"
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

// violation shows the reads, with the first update of the gap if it is known to be missing.
func (r *Report) violation(name anomaly.Name, headline string, gap account.Gap, reads ...*account.Read) anomaly.Violation {
	var updates []*account.Update
	if gap.Count > 0 && gap.Count == len(gap.Updates) {
		updates = append(updates, gap.Updates[0])
	}
	if reads[0].Object.Shape == account.Register {
		source, _ := reads[0].Source()
		updates = xslices.DistinctPointers(append(updates, source)...)
	}
	v := Witness(r.run, name, headline, updates, reads)
	// A lone read of a counter contradicts only all increments together.
	if all := reads[0].Object.Updates; len(v.Witness) == 1 && len(all) < model.MaxWitness {
		for _, u := range all {
			if u.Op.Kind == history.Increment && u.Invoke <= reads[0].Op.Complete {
				v.Witness = append(v.Witness, *u.Op)
			}
		}
		slices.SortStableFunc(v.Witness, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
	}
	return v
}

// Witness returns a violation whose sentence is the headline, followed by the updates and reads of one object in the
// order of their invocation. The reads of a collection show only the elements of those updates.
func Witness(run *history.Run, name anomaly.Name, headline string, updates []*account.Update, reads []*account.Read) anomaly.Violation {
	object := reads[0].Object
	c := model.Candidate{Anomaly: name, Key: object.Key}
	if object.Shape == account.Collection {
		c.Elements = xslices.Distinct(xslices.Map(updates, func(u *account.Update) int64 { return u.Value }))
	}
	did := map[*history.Operation]string{}
	for _, u := range updates {
		c.Told = append(c.Told, u.Op)
		did[u.Op] = describeUpdate(run, object, u)
	}
	for _, read := range reads {
		c.Told = append(c.Told, read.Op)
		did[read.Op] = describeRead(run, read, c.Elements)
	}
	c.Told = xslices.Distinct(c.Told)
	slices.SortStableFunc(c.Told, history.ByInvocation)
	var clauses []string
	for _, o := range c.Told {
		c.Abridge(o, abridged(*o, c.Elements))
		when := sentence.Teller{Run: run}.At(o.Complete)
		if o.Outcome == history.Info {
			when = " (outcome unknown)" + sentence.Teller{Run: run}.At(o.Invoke)
		}
		clauses = append(clauses, fmt.Sprintf("p%d %s%s%s", o.Process, did[o], sentence.Through(o), when))
	}
	c.During = sentence.SpanOf(c.Told...)
	c.Text = func(sentence.Teller) string { return headline + ": " + strings.Join(clauses, "; ") }
	return c.Violation(run)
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
	return fmt.Sprintf("read %s = %s", name, sentence.Clip(fmt.Sprint(values), sentence.QuoteBytes))
}
