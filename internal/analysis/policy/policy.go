// Package policy compiles a claim into the answers that the harness, the nemesis, hunts, models and reports need: which
// anomalies are allowed, which guarantees must be checked, and what a trial must do to exercise those.
//
// Only this package, and the code that reads or displays a claim, may look at the claim's fields.
package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A Policy is a compiled claim. The zero value is that of linearizability.
type Policy struct {
	guarantees            []guarantee.Guarantee
	expect, allow, forbid []anomaly.Name
	known                 []identity.Known
	available             history.Availability
	survives              history.Survival
}

// Of compiles the claim of one workload. An invalid guarantee has only its text, and an invalid known finding is
// left out. [Validate] reports both.
func Of(claim history.Claim) Policy {
	p := Policy{
		expect: anomaliesOf(claim.Expect), allow: anomaliesOf(claim.Allow), forbid: anomaliesOf(claim.Forbid),
		available: usualAvailability(claim.Available),
		survives:  usualSurvival(claim.Survives),
	}
	for _, text := range claim.Guarantees {
		g, _ := guarantee.Parse(text)
		p.guarantees = append(p.guarantees, g)
	}
	if len(claim.Known) > 0 {
		p.known, _ = identity.KnownOf(claim)
	}
	return p
}

// For compiles the part of a target's claim that applies to a workload.
func For(claim history.Claim, workload string) Policy { return Of(claim.For(workload)) }

// All compiles a target's general claim, and those for single workloads.
func All(claim history.Claim) []Policy {
	all := []Policy{Of(claim)}
	for _, workload := range slices.Sorted(maps.Keys(claim.Workloads)) {
		all = append(all, For(claim, workload))
	}
	return all
}

// Guarantees returns the claim's guarantees in its order. The caller must not change them.
func (p Policy) Guarantees() []guarantee.Guarantee { return p.guarantees }

func (p Policy) some(has func(guarantee.Guarantee) bool) bool {
	return slices.ContainsFunc(p.guarantees, has)
}

// Has reports whether the claim has the named guarantee, with or without a bound.
func (p Policy) Has(name string) bool {
	return p.some(func(g guarantee.Guarantee) bool { return g.Name == name })
}

// Levels returns the names of the claimed isolation levels.
func (p Policy) Levels() []string {
	return xslices.FilterMap(p.guarantees, func(g guarantee.Guarantee) (string, bool) { return g.Name, g.IsLevel() })
}

// Needs reports whether one of the guarantees needs a trial to do something.
func (p Policy) Needs(what guarantee.Needs) bool {
	return p.some(func(g guarantee.Guarantee) bool { return g.Needs&what != 0 })
}

// Bound returns the longest bound in time of the guarantees that have a need, or 0.
func (p Policy) Bound(what guarantee.Needs) (longest time.Duration) {
	for _, g := range p.guarantees {
		if g.Needs&what != 0 {
			longest = max(longest, g.Time)
		}
	}
	return longest
}

// Linearizable reports whether the claim is linearizability, apart from the anomalies that it allows by name.
func (p Policy) Linearizable() bool {
	strict := p.some(func(g guarantee.Guarantee) bool { return g.Allows == guarantee.Nothing })
	return len(p.expect) == 0 && (!p.HasConsistency() || strict)
}

// HasConsistency reports whether some guarantee is about what operations return.
func (p Policy) HasConsistency() bool {
	return p.some(func(g guarantee.Guarantee) bool { return g.Allows != guarantee.Unaffected })
}

// OnlyGuarantees reports whether the claim consists of guarantees that are weaker than linearizability, and exceptions.
func (p Policy) OnlyGuarantees() bool { return len(p.expect) == 0 && !p.Linearizable() }

// IgnoresRealTime reports whether the claim consists only of guarantees that say nothing about real time.
func (p Policy) IgnoresRealTime() bool {
	return p.OnlyGuarantees() && !p.some(func(g guarantee.Guarantee) bool { return !g.Timeless })
}

// MayBeLate reports whether the claim can let an update become visible some time after it was acknowledged.
func (p Policy) MayBeLate() bool { return !p.Linearizable() || len(p.allow) > 0 }

