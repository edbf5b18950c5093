package trial

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/failover"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

// A standstill is the longest time in which a minority was away and no other node took over. It is zero if there was none.
type standstill struct{ failover.Standstill }

// longestStandstill prefers one that lasted for the whole failover timeout. A shorter one matters only if the harness gave up
// on it, and no fault of its family caused a failover.
func longestStandstill(run *history.Run) standstill {
	all := failover.Standstills(run, policy.Of(run.Manifest.Claim).Available(), 0)
	return standstill{xslices.Find(all, func(s failover.Standstill) bool {
		return s.Whole || !failedOverUnder(run, s.Fault.Family)
	})}
}

func failedOverUnder(run *history.Run, family string) bool {
	return slices.ContainsFunc(eventsOf(run, history.Failover), func(seen history.Event) bool {
		return slices.ContainsFunc(run.Events, func(e history.Event) bool {
			return e.Type == history.Inject && e.Fault == seen.Fault && e.Family == family
		})
	})
}

// unobservedFailover warns of a wait for a failover that no request could have seen.
func unobservedFailover(run *history.Run) []string {
	fault, found := failover.Unobserved(run)
	if !found {
		return nil
	}
	return []string{fmt.Sprintf("Failover was not tested: during the %s, all updates went to %s. %s",
		fault, plural.And(fault.Nodes), noFailoverAdvice(run.Manifest))}
}

// outage returns the value of a result's NoFailover.
func (s standstill) outage() statistics.Outage {
	if !s.Whole {
		return statistics.Outage{}
	}
	return statistics.Outage{From: s.From, Length: s.Length(), What: s.String()}
}

// warnings say what settles whether the system has to fail over.
func (s standstill) warnings(m history.Manifest) []string {
	claim := policy.Of(m.Claim)
	bound := claim.Bound(guarantee.LongFault)
	breaksClaim := claim.Available() != "" && bound > 0 && s.Length() > bound
	if s.Length() == 0 || breaksClaim {
		return nil
	}
	if !s.Whole {
		return []string{fmt.Sprintf("No failover was seen: %s, and then the wait ended (%s). %s", s, s.GaveUp, policy.FailoverAdvice(m))}
	}
	limit := ""
	if s.GaveUp != "" {
		limit = ": " + s.GaveUp
	}
	return []string{fmt.Sprintf("No node took over from %s on%s. %s", sentence.Seconds(s.From), limit, policy.FailoverAdvice(m))}
}
