package model

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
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

// Admits reports whether the claim allows every instance of an anomaly of single operations.
func Admits(claim history.Claim, name anomaly.Name) bool {
	if allowed, covered := Exception(claim, name); covered {
		return allowed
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
