package limits

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

func claiming(guarantees ...string) policy.Policy {
	return policy.Of(history.Claim{Guarantees: guarantees})
}

func TestCatchUp(t *testing.T) {
	lagging := policy.Of(history.Claim{Allow: []string{"stale read"}})
	for name, c := range map[string]struct {
		limits   Limits
		disagree bool
		want     time.Duration
	}{
		"real time":         {Limits{Policy: lagging}, true, 10 * time.Second},
		"linearizable":      {Limits{Virtual: true}, true, 10 * time.Second},
		"replicas disagree": {Limits{Virtual: true, Policy: lagging}, true, 5 * time.Minute},
		"all lack updates":  {Limits{Virtual: true, Policy: lagging}, false, 90 * time.Second},
		"requested":         {Limits{Virtual: true, Policy: lagging, Requested: history.Timeouts{Settle: time.Second}}, true, time.Second},
	} {
		if got := c.limits.CatchUp(c.disagree); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestOutlasted(t *testing.T) {
	for name, c := range map[string]struct {
		limits Limits
		want   time.Duration
	}{
		"short":           {Limits{Policy: claiming("converges within 5s")}, 5 * time.Second},
		"long":            {Limits{Policy: claiming("converges within 2m")}, 0},
		"long, simulated": {Limits{Policy: claiming("converges within 2m"), Virtual: true}, 2 * time.Minute},
		"fixed timing":    {Limits{Policy: claiming("converges within 5s"), Requested: history.Timeouts{Settle: time.Second}}, 0},
	} {
		if got := c.limits.Outlasted(guarantee.CalmForBound); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
