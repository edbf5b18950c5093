package spec

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAPAloneIsNoted(t *testing.T) {
	for _, test := range []struct {
		name, file string
		claim      history.Claim
		allow      []string
		asks       bool
	}{
		{name: "AP alone", file: "store.yaml", claim: history.Claim{CAP: "AP"}, asks: true},
		{name: "CP alone", file: "store.yaml", claim: history.Claim{CAP: "CP"}},
		{name: "a guarantee", file: "store.yaml", claim: history.Claim{CAP: "AP", Guarantees: []string{"linearizable"}}},
		{name: "an anomaly", file: "store.yaml", claim: history.Claim{CAP: "AP", Expect: []string{"stale read"}}},
		{name: "a flag", file: "store.yaml", claim: history.Claim{CAP: "AP"}, allow: []string{"stale read"}},
		{name: "a target in Go", claim: history.Claim{CAP: "AP"}},
	} {
		target := store
		target.File, target.Claim = test.file, test.claim
		trial, err := catalogOf(target).Resolve(t.Context(), Trial{Target: "store", Allow: test.allow})
		if err != nil || slices.Contains(trial.Target.Notes, onlyAPNote) != test.asks {
			t.Errorf("%s: got %q, %v", test.name, trial.Target.Notes, err)
		}
	}
}
