package policy

import (
	"reflect"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestRespell(t *testing.T) {
	own := []anomaly.Name{"Torn Row"}
	written := history.Claim{
		Guarantees: []string{"Exactly Once", "Stale by at most 500 MS", "loses-at-most  1 m", "Stale By At Most 2 Versions", ":PL-2", "read-atomic"},
		Expect:     []string{"Stale Read"}, Allow: []string{"g2-ITEM", "Torn Row"}, Forbid: []string{"lost_commit"}, Available: "Every Node",
	}
	want := history.Claim{
		Guarantees: []string{"exactly once", "stale by at most 500ms", "loses at most 1m", "stale by at most 2 versions", ":PL-2", "read-atomic"},
		Expect:     []string{"stale read"}, Allow: []string{"G2-item", "Torn Row"}, Forbid: []string{"lost commit"}, Available: history.OnEveryNode,
	}
	if got := Respell(written, own); !reflect.DeepEqual(got, want) || written.Validate() != nil {
		t.Errorf("got %+v, and the error %v", got, written.Validate())
	}
	if p := Of(written); p.Available() != history.OnEveryNode || p.Guarantees()[0].Name != "exactly once" {
		t.Errorf("a claim that was not respelled compiles to %+v", p)
	}
	for name, invalid := range map[string]history.Claim{
		"negative bound": {Guarantees: []string{"converges within -5 s"}},
		"two numbers":    {Guarantees: []string{"converges within 1 5s"}},
		"long guarantee": {Guarantees: []string{"converges within " + strings.Repeat("1s", 200)}},
		"long list":      {Guarantees: strings.Fields(strings.Repeat("causal ", 1000))},
		"availability":   {Available: "-"},
		"contradiction":  {Allow: []string{"Stale Read"}, Forbid: []string{"stale-read"}},
	} {
		if Validate(Respell(invalid, nil), "store", nil) == nil {
			t.Errorf("%s: the claim was accepted", name)
		}
	}
}
