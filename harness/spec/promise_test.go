package spec

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAPNeedsAPromise(t *testing.T) {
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
		_, err := catalogOf(target).Resolve(t.Context(), Trial{Target: "store", Allow: test.allow})
		if (err != nil) != test.asks || test.asks && !strings.Contains(err.Error(), "What does the system promise?") {
			t.Errorf("%s: got %v", test.name, err)
		}
	}
}
