package triggers

import (
	"slices"
	"testing"
	"time"
)

func TestTakeovers(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	lines := map[string][]Line{
		"n1": {{"no leader", at(1)}, {"in charge", at(2)}, {"compacting", at(3)}, {"no leader", at(11)}, {"following", at(12)}},
		"n2": {{"no leader", at(1)}, {"following", at(2)}, {"no leader", at(11)}, {"in charge", at(12)}, {"compacting", at(25)}},
	}
	var takeovers Takeovers
	takeovers.Add([][]string{OnlyOf(lines, "n1", at(0), at(10))})
	if got := takeovers.Lines(); len(got) > 0 {
		t.Errorf("after one election, got %q", got)
	}
	takeovers.Add([][]string{OnlyOf(lines, "n2", at(10), at(20))})
	if got := takeovers.Lines(); !slices.Equal(got, []string{"in charge"}) {
		t.Errorf("after two elections, got %q", got)
	}
}
