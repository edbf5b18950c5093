package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLinksOfNamedClients(t *testing.T) {
	injected := playRoles(t, "partition:clients-n5,n6:reset")
	for _, e := range injected {
		if want := []string{"clients>n5", "clients>n6", "n5>clients", "n6>clients"}; !slices.Equal(slices.Sorted(slices.Values(e.Links)), want) {
			t.Errorf("the links are %q, want %q", e.Links, want)
		}
	}
	if len(injected) == 0 {
		t.Error("no fault was injected")
	}
}

func TestExactClockOffset(t *testing.T) {
	injected := playRoles(t, "clock:n2:offset=-1h")
	for _, e := range injected {
		if e.Clock.Offset != -time.Hour || e.Clock.Drift != 0 {
			t.Errorf("the clock is %+v, want an offset of -1h", *e.Clock)
		}
	}
	if len(injected) == 0 {
		t.Error("no fault was injected")
	}
	for text, want := range map[string]string{
		"kill:offset=1s":            "only to a clock that jumps",
		"clock:drift:offset=1s":     "only to a clock that jumps",
		"clock:offset=0s":           "needs a duration",
		"clock:offset=4000d":        "at most 10 years",
		"clock:offset=1s:offset=2s": "given twice",
	} {
		if _, err := Parse(text, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
