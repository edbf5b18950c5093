package counts

import (
	"slices"
	"strings"
)

// Untested is something that a run did not test, and that the user has not asked for. It is only a fact.
type Untested struct {
	// Text is a clause such as "some operations were not exercised". It has no counts or times, so
	// that those of several runs can be compared.
	Text string `json:"text"`
	// Family is the fault family that Text applies to, if any.
	Family string `json:"family,omitempty"`
	// Feature is the part of a workload that Text applies to, if any, such as "range reads".
	Feature string `json:"feature,omitempty"`
}

// NotTested is what one run or several did not test.
type NotTested []Untested

// String gives each text once, followed by what it applies to: "some operations were not exercised (range reads,
// deletes)". It is empty if the list is.
func (list NotTested) String() string {
	var clauses []string
	subjects := map[string][]string{}
	for _, u := range list {
		if !slices.Contains(clauses, u.Text) {
			clauses = append(clauses, u.Text)
		}
		if name := u.Family + u.Feature; name != "" && !slices.Contains(subjects[u.Text], name) {
			subjects[u.Text] = append(subjects[u.Text], name)
		}
	}
	for i, text := range clauses {
		if names := subjects[text]; len(names) > 0 {
			clauses[i] += " (" + strings.Join(names, ", ") + ")"
		}
	}
	return strings.Join(clauses, "; ")
}

// Skipped is for a family of which no fault could be injected.
func Skipped(family string) Untested {
	return Untested{Text: "some fault families were skipped", Family: family}
}

// Unreached is for a family whose faults were injected, but could not have an effect.
func Unreached(family string) Untested {
	return Untested{Text: "some fault families could not reach the system", Family: family}
}
