package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Form is a witness as Porcupine is asked about it, to be drawn.
type Form struct {
	Model      porcupine.Model
	Operations []porcupine.Operation
}

// FormOf is of a model's own steps, each of which stands for an operation, and says what it does.
func FormOf[S comparable, T court.Transition[S]](steps []T, tell func(T) (*history.Operation, string)) Form {
	form := Form{court.Model[S, T](), court.Entries[S](steps)}
	form.Model.DescribeOperation = func(input, _ any) string {
		_, text := tell(input.(T))
		return text
	}
	for i, step := range steps {
		o, _ := tell(step)
		form.Operations[i].ClientId, form.Operations[i].Metadata = o.Process, o
	}
	return form
}

// Words are an operation's kind, input and output: "read → 3 41".
func Words(o *history.Operation) string {
	text := string(o.Kind)
	if !o.Input.IsNone() {
		text += fmt.Sprintf(" %v", o.Input)
	}
	switch {
	case o.Outcome != history.OK:
		text += " → " + o.Outcome.String()
	case !o.Output.IsNone():
		text += fmt.Sprintf(" → %v", o.Output)
	}
	return text
}
