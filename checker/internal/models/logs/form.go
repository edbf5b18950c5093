package logs

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Forms are what Porcupine may be asked about a witness, which is about two entries at most:
// whether an order explains it, and whether entries that a read shows are neighbours.
func Forms(witness []history.Operation, omissions []anomaly.Omission) []model.Form {
	l, err := newLog("", model.Pointers(witness))
	if err != nil || len(l.entries) > len(contents{}) {
		return nil
	}
	steps := stepsOf(witness, omissions, l.entries)
	forms := []model.Form{model.FormOf[contents](steps, func(s step) (*history.Operation, string) {
		return s.Operation, model.Words(s.Operation)
	})}
	for _, r := range l.reads {
		for i := 1; i < r.len(); i++ {
			before, _ := r.at(i - 1)
			after, _ := r.at(i)
			forms = append(forms, model.FormOf[int64]([]neighbours{{r.Operation, before, after}}, func(n neighbours) (*history.Operation, string) {
				return n.Operation, model.Words(n.Operation)
			}))
		}
	}
	return forms
}
