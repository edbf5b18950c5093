package clientload

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

func TestConclude(t *testing.T) {
	for _, test := range []struct {
		err      error
		outcome  history.Outcome
		text     string
		observed bool // whether the output is kept
	}{
		{nil, history.OK, "", true},
		{session.ErrPrecondition, history.Fail, "", true},
		{fmt.Errorf("dial: %w", session.Definite(errors.New("refused"))), history.Fail, "dial: refused", false},
		{errors.New("reset"), history.Info, "reset", false},
		{errors.New(""), history.Info, "error with an empty message", false},
	} {
		var o history.Operation
		session.Conclude(&o, history.Ints(7), test.err)
		if o.Outcome != test.outcome || o.Error != test.text || (len(o.Output.Ints()) == 1) != test.observed {
			t.Errorf("after the error %v, got %+v", test.err, o)
		}
	}
}
