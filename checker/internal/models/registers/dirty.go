package registers

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A reversal is an unacknowledged write, a step that observed it, and a later step that observed
// an older value. Either the later step was stale, or the write was rolled back.
type reversal struct {
	write, read, later *history.Operation
	// rolledBack is set if the rest of the history shows that the write was undone.
	rolledBack bool
	// seenAgain is set if the write was observed again, from the later step on.
	seenAgain bool
}

// reversalIn returns a reversal among the operations of a witness, or nil.
func (h *object) reversalIn(witness []*history.Operation) *reversal {
	var steps []int32
	for i := range int32(len(h.steps)) {
		if slices.Contains(witness, h.operation(i)) {
			steps = append(steps, i)
		}
	}
	for _, read := range steps {
		write := h.unacknowledgedSource(read)
		if write < 0 {
			continue
		}
		for _, later := range steps {
			if h.steps[later].Call > h.steps[read].Ret && h.sawOlder(later, write) {
				return h.classify(write, read, later)
			}
		}
	}
	return nil
}

// unacknowledgedSource returns the only write of the value that a read returned, if its outcome
// is unknown. Otherwise it returns -1.
func (h *object) unacknowledgedSource(read int32) int32 {
	s := &h.steps[read]
	if !h.observed(read) || s.Writes() {
		return -1
	}
	if writers := h.index.Writers(s.From); len(writers) == 1 && h.steps[writers[0]].Ret == register.Never {
		return writers[0]
	}
	return -1
}

// observed reports whether a step completed and observed one particular value, or absence.
func (h *object) observed(step int32) bool {
	s := &h.steps[step]
	return s.Observes() && !s.Not && s.Ret != register.Never
}

// sawOlder reports whether step observed a value that certainly preceded write.
func (h *object) sawOlder(step, write int32) bool {
	if !h.observed(step) {
		return false
	}
	value, w := h.steps[step].From, &h.steps[write]
	writers := h.index.Writers(value)
	return value == register.Nothing || len(writers) == 1 && (value == w.From || h.steps[writers[0]].Ret < w.Call)
}

// classify returns the reversal of three steps. See "Dirty reads" in package anomaly.
func (h *object) classify(write, read, later int32) *reversal {
	var replaced, seenAgain, sameNode, endsOlder bool
	for i := range int32(len(h.steps)) { // in the order of their calls
		s := &h.steps[i]
		if !h.observed(i) || s.Call <= h.steps[read].Ret {
			continue
		}
		older := h.sawOlder(i, write)
		replaced = replaced || older && s.Writes()
		endsOlder = older
		sameNode = sameNode || older && h.operation(i).Node == h.operation(read).Node
		seenAgain = seenAgain || s.From == h.steps[write].To && s.Call >= h.steps[later].Call
	}
	return &reversal{
		write: h.operation(write), read: h.operation(read), later: h.operation(later),
		rolledBack: replaced || !seenAgain && (sameNode || endsOlder), seenAgain: seenAgain,
	}
}

// text explains a reversal whose write was rolled back.
func (r *reversal) text(t sentence.Teller) string {
	return fmt.Sprintf("%s, although %s was never acknowledged; afterwards %s: the write was read and then rolled back",
		t.Dated(r.read), t.Intent(r.write), t.Dated(r.later))
}
