package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// corruptReads returns violations for a few corrupt reads, which models ignore because they carry no value. If the
// unparsable answers may be the client's fault, it returns a sentence about them instead.
func corruptReads(run *history.Run) (found []anomaly.Violation, gaps []string) {
	var marked []history.Operation
	for o := range run.History.Each() {
		if corrupt.Marked(o) {
			marked = append(marked, *o)
		}
	}
	if len(marked) == 0 {
		return nil, nil
	}
	var evidence corrupt.Evidence
	for o := range run.History.Each() {
		evidence.Add(o)
	}
	slices.SortStableFunc(marked, func(a, b history.Operation) int { return model.ByCompletion(&a, &b) })
	first := marked[0]
	marked = slices.DeleteFunc(marked, func(o history.Operation) bool { return !evidence.Violation(&o) })
	if len(marked) == 0 {
		return nil, []string{"Some responses were not checked: " + evidence.Misconfigured(&first) + "."}
	}
	return xslices.Map(model.Few(marked), func(o history.Operation) anomaly.Violation { return corruptRead(run, o, len(marked)) }), nil
}

func (r *Result) addCorruptReads(found []anomaly.Violation) {
	if len(found) > 0 {
		r.addViolations(found...)
		r.FirstViolation = min(r.FirstViolation, found[0].Time)
	}
}

// corruptRead explains one of a history's total corrupt reads.
func corruptRead(run *history.Run, o history.Operation, total int) anomaly.Violation {
	teller := sentence.Teller{Run: run, Key: o.Key}
	what := string(o.Kind)
	if o.Key != "" {
		what += " of " + teller.Name(o.Kind)
	}
	text := fmt.Sprintf("p%d's %s%s%s returned data that no client wrote: %s",
		o.Process, what, sentence.Through(&o), teller.At(o.Complete), oneline.Clip(corrupt.Detail(&o), oneline.QuoteBytes))
	if total > 1 {
		text += fmt.Sprintf(" (one of %d corrupt reads)", total)
	}
	faults := sentence.Faults(run, sentence.Span{From: o.Invoke, To: o.Complete}, sentence.Nodes(&o)...)
	return anomaly.Violation{Anomaly: anomaly.CorruptRead, Key: o.Key, Time: o.Complete, Witness: []history.Operation{o}, Sentence: text + faults + ".", Circumstances: faults}
}

// A corruptionWatch finds corrupt reads for a Stream.
type corruptionWatch struct {
	evidence corrupt.Evidence
	// pending is the latest unparsable answer, which a later answer may prove to be corrupt.
	pending *history.Operation
}

// complete records a completed operation and returns an alarm if it proves a corrupt read.
func (w *corruptionWatch) complete(o *history.Operation) *Alarm {
	w.evidence.Add(o)
	if corrupt.Marked(o) {
		kept := *o
		w.pending = &kept
	}
	if w.pending == nil || !w.evidence.Violation(w.pending) {
		return nil
	}
	return &Alarm{Key: w.pending.Key, At: o.Complete, Anomaly: anomaly.CorruptRead, Operations: []history.Operation{*w.pending}}
}
