package reports

import (
	"testing"

	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// What is undecided may be a violation, or none.
func TestCampaignIntervals(t *testing.T) {
	for _, test := range []struct {
		tally campaign.Tally
		want  string // not as claimed
	}{
		{campaign.Tally{Trials: 50}, "0\n0–7.1 %"},
		{campaign.Tally{Trials: 50, Undecided: 50}, "0\n0–100 %"},
		{campaign.Tally{Trials: 50, Broken: 1, Undecided: 10}, "1\n0.3–35.2 %"},
		{campaign.Tally{Failures: 3}, view.Unmeasured},
	} {
		if got := campaignRow(test.tally)[4]; got != test.want {
			t.Errorf("%+v: %q, want %q", test.tally, got, test.want)
		}
	}
}
