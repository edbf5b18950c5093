package view

import (
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/reports/internal/fixture"
)

// An order alone is not drawn as time.
func TestUntimedRun(t *testing.T) {
	e := fixture.Explored(10)
	for _, untimed := range []bool{false, true} {
		e.Run.History.Untimed = untimed
		if drawn, err := newWholeRun(e.Run, Enter(e)); err != nil || (drawn == nil) != untimed {
			t.Errorf("untimed %t: %v, %v", untimed, drawn, err)
		}
	}
}

// Errors beyond those that are told apart are not taken for one of these.
func TestManyErrors(t *testing.T) {
	p := packing{sides: statistics.SidesOf(&history.Run{})}
	for i := range maxDrawnErrors + 2 {
		p.add(&history.Operation{Process: i, Error: fmt.Sprint("error ", i)})
	}
	if n, last := len(p.packed.Errors), p.packed.Errors[p.operations[maxDrawnErrors+1].fail]; n != maxDrawnErrors+1 || last != "other error (see history.jsonl)" {
		t.Errorf("%d errors, the last of which is %q", n, last)
	}
}
