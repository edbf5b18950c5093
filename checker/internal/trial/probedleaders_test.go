package trial

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// samplesOf reads a node's samples, each a role (L or F), a term and an applied index, as in "F5@10 L6@12".
func samplesOf(t *testing.T, node, text string) (samples []history.Sample) {
	t.Helper()
	for i, field := range strings.Fields(text) {
		s := history.Sample{Node: node, Time: time.Duration(i) * time.Second}
		s.Leader = field[0] == 'L'
		if _, err := fmt.Sscanf(field[1:], "%d@%d", &s.Term, &s.Applied); err != nil {
			t.Fatal(err)
		}
		samples = append(samples, s)
	}
	return samples
}

func TestSecondLeaderOfATerm(t *testing.T) {
	const agrees, warns, fails = "agrees", "warns", "fails"
	for name, test := range map[string]struct{ second, want string }{
		"elected in the next term":            {"F5@10 L6@12 L6@14", agrees},
		"its term lags":                       {"F5@10 L5@12 L6@14", warns},
		"its term lags after an absence":      {"F3@4 L5@12 L6@14", warns},
		"deposed before it commits":           {"F5@10 L5@12 F7@14", warns},
		"cut off before it commits":           {"F5@10 L5@12 L5@12 L5@12", warns},
		"elected in that term":                {"F4@8 L5@12 F6@14", fails},
		"commits in that term":                {"F5@10 L5@12 L5@14 L6@16", fails},
		"goes on leading, without an index":   {"F5@0 L5@0 L5@0", fails},
		"cut off after its election for that": {"F4@8 L5@8 L5@8", fails},
	} {
		samples := append(samplesOf(t, "n1", "F4@8 L5@10 L5@12"), samplesOf(t, "n2", test.second)...)
		found, got := CheckProbes(runWithProbes(history.Probes{Probed: true, Samples: samples})), agrees
		if len(found.Violations) > 0 {
			got = fails
		} else if len(found.Notes) > 0 {
			got = warns
		}
		if got != test.want {
			t.Errorf("%s: the check %s, with %+v", name, got, found)
		}
	}
}
