package session

import (
	"cmp"
	"errors"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
)

// ErrPrecondition is harness.ErrPrecondition.
var ErrPrecondition = Definite(errors.New("the precondition did not hold"))

// Definite implements harness.Definite.
func Definite(err error) error {
	if err == nil {
		return nil
	}
	return &definite{err}
}

type definite struct{ error }

func (d *definite) Unwrap() error { return d.error }

// IsDefinite implements harness.IsDefinite.
func IsDefinite(err error) bool {
	return errors.As(err, new(*definite))
}

// Conclude sets the operation's outcome, and its output or error.
func Conclude(o *history.Operation, output history.Value, err error) {
	if long := output.Recordable(); long != nil {
		output, err = history.Value{}, cmp.Or(err, long)
	}
	o.Outcome = outcomeOf(err)
	if refused := o.Outcome == history.Fail && errors.Is(err, ErrPrecondition); err == nil || refused {
		o.Output = output
	} else {
		o.Error = cmp.Or(corrupt.Text(err), "error with an empty message") // a refusal has none
	}
}

func outcomeOf(err error) history.Outcome {
	switch {
	case err == nil:
		return history.OK
	case IsDefinite(err):
		return history.Fail
	default:
		return history.Info
	}
}
