// Package guarantees holds a run against what its target claims by name
// (history.Claim.Guarantees): sequential consistency, session guarantees, bounded
// staleness, convergence.
//
// Each guarantee is decided in a room of its own, whose package comment defines it and
// proves the method: internal/sessions, internal/sequential, internal/stale,
// internal/loss. Here a history is turned into what they take, and their answers
// into sentences. What they find is confirmed before it is told, on the witness alone and
// by other means: by Porcupine, or by going through the definition.
//
// A session is a process. So operations of one process must not overlap, and one of
// unknown outcome is its last.
package guarantees

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Verdict says whether a guarantee was kept.
type Verdict string

const (
	Holds     Verdict = "holds"
	Broken    Verdict = "BROKEN"
	Unknown   Verdict = "unknown"
	NotJudged Verdict = "not judged" // the workload can say nothing of it, so it decides nothing
)

// A Result is what was found of one guarantee.
type Result struct {
	Guarantee string  `json:"guarantee"`
	Verdict   Verdict `json:"verdict"`
	// Reason says why a verdict is Unknown or NotJudged; empty otherwise.
	Reason string `json:"reason,omitempty"`
	// Unexercised means that the verdict is Unknown because nothing in the run could have broken the guarantee.
	Unexercised bool `json:"unexercised,omitempty"`
	// Evidence counts the operations that could have broken it, if the check counts them. Detail says by what margin it held.
	Evidence int    `json:"evidence,omitempty"`
	Detail   string `json:"detail,omitempty"`
	// Violation proves that it was broken: the operations of its witness contradict the
	// guarantee, whatever else happened. Nil for linearizability, whose violations
	// are the history's.
	Violation *anomaly.Violation `json:"violation,omitempty"`
}

// A Trial is a run, and what its checker found.
type Trial struct {
	Run *history.Run
	// Model is the name of what the history was held against.
	Model string
	// Balances are those with which a bank starts, if they are known.
	Balances []int64
	// Linearizable is the checker's verdict on that, and Reason says why it is Unknown.
	Linearizable Verdict
	Reason       string
	MemoryBytes  uint64
	// Isolation is what was found of a level of history.Isolation, and why it is no more.
	Isolation func(level string) (Verdict, string)
	// Tell says what an operation on a key was, and when.
	Tell func(key string, o *history.Operation) string
}

// Judge judges each guarantee that the run's target claims, in the claim's order, within
// ctx. The run is not changed.
func Judge(ctx context.Context, t Trial) []Result {
	claimed := t.Run.Manifest.Claim.Guarantees
	if len(claimed) == 0 {
		return nil
	}
	j := &judge{Trial: t, results: make([]Result, len(claimed)), processes: map[int]int32{}}
	for i, text := range claimed {
		g, err := history.ParseGuarantee(text)
		j.claimed = append(j.claimed, g)
		j.results[i] = Result{Guarantee: text, Verdict: Holds}
		if err != nil {
			j.results[i] = Result{Guarantee: text, Verdict: Unknown, Reason: err.Error()}
		}
	}
	for i, g := range j.claimed {
		switch {
		case g.Name == history.Linearizable:
			j.results[i].Verdict, j.results[i].Reason = t.Linearizable, t.Reason
		case g.Name == history.Converges:
			j.converges(ctx, i, g.Time)
		case g.Name == history.LastWriterWins:
			j.lastWriterWins(ctx, i, g.Time)
		case g.Name == history.LosesAtMost:
			j.losesAtMost(ctx, i, g.Time)
		case slices.Contains(history.Isolation, g.Name):
			j.results[i].Verdict, j.results[i].Reason = t.Isolation(g.Name)
		case ofReads(g) && !registers(t.Model) && !growing(t.Model) && !keyValues(t.Model):
			j.notJudged(i, fmt.Sprintf("the check needs a register, set, counter or kv workload, not a %s workload", t.Model))
		case g.Name == history.AddWins, g.Name == history.LinearizableWhenHealthy, g.Name == history.CounterBounds:
			j.notJudged(i, "only checker.Check can check it")
		case g.Name != "" && !ofReads(g) && !registers(t.Model):
			j.notJudged(i, fmt.Sprintf("the check needs a register workload, not a %s workload", t.Model))
		}
	}
	switch {
	case registers(t.Model):
		j.registers(ctx, j.noSessions())
	case !slices.ContainsFunc(j.claimed, ofReads):
	case growing(t.Model):
		j.growing(ctx)
	case keyValues(t.Model):
		j.keyValues(ctx)
	}
	return j.results
}

