package checker

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Validate returns an error if the model is or contains a [ModelOf] that cannot check any history, because it lacks a
// function or expects other inputs and outputs than [Call] and [Answer]. It calls the model with an empty operation.
func (m Model) Validate() error {
	for _, part := range m.parts {
		if err := part.Validate(); err != nil {
			return err
		}
	}
	users := m.users
	switch steps := users.Step != nil || users.StepContext != nil; {
	case users.Init == nil && !steps: // it is no ModelOf
		return nil
	case users.Init == nil || !steps:
		return fmt.Errorf("model %s must set Init and either Step or StepContext", m)
	}
	call, answer := Call{}, Answer{Outcome: history.OK}
	err := errors.Join(
		wrongType(func() { users.Partition([]porcupine.Operation{{Input: call, Output: answer}}) }),
		wrongType(func() { users.Step(users.Init(), call, answer) }),
		wrongType(func() { users.StepContext(context.Background(), users.Init(), call, answer) }),
	)
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return fmt.Errorf("model %s must take a checker.Call and a checker.Answer (%s); to keep its own types, use rashomontest.Porcupine", m, first)
	}
	return nil
}

// wrongType returns the panic of f if that takes a Call or an Answer for something else. Any other panic may be due to
// the empty operation or to a function that is not set.
func wrongType(f func()) (err error) {
	defer func() {
		if failed, ok := recover().(*runtime.TypeAssertionError); ok && (strings.Contains(failed.Error(), "checker.Call") || strings.Contains(failed.Error(), "checker.Answer")) {
			err = failed
		}
	}()
	f()
	return nil
}
