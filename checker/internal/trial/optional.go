package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// An OptionalOperation is one that the user has given the client, and what became of it in a trial.
type OptionalOperation struct {
	Kind     history.Kind
	Answered int
	// Failing is a sentence if it was tried often enough, and never answered. It is empty otherwise.
	Failing string
}

// OptionalOperations returns those that a trial has used. A compare-and-set that is always refused is left out, because a
// client does that if its system has none.
func OptionalOperations(run *history.Run) (used []OptionalOperation) {
	m := run.Manifest
	if !m.Defaults.Has(defaults.Tested) || m.Replayed {
		return nil
	}
	faults, healed := run.PhaseBegins(history.Faults), run.Healed()
	for _, kind := range m.Optional {
		operation := OptionalOperation{Kind: kind}
		var tries, withoutFaults, refused int
		var example string
		for o := range run.History.Each() {
			if o.Kind != kind || kvop.IsUnsupported(o) {
				continue
			}
			tries++
			if o.Answered() {
				operation.Answered++
				continue
			}
			if opclass.IsRefused(o) {
				refused++
			}
			if o.Complete < faults || o.Invoke >= healed {
				withoutFaults++
				example = o.Error
			}
		}
		declines := m.Kinds.Of(kind).Compares && refused == tries
		switch {
		case operation.Answered > 0:
			used = append(used, operation)
		case withoutFaults > 0 && tries >= minUnanswered && !declines:
			operation.Failing = fmt.Sprintf("None of %s succeeded, also without faults; example error: %s. Fix that operation of the client, or remove it.",
				plural.Count(tries, string(kind)+" operation"), sentence.OneLine(example))
			used = append(used, operation)
		}
	}
	return used
}
