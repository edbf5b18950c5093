package registers

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// candidate is told by the nodes of the operations; a lost commit by any, for any may
// have held it. Of a stale read and a lost commit, the time of the older write is not.
func (c confirmed) candidate(key string) model.Candidate {
	made := model.Candidate{Anomaly: c.name, Also: c.also, Key: key, Told: c.told, Witness: model.Copies(c.witness...), Text: c.text, ConfirmedBy: model.Porcupine}
	switch {
	case c.reversal != nil && c.reversal.rolledBack:
		made.Text = c.reversal.text
	case c.reversal != nil && !c.reversal.seenAgain:
		made.Text = func(t sentence.Teller) string {
			return c.text(t) + fmt.Sprintf(" (or %s, never acknowledged, was rolled back after a dirty read)", t.Intent(c.reversal.write))
		}
	}
	told := c.told
	if c.anomaly == anomaly.StaleRead || c.anomaly == anomaly.LostCommit {
		told = told[:2]
	}
	made.During = sentence.SpanOf(told...)
	if c.anomaly != anomaly.LostCommit {
		made.Nodes = sentence.Nodes(c.told...)
	}
	return made
}

// created reports whether the operation is a create that took effect, or may have.
func created(o *history.Operation) bool {
	return o.Kind == history.CreateIfAbsent && o.Outcome != history.Fail
}

// writtenBefore reports whether an operation had left or found a value under the key when o was invoked.
func writtenBefore(run *history.Run, o *history.Operation) bool {
	return model.AnyOperation(run.History, func(other *history.Operation) bool {
		return other.Key == o.Key && other.Outcome == history.OK && other.Complete < o.Invoke && other.Input.Len()+other.Output.Len() > 0
	})
}

// repeatable returns the write whose value came back in a lost commit, if that write was still pending when the lost one returned.
func (c confirmed) repeatable() *history.Operation {
	observer, lost := c.told[0], c.told[1]
	if observer.Kind != history.Read || observer.Output.Len() == 0 {
		return nil
	}
	return xslices.Find(c.witness, func(o *history.Operation) bool {
		wroteIt := o.Kind == history.Write && slices.Equal(o.Input.Ints(), observer.Output.Ints())
		return wroteIt && o.Complete > lost.Complete
	})
}

func (c confirmed) text(t sentence.Teller) string {
	o := c.told[0]
	switch c.anomaly {
	case anomaly.StaleRead:
		return t.Stale(o, c.told[1])
	case anomaly.LostCommit:
		if c.name == anomaly.Resurrected {
			return t.Lost(o, c.told[1], "the delete")
		}
		if write := c.repeatable(); write != nil {
			return t.Lost(o, c.told[1], "a commit") + fmt.Sprintf(" (or %s, which had not returned by then, was applied twice)", t.Intent(write))
		}
		return t.Lost(o, c.told[1], "a commit")
	case anomaly.PhantomRead:
		if created(o) || o.Kind == history.Read && o.Output.Len() == 0 {
			return t.Dated(o) + ", but it had an initial value and no delete had been invoked"
		}
		if marks.IsProbe(o) && c.told[1] == nil && !writtenBefore(t.Run, o) {
			return t.Dated(o) + ", but the key was never written before; " + marks.WithoutProbes
		}
		return t.Phantom(o, c.told[1])
	case anomaly.DoubleSwap:
		if created(o) {
			return fmt.Sprintf("%s and %s: both found the key missing, but no delete came between them", t.Dated(o), t.Dated(c.told[1]))
		}
		return fmt.Sprintf("%s and %s: both replaced the same write of %d", t.Dated(o), t.Dated(c.told[1]), o.Input.At(0))
	case anomaly.Resurrected:
		text := fmt.Sprintf("%s, after %s", t.Dated(o), t.Dated(c.told[1]))
		if early := c.told[2]; early != nil {
			text += fmt.Sprintf(", and before that %s", t.Dated(early))
		}
		return text + ": an overwritten value came back"
	case refused:
		if c.told[1] == nil { // a create, and the key had been missing from the start
			if after := c.told[2]; after != nil {
				return fmt.Sprintf("%s, but after that %s, and nothing had deleted it", t.Dated(o), t.Dated(after))
			}
			return t.Dated(o) + ", but nothing can have written it by then"
		}
		text := fmt.Sprintf("%s, after %s", t.Dated(o), t.Dated(c.told[1]))
		if after := c.told[2]; after != nil {
			return text + fmt.Sprintf(", and after that %s: the expected value was present", t.Dated(after))
		}
		return text + ": no write could have happened in between"
	}
	text := t.NoOrder(c.told)
	if c.atOdds {
		text += ": in every ordering, some read is stale"
	}
	return text
}
