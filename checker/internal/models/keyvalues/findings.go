package keyvalues

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// mostOfEach limits the violations that are reported of one anomaly.
const mostOfEach = 5

// findings collects the violations of one namespace.
type findings struct {
	run        *history.Run
	name       string
	violations []anomaly.Violation
	first      time.Duration
	counts     map[anomaly.Name]int
	streams    []*stream
}

func newFindings(run *history.Run, name string) findings {
	return findings{run: run, name: name, first: history.Never, counts: map[anomaly.Name]int{}}
}

// A part is an operation of a witness. Of a poll, only one batch matters, or none if batch is negative.
type part struct {
	*history.Operation
	batch int
}

func whole(o *history.Operation) part { return part{o, -1} }

// wants reports whether a further violation of this kind would be reported.
func (f *findings) wants(name anomaly.Name) bool { return f.counts[name] < mostOfEach }

// report adds a violation. Parts without an operation are left out.
func (f *findings) report(name anomaly.Name, text string, parts ...part) {
	if !f.wants(name) {
		return
	}
	operations := xslices.DistinctPointers(xslices.Map(parts, func(p part) *history.Operation { return p.Operation })...)
	slices.SortStableFunc(operations, history.ByInvocation)
	faults := sentence.Faults(f.run, sentence.SpanOf(operations...), sentence.Nodes(operations...)...)
	operations = xslices.Distinct(append(f.watchesOf(operations), operations...))
	slices.SortStableFunc(operations, history.ByInvocation)
	v := anomaly.Violation{Anomaly: name, Sentence: text + faults + ".", Circumstances: faults}
	for i, o := range operations {
		shown := *o
		if poll, err := kvop.ParsePoll(o.Output); kvop.IsLocal(o.Kind) && err == nil {
			var omissions []anomaly.Omission
			shown.Output, omissions = abridge(poll, i, func(batch int) bool { return slices.Contains(parts, part{o, batch}) })
			v.Omissions = append(v.Omissions, omissions...)
		}
		v.Witness = append(v.Witness, shown)
	}
	f.add(v)
}

// watchesOf returns the operations that opened the streams of the polls among some operations.
func (f *findings) watchesOf(operations []*history.Operation) (opened []*history.Operation) {
	for _, watch := range f.streams {
		if slices.ContainsFunc(watch.polls, func(poll *history.Operation) bool { return slices.Contains(operations, poll) }) {
			opened = append(opened, watch.opened)
		}
	}
	return opened
}

func (f *findings) add(v anomaly.Violation) {
	v.Key = f.name
	f.counts[v.Anomaly]++
	f.violations, f.first = append(f.violations, v), min(f.first, v.At())
}

// abridge returns the batches of a poll that are needed, and marks the others as omitted.
func abridge(poll kvop.Poll, operation int, needed func(batch int) bool) (history.Value, []anomaly.Omission) {
	kept := kvop.Poll{Ended: poll.Ended}
	var omissions []anomaly.Omission
	for i, batch := range poll.Batches {
		switch last := len(omissions) - 1; {
		case needed(i):
			kept.Batches = append(kept.Batches, batch)
		case last >= 0 && omissions[last].At[0] == len(kept.Batches):
			omissions[last].Count++
		default:
			omissions = append(omissions, anomaly.Omission{Operation: operation, In: "output", At: []int{len(kept.Batches)}, Count: 1})
		}
	}
	return kept.Value(), omissions
}

// named returns a phrase such as "p3's put(a1, 5) through n2 at 1.500 s".
func (f *findings) named(o *history.Operation) string {
	what, when := "watch", o.Complete
	if request, _ := kvop.ParseRequest(o); !kvop.IsLocal(o.Kind) {
		what = request.String()
	}
	if o.Outcome == history.Info {
		when = o.Invoke
	}
	return fmt.Sprintf("p%d's %s%s%s", o.Process, what, sentence.Through(o), sentence.Teller{Run: f.run}.At(when))
}
