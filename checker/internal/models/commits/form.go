package commits

import (
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Forms are what Porcupine may be asked about a witness: whether all answers are of one decision,
// and whether the last one can be at all.
func Forms(witness []history.Operation) []model.Form {
	var forms []model.Form
	for _, together := range []bool{true, false} {
		var steps []*step
		for i := range witness {
			a := answer{&witness[i], history.NotDecided, witness[i].Kind == history.Decisions, nil}
			switch {
			case a.own && a.Output.Len() > 1:
				a.decision = a.Output.At(1)
			case !a.own && a.Outcome == history.OK:
				a.decision = history.DecidedCommit
			case !a.own:
				a.decision = history.DecidedAbort
			}
			steps = append(steps, &step{&a, together || i < len(witness)-1})
		}
		forms = append(forms, model.FormOf[int64](steps, func(s *step) (*history.Operation, string) {
			return s.Operation, string(s.Kind) + " → " + did[s.decision]
		}))
	}
	return forms
}
