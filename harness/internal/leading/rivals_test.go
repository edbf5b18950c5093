package leading

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

func TestOnlyRivalsInOneTermShareIt(t *testing.T) {
	first := pacing.Leadership{Node: "n1", Term: 3}
	for name, c := range map[string]struct {
		second        pacing.Leadership
		comparesTerms bool
		want          history.EventType
	}{
		"one term":       {pacing.Leadership{Node: "n2", Term: 3}, true, leadership.SharedTermEvent},
		"deposed":        {pacing.Leadership{Node: "n2", Term: 4}, true, leadership.RivalsEvent},
		"unnamed shards": {pacing.Leadership{Node: "n2", Term: 3}, false, leadership.RivalsEvent},
		"another shard":  {pacing.Leadership{Node: "n2", Shard: "b", Term: 3}, true, ""},
	} {
		rivals := Rivals{Together: func(_, _ string) bool { return true }, ComparesTerms: c.comparesTerms}
		var got history.EventType
		for _, found := range rivals.of([]pacing.Leadership{first, c.second}) {
			got = found.event().Type
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
