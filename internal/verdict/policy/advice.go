package policy

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// FailoverAdvice returns sentences on the settings that decide whether a system without a failover passes.
func FailoverAdvice(m history.Manifest) string {
	available, none := "available: majority", "failover: false"
	if m.OfSystem {
		available, none = `Available: "majority"`, "NoFailover"
	}
	claim := Of(m.Claim)
	needs := available + ` and a bound such as "unavailable for at most 15s"`
	if bounded := claim.Needs(guarantee.LongFault); bounded && claim.Available() == "" {
		needs = available + " beside the bound"
	} else if bounded {
		needs = "a bound that is shorter than the failover timeout"
	}
	return fmt.Sprintf("If the system should fail over, claim %s. Otherwise set %s.", needs, none)
}
