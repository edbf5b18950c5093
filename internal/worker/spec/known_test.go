package spec

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestMisspelledEventOfAKnownFinding(t *testing.T) {
	target := harness.Target{
		Faults: []harness.Fault{{Family: history.Family{Name: "readonly"}}},
		Claim: history.Claim{Known: map[string]string{
			"stale read after clock and pouse":    "bug 1",
			"lost commit after kill and readonly": "bug 2",
			"lost commit after restart":           "bug 3",
		}},
	}
	notes := Catalog{}.unknownEvents(target)
	if len(notes) != 1 || !strings.HasPrefix(notes[0], `"pouse"`) {
		t.Errorf("got %q, want one note about pouse", notes)
	}
}
