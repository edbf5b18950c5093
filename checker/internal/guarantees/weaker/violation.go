package weaker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// confirmTime bounds the confirmation of one witness.
const confirmTime = 10 * time.Second

// These are reasons for which a guarantee is not checked.
const (
	NoOccasion  = "nothing in the run could have broken it"
	NoVerdict   = "the checker reached no verdict"
	unconfirmed = "a possible violation could not be confirmed within the budget; raise --check-time or --check-memory"
	outOfTime   = "the time budget ran out; raise --check-time"
	untimed     = "the history has no timestamps"
)

func brokenName(g guarantee.Guarantee) anomaly.Name { return anomaly.Name(identity.Broken + g.Text) }

// neededBound returns a sentence, to follow that of a violation, with the smallest bound under which the run passes.
func neededBound(bound time.Duration) string {
	return " It would take a bound of " + timespan.InSeconds(bound) + " to allow this run."
}

// renamed returns a violation from package loss as one of the guarantee, or nil if there is none.
func (j *judge) renamed(g guarantee.Guarantee, v *anomaly.Violation) *anomaly.Violation {
	if v == nil {
		return nil
	}
	if v.Anomaly == anomaly.LostCommit || v.Anomaly == anomaly.Diverged {
		v.Shows = v.Anomaly
	}
	v.Anomaly, v.Sentence = brokenName(g), strings.TrimSuffix(v.Sentence, v.Circumstances+".")
	return j.withFaults(v)
}

// violation returns a violation of the guarantee whose witness has the operations with these indices.
func (j *judge) violation(g guarantee.Guarantee, key string, operations []int32, text string) *anomaly.Violation {
	v := &anomaly.Violation{Anomaly: brokenName(g), Key: key, Sentence: text, Witness: xslices.Pick(j.Run.History.Operations, operations)}
	for _, k := range j.keys {
		if k.initial != nil && slices.ContainsFunc(operations, k.observesInitial) {
			v.Witness = append(v.Witness, *k.initial)
			v.Sentence += fmt.Sprintf("; the initial value of %s is %d", k.title(j.Run), k.initial.Input.At(0))
		}
	}
	slices.SortStableFunc(v.Witness, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return j.withFaults(v)
}

// withFaults ends a violation's sentence with the faults near its witness.
func (j *judge) withFaults(v *anomaly.Violation) *anomaly.Violation {
	v.Circumstances = sentence.Faults(j.Run, sentence.SpanOf(model.Pointers(v.Witness)...))
	v.Sentence += v.Circumstances + "."
	return v
}

// told lists the first few operations, as in "a, b and c".
func (j *judge) told(key func(int32) string, operations []int32) string {
	const most = 8
	all := xslices.Map(operations[:min(most, len(operations))], func(o int32) string { return j.Tell(key(o), &j.Run.History.Operations[o]) })
	if more := len(operations) - most; more > 0 {
		all = append(all, fmt.Sprintf("%d more", more))
	}
	return plural.And(all)
}
