package command

import (
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/hunting"
)

// findings derives the exit code and the JSON document from the result of a hunt.
type findings struct{ hunting.Result }

// conclude returns the error that selects the exit code.
func (f findings) conclude() error {
	switch notRun := frequency.Total(f.NotRun); {
	case f.Conformance() == checker.NotAsClaimed:
		return ErrNotAsClaimed
	case notRun > 0 && f.Trials == 0:
		return failureError{errors.New("no trial could be run")}
	case notRun > 0:
		return failureError{fmt.Errorf("%d of %d trials could not be run", notRun, f.Trials+notRun)}
	case f.Conformance() != checker.AsClaimed:
		return ErrUndecided
	}
	return nil
}
