package locks

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// FormOf is what Porcupine is asked about a witness. What ends a hold is an operation of its own.
func FormOf(reentrant bool, witness []history.Operation) model.Form {
	return model.FormOf[state](newSteps(reentrant, witness), func(s *step) (*history.Operation, string) {
		if s.end > 0 {
			return s.of, "no longer holds the lock"
		}
		return s.of, model.Words(s.of)
	})
}

// String says which hold it is in.
func (s state) String() string {
	switch {
	case s.holder == 0:
		return "free"
	case s.granted.known:
		return fmt.Sprintf("held with token %d", s.granted.number)
	}
	return "held"
}
