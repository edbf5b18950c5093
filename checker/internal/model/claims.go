package model

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// broader maps an anomaly to the one that it is a special case of.
var broader = map[anomaly.Name]anomaly.Name{
	anomaly.DirtyRead:     anomaly.StaleRead,
	anomaly.LostUpdate:    anomaly.GSingle,
	anomaly.FracturedRead: anomaly.GSingle,
}

// Exception reports whether Claim.Allow or Claim.Forbid covers the anomaly, and whether it is
// allowed. Its own name takes precedence over a broader one, and Forbid over Allow.
func Exception(claim history.Claim, name anomaly.Name) (allowed, covered bool) {
	for ; name != ""; name = broader[name] {
		if slices.Contains(claim.Forbid, string(name)) {
			return false, true
		}
		if slices.Contains(claim.Allow, string(name)) {
			return true, true
		}
	}
	return false, false
}

// ofOrder are the anomalies that a guarantee weaker than linearizability may allow: they
// are about which value was seen when, and not about one that nobody wrote.
var ofOrder = []anomaly.Name{anomaly.StaleRead, anomaly.DirtyRead, anomaly.LostCommit, anomaly.DoubleSwap, anomaly.Resurrected, anomaly.Disorder}

// ofFailover are the anomalies of a system that has two primaries for a while, or that continues
// from an earlier state. Neither invents data or reveals an aborted transaction.
var ofFailover = slices.Concat(ofOrder, []anomaly.Name{
	anomaly.OutOfOrder, anomaly.DequeuedTwice,
	anomaly.HeldTwice, anomaly.NotHeld, anomaly.TokenWentBack, anomaly.FenceBroken, anomaly.DuplicateID,
	anomaly.OffsetWentBack, anomaly.OffsetReused, anomaly.PollSkipped, anomaly.PollWentBack,
	anomaly.SplitDecision, anomaly.DecisionReversed,
	anomaly.WrongResult, anomaly.RevisionReused, anomaly.RevisionWentBack, anomaly.InconsistentSnapshot,
	anomaly.MissedEvent, anomaly.DuplicateEvent, anomaly.EventOutOfOrder, anomaly.EventWentBack,
	anomaly.EarlyEvent, anomaly.EarlyProgress, anomaly.WatchStalled, anomaly.EarlyExpiry,
	anomaly.LostUpdate, anomaly.FracturedRead, anomaly.Vanished, anomaly.CausalityViolation, anomaly.IncompatibleOrder,
}, cycles())

// cycles returns the names of all dependency cycles.
func cycles() (names []anomaly.Name) {
	for _, name := range []anomaly.Name{anomaly.G0, anomaly.G1c, anomaly.GSingle, anomaly.GNonadjacent, anomaly.G2Item} {
		names = append(names, name, name.InSessions(), name.InRealTime())
	}
	return names
}

// Bounded reports whether one of the claim's guarantees allows the anomaly within limits, which
// the check of that guarantee enforces.
func Bounded(claim history.Claim, name anomaly.Name) bool {
	if claims.Has(claim, history.LinearizableWhenHealthy, history.LosesAtMost) {
		return slices.Contains(ofFailover, name)
	}
	return claims.Has(claim, history.LastWriterWins, history.AddWins) && slices.Contains(ofOrder, name)
}

// Admits reports whether the claim allows every instance of an anomaly of single operations.
func Admits(claim history.Claim, name anomaly.Name) bool {
	if allowed, covered := Exception(claim, name); covered {
		return allowed
	}
	if Bounded(claim, name) {
		return true
	}
	if len(claim.Expect) > 0 {
		return claim.Admits(string(name)) || name == anomaly.DirtyRead && claim.Admits(string(anomaly.StaleRead))
	}
	return !claim.Linearizable() && slices.Contains(ofOrder, name)
}

// Either names a violation that has two explanations: by the first, unless the claim allows only the second.
func Either(claim history.Claim, first, second anomaly.Name) anomaly.Name {
	if Admits(claim, second) && !Admits(claim, first) {
		return second
	}
	return first
}

// MayAdmit is like Admits, but also true if the claim allows only the phantom reads that need real time.
func MayAdmit(claim history.Claim, name anomaly.Name) bool {
	_, covered := Exception(claim, name)
	return Admits(claim, name) || name == anomaly.PhantomRead && !covered && IgnoresRealTime(claim)
}

// timeless are the guarantees, other than isolation levels, that say nothing about real time.
var timeless = []string{history.Sequential, history.MonotonicReads, history.ReadYourWrites, history.MonotonicWrites, history.WritesFollowReads}

// IgnoresRealTime reports whether the claim consists only of guarantees that ignore real time.
func IgnoresRealTime(claim history.Claim) bool {
	return len(claim.Expect) == 0 && len(claim.Guarantees) > 0 && !slices.ContainsFunc(claim.Guarantees, func(text string) bool {
		g, _ := history.ParseGuarantee(text)
		if slices.Contains(history.Isolation, g.Name) {
			return g.Name == history.StrongSnapshot || g.Name == history.StrictSerializable
		}
		return !slices.Contains(timeless, g.Name)
	})
}

// BlamesLoss reports whether a violation that is either a stale read or a lost commit is named the latter.
func BlamesLoss(claim history.Claim) bool {
	return Either(claim, anomaly.StaleRead, anomaly.LostCommit) == anomaly.LostCommit
}