// DefersWork reports whether the claim says only that the elements of a set appear in the end. No read is then stale.
func (p Policy) DefersWork() bool {
	aboutReads := p.some(func(g guarantee.Guarantee) bool { return g.Needs&guarantee.LateEffects == 0 && !g.AnyValue })
	return p.Needs(guarantee.LateEffects) && !aboutReads && !p.Forbids(anomaly.StaleRead)
}

// LimitsLoss reports whether a guarantee says which updates may be lost.
func (p Policy) LimitsLoss() bool {
	return p.some(func(g guarantee.Guarantee) bool { return g.LimitsLoss })
}

// Reorders reports whether a replica may replace an update by one that was made earlier.
func (p Policy) Reorders() bool {
	return p.some(func(g guarantee.Guarantee) bool { return g.Reorders })
}

// Available returns the faults under which the system keeps serving, or "" if the claim does not say.
func (p Policy) Available() history.Availability { return p.available }

// Tolerated is like Available, but a system that fails over must serve with a majority even if the claim does not say so.
func (p Policy) Tolerated(failsOver bool) history.Availability {
	if p.available == "" && failsOver {
		return history.WithMajority
	}
	return p.available
}

// Known returns the accepted findings, in a fixed order.
func (p Policy) Known() []identity.Known { return p.known }

// Accepts returns the known finding that has the signature of the ID. Its Text is empty if there is none.
func (p Policy) Accepts(found identity.ID) identity.Known {
	return xslices.Find(p.known, func(k identity.Known) bool { return k.HasSignature() && k.Covers(found) })
}

// Reason returns why the claim accepts the known finding with the given text.
func (p Policy) Reason(finding string) string {
	return xslices.Find(p.known, func(k identity.Known) bool { return k.Text == finding }).Reason
}

// Only returns the policy without the guarantees whose indices are not kept.
func (p Policy) Only(keep func(i int) bool) Policy {
	all := p.guarantees
	p.guarantees = nil
	for i, g := range all {
		if keep(i) {
			p.guarantees = append(p.guarantees, g)
		}
	}
	return p
}

// OnlyExceptions returns linearizability with the policy's exceptions.
func (p Policy) OnlyExceptions() Policy { return Policy{allow: p.allow, forbid: p.forbid} }

// WhenHealthy returns the claim that applies to a run's healthy periods under "linearizable when healthy". For
// transactions, the isolation levels take the place of linearizability.
func (p Policy) WhenHealthy(transactional bool) history.Claim {
	claim := history.Claim{Allow: xslices.Map(p.allow, func(name anomaly.Name) string { return string(name) })}
	if transactional {
		claim.Guarantees = p.Levels()
	}
	if lease := xslices.Find(p.guarantees, func(g guarantee.Guarantee) bool { return g.Needs&guarantee.LongHolds != 0 }); lease.Text != "" {
		claim.Guarantees = append(claim.Guarantees, lease.Text)
	}
	return claim
}

// Allowing returns the claim with an exception for one more anomaly.
func Allowing(claim history.Claim, name string) history.Claim {
	claim.Allow = append(slices.Clip(claim.Allow), name)
	return claim
}

// Validate returns an error if the claim of one workload has an invalid known finding, or names an anomaly that is
// neither built in nor one of the workload's own. System is what the error calls the claim's owner.
func Validate(claim history.Claim, system string, own []anomaly.Name) error {
	anomalies := slices.Concat(anomaly.All, own)
	known, err := identity.KnownOf(claim)
	if err != nil {
		return err
	}
	for _, k := range known {
		if !slices.Contains(anomalies, anomaly.Name(k.Anomaly)) && !strings.HasPrefix(k.Anomaly, identity.Broken) {
			return fmt.Errorf(`invalid known finding %q: %q is no anomaly; copy the "finding" row of a failure`, k.Text, k.Anomaly)
		}
	}
	for _, name := range slices.Concat(claim.Expect, claim.Allow, claim.Forbid) {
		if !slices.Contains(anomalies, anomaly.Name(name)) {
			return fmt.Errorf("the claim of %s expects the unknown anomaly %.80q (available: %q)", system, name, anomalies)
		}
	}
	return claim.Validate() // Two spellings may have become one.
}
