package queues

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// TotalForms are what Porcupine may be asked about a witness of a queue without order: whether it
// is possible, and whether it still is if the queue is empty in the end.
func TotalForms(witness []history.Operation) []model.Form {
	end := history.Operation{Kind: history.Dequeue, Outcome: history.OK}
	for _, o := range witness {
		end.Invoke = max(end.Invoke, o.Invoke+1, o.Complete+1)
	}
	end.Complete = end.Invoke
	var forms []model.Form
	for _, operations := range [][]history.Operation{witness, append(slices.Clone(witness), end)} {
		steps, of := newTotalSteps(operations), map[*totalStep]*history.Operation{}
		for i, s := range steps {
			of[s] = &operations[i]
		}
		forms = append(forms, model.FormOf[totalState](steps, func(s *totalStep) (*history.Operation, string) { return of[s], model.Words(of[s]) }))
	}
	return forms
}