func growing(model string) bool { return model == "set" || model == "g-set" || isCounter(model) }

func isCounter(model string) bool { return model == "counter" || model == "pn-counter" }

func keyValues(model string) bool { return model == "kv" || model == "watch" }

func registers(model string) bool { return model == "register" || model == "versioned-register" }

// A judge judges one trial.
type judge struct {
	Trial
	claimed []history.Guarantee
	results []Result // of each of claimed
	keys    []*key
	order   []place // of all that says anything, by invocation
	// processes are numbered as sessions.
	processes map[int]int32
	// apart: no operation of a process began at the very moment when the one before was
	// over. Two that did are concurrent for linearizability, and not for their session.
	apart bool
}

// unknown notes why a guarantee is not known to hold; what is broken stays so.
func (j *judge) unknown(i int, reason string) {
	if r := &j.results[i]; r.Verdict == Holds {
		r.Verdict, r.Reason = Unknown, reason
	}
}

// unexercised is like unknown, for a guarantee that nothing in the run could have broken.
func (j *judge) unexercised(i int, reason string) {
	if r := &j.results[i]; r.Verdict == Holds {
		r.Verdict, r.Reason, r.Unexercised = Unknown, reason, true
	}
}

func (j *judge) notJudged(i int, reason string) {
	j.results[i].Verdict, j.results[i].Reason = NotJudged, reason
}

// refute notes a violation from package loss, and reports whether there is one. The caller of Judge ends its sentence.
func (j *judge) refute(i int, v *anomaly.Violation) bool {
	if v == nil {
		return false
	}
	name := j.results[i].Guarantee
	v.Anomaly, v.Sentence = anomaly.Name("broken: "+name), strings.TrimSuffix(v.Sentence, v.Circumstances+".")
	j.results[i] = Result{Guarantee: name, Verdict: Broken, Violation: v}
	return true
}

// broken notes a violation, if none was noted that was complete earlier.
func (j *judge) broken(i int, key string, operations []int32, sentence string) {
	v := anomaly.Violation{Anomaly: anomaly.Name("broken: " + j.results[i].Guarantee), Key: key, Sentence: sentence}
	for _, o := range operations {
		v.Witness = append(v.Witness, j.Run.History.Operations[o])
	}
	for _, k := range j.keys {
		if k.initial != nil && slices.ContainsFunc(operations, k.observesInitial) {
			v.Witness = append(v.Witness, *k.initial)
			v.Sentence += fmt.Sprintf("; the initial value of %s is %d", k.title(j.Run), k.initial.Input.At(0))
		}
	}
	slices.SortStableFunc(v.Witness, func(a, b history.Operation) int { return int(a.Invoke - b.Invoke) })
	r := &j.results[i]
	if r.Verdict != Broken || v.At() < r.Violation.At() {
		*r = Result{Guarantee: r.Guarantee, Verdict: Broken, Violation: &v}
	}
}

// told lists what operations were: "a, b and c", the first ones if there are many.
func (j *judge) told(key func(int32) string, operations []int32) string {
	const most = 8
	all := xslices.Map(operations[:min(most, len(operations))], func(o int32) string { return j.Tell(key(o), &j.Run.History.Operations[o]) })
	if more := len(operations) - most; more > 0 {
		all = append(all, fmt.Sprintf("%d more", more))
	}
	return plural.And(all)
}

// confirmTime bounds the confirmation of one witness.
const confirmTime = 10 * time.Second

const unconfirmed = "a possible violation could not be confirmed within the budget; raise --check-time or --check-memory"
