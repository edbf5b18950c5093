package sets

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
)

// text tells of it.
func (c candidate) text(t sentence.Teller) string {
	switch {
	case len(c.alike) > 1:
		return c.severalText(t)
	case c.disorder:
		return t.NoOrder(c.told) + ": in every ordering, some read is stale"
	case c.anomaly == anomaly.StaleRead:
		return t.Stale(c.told[0], c.told[1])
	case c.anomaly == anomaly.Resurrected:
		return t.Lost(c.told[0], c.told[1], "the remove")
	case c.anomaly == anomaly.LostCommit && c.told[1].Kind == history.Add:
		return t.Lost(c.told[0], c.told[1], "the element")
	case c.anomaly == anomaly.LostCommit:
		return t.Lost(c.told[0], c.told[1], "the element") + t.Dirty(c.told[2])
	}
	return t.Phantom(c.told[0], c.told[1])
}

// severalText tells of a read in which several elements are wrong in the same way, and
// of one of them in full.
func (c candidate) severalText(t sentence.Teller) string {
	read, known := c.told[0], c.told[1]
	saw := fmt.Sprintf("p%d's read of %s%s%s", read.Process, t.Name(read.Kind), sentence.Through(read), t.When(read, read.Invoke))
	if c.anomaly == anomaly.PhantomRead {
		return fmt.Sprintf("%s returned %d elements that could not have been added by then, %s: it returned %d, %s",
			saw, len(c.alike), sentence.Few(c.alike), c.alike[0], t.Nowhere(read, known))
	}
	what := "%d acknowledged elements"
	if known.Kind == history.ReadAll {
		what = "%d elements that had been read"
	}
	missed := fmt.Sprintf("%s is missing "+what+", %s", saw, len(c.alike), sentence.Few(c.alike))
	if c.anomaly == anomaly.LostCommit {
		return fmt.Sprintf("%s, and no later read returned them: they are lost; %s%s", missed, t.Had(known), t.At(known.Complete)) + t.Dirty(c.told[2])
	}
	return fmt.Sprintf("%s; it was invoked%s%s", missed, strings.TrimPrefix(t.After(read.Invoke-known.Complete), ","), t.Had(known))
}

// witnessed makes the operations told the witness. Reads are restricted to the elements
// that matter: if the whole is linearizable, then so is the part that is about these.
func (c candidate) witnessed(key string) model.Candidate {
	made := model.Candidate{Anomaly: c.anomaly, Key: key, Told: c.told, Elements: c.elements, Text: c.text, During: sentence.SpanOf(c.told...)}
	if !c.disorder && c.anomaly != anomaly.PhantomRead {
		made.During = sentence.SpanOf(c.told[:2]...)
	}
	if c.anomaly != anomaly.LostCommit && c.anomaly != anomaly.Resurrected { // any node may have held what is lost
		made.Nodes = sentence.Nodes(c.told...)
	}
	var steps []*step
	told := slices.DeleteFunc(slices.Clone(c.told), func(o *history.Operation) bool { return o == nil })
	slices.SortStableFunc(told, func(a, b *history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	for _, o := range told {
		part := *o
		if o.Kind == history.ReadAll {
			part.Output = only(o.Output, c.elements)
		}
		s := &step{call: o.Invoke, ret: model.Returns(o), kind: o.Kind}
		values := part.Input.Ints()
		if o.Kind == history.ReadAll {
			values = part.Output.Ints()
		}
		for i, number := range c.elements {
			if slices.Contains(values, number) {
				s.has |= 1 << i
			}
		}
		steps = append(steps, s)
		made.Abridge(o, part)
	}
	return model.ByWitness[contents](made, func([]history.Operation) []*step { return steps })
}

// contents says which of a candidate's elements, maxContents at most, a set holds.
type contents uint64

const maxContents = 64

// A step adds or removes what it has, or has seen exactly that.
type step struct {
	call, ret time.Duration
	kind      history.Kind
	has       contents
}

func (s *step) Interval() (call, ret time.Duration) { return s.call, s.ret }

func (s *step) Apply(held contents) (contents, bool) {
	switch s.kind {
	case history.Add:
		return held | s.has, true
	case history.Remove:
		return held &^ s.has, true
	}
	return held, held == s.has
}
