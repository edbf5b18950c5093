package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// ofRealTime are the anomalies whose definitions say that one operation returned before another began.
var ofRealTime = []anomaly.Name{anomaly.OutOfOrder, anomaly.OffsetWentBack}

// markRealTime sets Violation.NeedsRealTime if the claim ignores real time. A check reports only
// the first few phantom reads, so it also adds one that needs no real time, if there is any.
func (m Model) markRealTime(run *history.Run, claim policy.Policy, result *Result) {
	if result.Verdict != Invalid || !claim.IgnoresRealTime() {
		return
	}
	parts := m.parts
	if parts == nil {
		parts = []Model{m}
	}
	name, _ := named(parts, run)
	row := modeltable.Of(name)
	if !row.Traceable {
		return
	}
	sources, proven := newSources(run, row.Versioned), false
	for i, v := range result.Violations {
		if v.Anomaly == anomaly.PhantomRead {
			_, _, lacks := sources.lacking(v.Witness)
			result.Violations[i].NeedsRealTime, proven = !lacks && len(v.Witness) > 0, proven || lacks
		} else if slices.Contains(ofRealTime, v.Anomaly) {
			result.Violations[i].NeedsRealTime = true
		}
	}
	if o, value, lacks := sources.lacking(run.History.Operations); lacks && !proven {
		what := "a delete"
		if !value.absent {
			what = fmt.Sprint("a write of ", value.value)
		}
		result.Violations = append(result.Violations, anomaly.Violation{
			Anomaly: anomaly.PhantomRead, Key: o.Key, Witness: []history.Operation{o},
			Sentence: fmt.Sprintf("p%d's %s of %s observed %s that no client can have made before it, in any order.",
				o.Process, o.Kind, sentence.Teller{Run: run, Key: o.Key}.Name(o.Kind), what),
		})
	}
}

// A content is a value or element of one key, or the absence of a register.
type content struct {
	key    string
	value  int64
	absent bool
}

// sources indexes the updates of a history that may have taken effect.
type sources struct {
	versioned bool
	initial   map[string]history.Operation
	first     map[content]*history.Operation // by invocation
	shared    map[content]bool               // several processes write it
}

// sourceKinds are the updates whose effect another operation can observe.
var sourceKinds = []history.Kind{
	history.Write, history.CompareAndSet, history.CreateIfAbsent, history.Delete, history.Add, history.Enqueue, history.Append,
}

func newSources(run *history.Run, versioned bool) *sources {
	s := &sources{versioned, marks.InitialWrites(run.History), map[content]*history.Operation{}, map[content]bool{}}
	// A compare-and-set of unknown outcome counts only once the value that it expects does.
	var updates []*history.Operation
	waiting := map[content][]*history.Operation{}
	for i := range run.History.Operations {
		switch o := &run.History.Operations[i]; {
		case o.Outcome == history.Fail:
		case o.Kind == history.CompareAndSet && o.Input.At(0) == o.Input.At(1):
		case o.Kind == history.CompareAndSet && o.Outcome == history.Info:
			expected := content{key: o.Key, value: o.Input.At(0)}
			waiting[expected] = append(waiting[expected], o)
		case slices.Contains(sourceKinds, o.Kind):
			updates = append(updates, o)
		}
	}
	for i := 0; i < len(updates); i++ {
		o := updates[i]
		c := content{key: o.Key, absent: o.Kind == history.Delete}
		if !c.absent {
			c.value = o.Input.At(o.Input.Len() - 1)
		}
		first := s.first[c]
		if first != nil && first.Process != o.Process {
			s.shared[c] = true
		}
		if first == nil || o.Invoke < first.Invoke {
			s.first[c] = o
		}
		updates = append(updates, waiting[c]...)
		delete(waiting, c)
	}
	return s
}

// lacking returns the first operation that observed something that nobody wrote, or that only its
// own process wrote, later.
func (s *sources) lacking(operations []history.Operation) (history.Operation, content, bool) {
	for _, o := range operations {
		for _, c := range s.observed(&o) {
			if first := s.first[c]; first == nil || !s.shared[c] && first.Process == o.Process && first.Invoke > o.Invoke {
				return o, c, true
			}
		}
	}
	return history.Operation{}, content{}, false
}

// observed returns what an operation certainly found, apart from an initial absence.
func (s *sources) observed(o *history.Operation) (contents []content) {
	var values []int64
	switch output := o.Output.Ints(); {
	case o.Outcome == history.Fail && history.Kinds(nil).Of(o.Kind).Compares && !s.versioned:
		values = output
	case o.Outcome != history.OK:
	case o.Kind == history.CreateIfAbsent && s.initial[o.Key].Kind != "":
		return []content{{key: o.Key, absent: true}}
	case o.Kind == history.CompareAndSet:
		values = o.Input.Ints()[:1]
	case o.Kind == history.Read:
		values = output
		if s.versioned && len(output) > 0 {
			values = output[1:]
		}
		if _, initialized := s.initial[o.Key]; initialized && len(values) == 0 {
			return []content{{key: o.Key, absent: true}}
		}
	case o.Kind == history.ReadAll, o.Kind == history.Dequeue:
		values = output
	case o.Kind == history.ReadLog:
		for i := 1; i < len(output); i += 2 {
			values = append(values, output[i])
		}
	}
	return xslices.Map(values, func(v int64) content { return content{key: o.Key, value: v} })
}
