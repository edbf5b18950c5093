package versions

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Forms are what Porcupine may be asked about a witness: whether an order explains the versions,
// and whether one explains values, too.
func Forms(witness []history.Operation) []model.Form {
	steps := newVersions("", model.Pointers(witness)).steps
	var dated []*ordered
	for _, s := range steps {
		if s.version != history.NoVersion {
			dated = append(dated, &ordered{s})
		}
	}
	return []model.Form{
		model.FormOf[state](dated, func(s *ordered) (*history.Operation, string) { return s.Operation, model.Words(s.Operation) }),
		model.FormOf[state](steps, func(s *step) (*history.Operation, string) { return s.Operation, model.Words(s.Operation) }),
	}
}

// String is what the register holds.
func (s state) String() string {
	text := "nothing"
	if s.some {
		text = fmt.Sprint(s.value)
	}
	if s.exact {
		text += fmt.Sprintf(" at version %d", s.next-1)
	}
	return text
}
