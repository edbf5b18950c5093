package nemesis

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

func TestRequested(t *testing.T) {
	for _, test := range []struct {
		text       string
		want       requested.Family
		all, timed bool
	}{
		{"kill,overlap", requested.Family{Name: "kill", Named: true}, false, false},
		{"all", requested.Family{Name: "clock"}, true, false},
		{"all,clock:leader", requested.Family{Name: "clock", Named: true}, true, false},
		{"all,wipe", requested.Family{Name: "wipe", Named: true}, true, false},
		{"clock:if-supported", requested.Family{Name: "clock", Named: true, IfSupported: true}, false, false},
		{"clock:if-supported,clock:one", requested.Family{Name: "clock", Named: true}, false, false},
		{"pause:for=2s", requested.Family{Name: "pause", Named: true}, false, true},
		{`kill@log:"a,pause"`, requested.Family{Name: "kill", Named: true}, false, true},
	} {
		parsed, err := Parse(test.text, 0)
		if err != nil {
			t.Fatal(err)
		}
		got := parsed.(Schedule).Requested()
		isWanted := func(f requested.Family) bool {
			return f.Name == test.want.Name && f.Named == test.want.Named && f.IfSupported == test.want.IfSupported
		}
		if !slices.ContainsFunc(got.Families(), isWanted) || got.All != test.all || got.Timed != test.timed {
			t.Errorf("%s: got %+v", test.text, got)
		}
	}
}
