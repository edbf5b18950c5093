package verdicts

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	table "github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	staleRead   = string(anomaly.StaleRead)
	lostCommit  = string(anomaly.LostCommit)
	diverged    = string(anomaly.Diverged)
	resurrected = string(anomaly.Resurrected)
	duplicated  = string(anomaly.DuplicateElements)
)

// A claim is one column of the matrix.
type claim struct {
	name string
	history.Claim
	needs     feature
	guarantee *guarantee // nil if the claim only lists anomalies
}

func claimsFor(w workload) []claim {
	stale := append([]string{staleRead}, w.ofStale...)
	loss := append([]string{lostCommit}, w.ofLoss...)
	both := slices.Concat(stale, loss)
	claims := []claim{
		{name: "default"},
		{name: "expect stale", Claim: history.Claim{Expect: stale}},
		{name: "allow loss", Claim: history.Claim{Allow: loss}},
		{name: "expect both", Claim: history.Claim{Expect: both}},
		{name: "forbid loss", Claim: history.Claim{Expect: stale, Forbid: []string{lostCommit}}, needs: accounted},
		{name: "allow divergence", Claim: history.Claim{Expect: stale, Allow: []string{diverged}}, needs: readBack},
		{name: "forbid resurrection", Claim: history.Claim{Expect: both, Forbid: []string{resurrected}}, needs: deletes | readBack},
		{name: "forbid duplicates", Claim: history.Claim{Expect: both, Forbid: []string{duplicated}}, needs: sets},
		{name: "every node answers", Claim: history.Claim{Expect: both, Available: history.OnEveryNode}},
	}
	for _, g := range matrixGuarantees {
		if g.text == history.Causal && w.has(registers) {
			g = guarantee{history.Causal, registers, truth.notSequential, lossAllowed}
		}
		claims = append(claims, claim{name: g.text, Claim: history.Claim{Guarantees: []string{g.text}}, needs: g.needs, guarantee: &g})
	}
	return claims
}

func (c claim) allows(name string) bool {
	return slices.Contains(c.Expect, name) || slices.Contains(c.Allow, name)
}

func (c claim) forbids(name string) bool { return slices.Contains(c.Forbid, name) }

func (c claim) loss() lossPolicy {
	switch {
	case c.guarantee != nil:
		return c.guarantee.loss
	case c.allows(lostCommit):
		return lossAllowed
	default:
		return lossFails
	}
}

// breaches returns what the store did that the claim does not permit. One that is evident must
// fail the trial, and the trial must pass if all are absent.
func (c claim) breaches(t truth) map[string]fact {
	// The harness waits for a node only if a read or an update hangs in the recovery phase. Opening a watch is neither.
	// A node that never served such a request may have a role without them.
	awaited := t.hungInRecovery && t.servedBeforeHang && (t.workload.name != "watch" || t.store.defect.hangs == updates)
	found := map[string]fact{
		"a node hung":        factOf(t.hung, awaited),
		"a replica diverged": c.divergence(t),
	}
	if c.Available == history.OnEveryNode {
		found["a running node refused"] = factOf(false, t.refused)
	}
	if c.loss() == lossFails && !t.garbled() {
		found["updates were lost"] = t.lost.fact()
	}
	if c.forbids(resurrected) {
		found["deleted data returned"] = max(t.resurrected(), min(t.diverged.fact(), obscure))
	}
	if c.guarantee != nil && c.loss() == lossAllowed && len(t.lost.all) > 0 {
		byFailover := t.store.defect.splitBrain > 0
		lostAll := t.store.defect.name == "empty restart" && t.workload.name == "set"
		found["no failover explains a loss"] = factOf(!byFailover, lostAll)
	}
	if t.workload.has(sets) && !c.allows(duplicated) {
		found["an element appeared twice"] = factOf(false, t.readTwice)
	}
	if c.guarantee != nil {
		found["the guarantee was broken"] = c.guarantee.broken(t)
		// A guarantee admits anomalies of order. Duplicates, wrong totals and wrong revisions need not count as such.
		wrongRevisions := t.workload.revisions && t.sideEffects() != absent
		found["a read returned an impossible state"] = factOf(t.readTwice || t.garbled() || wrongRevisions, false)
		// These guarantees admit only lag in transactions, which need an isolation level to allow more.
		parsed, _ := table.Parse(c.guarantee.text)
		if t.workload.has(isolation) && (parsed.Name == history.Converges || parsed.Name == history.LastWriterWins) {
			found["transactions were lost or not serializable"] = min(t.notSnapshot(), obscure)
		}
		return found
	}
	for name := range t.violations {
		found[string(name)] = factOf(false, !c.allows(string(name)))
	}
	found["reads were stale"] = c.staleness(t)
	found["the damage has other names"] = t.sideEffects()
	if !t.workload.has(isolation) && len(t.lost.all) == 0 {
		found["a range showed half a transaction"] = t.fractured
	}
	return found
}

func (c claim) divergence(t truth) fact {
	if c.allows(diverged) {
		return absent
	}
	return t.diverged.fact()
}

func (c claim) staleness(t truth) fact {
	switch {
	case c.allows(staleRead):
		return absent
	case !c.allows(lostCommit):
		return t.notLinearizable()
	case t.reordered() != absent, t.workload.has(isolation):
		// Loss may explain the same reads, and transactions have other names for them.
		return min(t.stale(), obscure)
	default:
		return t.stale()
	}
}

// sideEffects is obscure where the rules leave open what else the damage is called: the conditions of
// updates, revisions and snapshots of several keys can all contradict a lost update.
func (t truth) sideEffects() fact {
	w := t.workload
	switch {
	case t.readTwice:
		return obscure
	case !w.has(accounted):
		return t.reordered()
	case w.has(deletes | severalKeys):
		return min(t.notSnapshot(), obscure)
	case w.has(deletes) && !w.has(readBack):
		return factOf(t.store.defect.splitBrain > 0, false)
	default:
		return absent
	}
}
