package nodetest

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
)

// A trial that tested nothing shows nothing.
func TestShows(t *testing.T) {
	skewed := checker.Result{AsClaimed: checker.AsClaimed, Violations: []anomaly.Violation{{Anomaly: anomaly.G2Item}}}
	for _, test := range []struct {
		result checker.Result
		want   []anomaly.Name
		shows  bool
	}{
		{checker.Result{AsClaimed: checker.Undecided}, nil, false},
		{skewed, nil, true},
		{checker.Result{AsClaimed: checker.AsClaimed}, []anomaly.Name{anomaly.G2Item}, false},
		{skewed, []anomaly.Name{anomaly.G2Item}, true},
		{skewed, []anomaly.Name{anomaly.LostUpdate}, false},
	} {
		if Shows(test.result, test.want...) != test.shows {
			t.Errorf("%s, %v: want %t for %q", test.result.AsClaimed, test.result.Violations, test.shows, test.want)
		}
	}
}
