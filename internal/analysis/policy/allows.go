package policy

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// ofOrder and ofFailover are the classes of the same names in package guarantee.
var (
	ofOrder    = []anomaly.Name{anomaly.StaleRead, anomaly.DirtyRead, anomaly.LostCommit, anomaly.DoubleSwap, anomaly.Resurrected, anomaly.Disorder}
	ofFailover = slices.Concat(ofOrder, []anomaly.Name{
		anomaly.OutOfOrder, anomaly.DequeuedTwice,
		anomaly.HeldTwice, anomaly.NotHeld, anomaly.TokenWentBack, anomaly.FenceBroken, anomaly.DuplicateID,
		anomaly.OffsetWentBack, anomaly.OffsetReused, anomaly.PollSkipped, anomaly.PollWentBack,
		anomaly.SplitDecision, anomaly.DecisionReversed,
		anomaly.WrongResult, anomaly.RevisionReused, anomaly.RevisionWentBack, anomaly.InconsistentSnapshot,
		anomaly.MissedEvent, anomaly.DuplicateEvent, anomaly.EventOutOfOrder, anomaly.EventWentBack,
		anomaly.EarlyEvent, anomaly.EarlyProgress, anomaly.WatchStalled, anomaly.EarlyExpiry,
		anomaly.LostUpdate, anomaly.FracturedRead, anomaly.Vanished, anomaly.CausalityViolation, anomaly.IncompatibleOrder,
	}, cycles())
)

// cycles returns the names of all dependency cycles.
func cycles() (names []anomaly.Name) {
	for _, name := range []anomaly.Name{anomaly.G0, anomaly.G1c, anomaly.GSingle, anomaly.GNonadjacent, anomaly.G2Item} {
		names = append(names, name, name.InSessions(), name.InRealTime())
	}
	return names
}

// broader maps an anomaly to the one that it is a special case of.
var broader = map[anomaly.Name]anomaly.Name{
	anomaly.DirtyRead:     anomaly.StaleRead,
	anomaly.LostUpdate:    anomaly.GSingle,
	anomaly.FracturedRead: anomaly.GSingle,
}

// Includes reports whether an exception for the first anomaly covers the second.
func Includes(exception, name anomaly.Name) bool {
	return exception == name || exception == broader[name]
}

// exception reports whether an exception covers the anomaly, and whether it allows it. The anomaly's own name takes
// precedence over a broader one, and forbidding over allowing.
func (p Policy) exception(name anomaly.Name) (allowed, covered bool) {
	for ; name != ""; name = broader[name] {
		if slices.Contains(p.forbid, name) {
			return false, true
		}
		if slices.Contains(p.allow, name) {
			return true, true
		}
	}
	return false, false
}

// Forbidden returns the anomalies that the claim forbids by name. The caller must not change them.
func (p Policy) Forbidden() []anomaly.Name { return p.forbid }

// Forbids reports whether an exception forbids the anomaly.
func (p Policy) Forbids(name anomaly.Name) bool {
	allowed, covered := p.exception(name)
	return covered && !allowed
}

// AllowsByName reports whether the claim expects the anomaly or an exception allows it, whatever the guarantees say.
func (p Policy) AllowsByName(name anomaly.Name) bool {
	if allowed, covered := p.exception(name); covered {
		return allowed
	}
	return slices.Contains(p.expect, name) || name == anomaly.DirtyRead && slices.Contains(p.expect, anomaly.StaleRead)
}

// ExpectsSome reports whether the claim lists the only anomalies that the system may show.
func (p Policy) ExpectsSome() bool { return len(p.expect) > 0 }

// AllowsSomeByName reports whether AllowsByName can be true.
func (p Policy) AllowsSomeByName() bool { return len(p.expect)+len(p.allow) > 0 }

// HasExceptions reports whether the claim allows or forbids some anomaly as an exception.
func (p Policy) HasExceptions() bool { return len(p.allow)+len(p.forbid) > 0 }

// limits reports whether a guarantee allows the anomaly within limits, which its check enforces.
func (p Policy) limits(name anomaly.Name) bool {
	return p.some(func(g guarantee.Guarantee) bool {
		if g.Allows == guarantee.Failover {
			return g.Limits && slices.Contains(ofFailover, name)
		}
		return g.Limits && slices.Contains(ofOrder, name)
	})
}

// Allows reports whether the claim allows every instance of an anomaly of single operations.
func (p Policy) Allows(name anomaly.Name) bool {
	if p.Forbids(name) {
		return false
	}
	return p.AllowsByName(name) || p.limits(name) || p.OnlyGuarantees() && slices.Contains(ofOrder, name)
}

// MayAllow is like Allows, but also true if the claim allows only the phantom reads that need real time.
func (p Policy) MayAllow(name anomaly.Name) bool {
	return p.Allows(name) || name == anomaly.PhantomRead && !p.Forbids(name) && p.IgnoresRealTime()
}

// AllowsLoss reports whether the claim allows lost commits. Transactions may lose them only if the claim names the
// anomaly or limits it, because isolation says nothing about durability.
func (p Policy) AllowsLoss(transactional bool) bool {
	const name = anomaly.LostCommit
	return p.Allows(name) && (!transactional || p.AllowsByName(name) || p.limits(name))
}

// Either names a violation that has two explanations: by the first, unless the claim allows only the second.
func (p Policy) Either(first, second anomaly.Name) anomaly.Name {
	if p.Allows(second) && !p.Allows(first) {
		return second
	}
	return first
}

// BlamesLoss reports whether a violation that is either a stale read or a lost commit is named the latter.
func (p Policy) BlamesLoss() bool {
	return p.Either(anomaly.StaleRead, anomaly.LostCommit) == anomaly.LostCommit
}

// AllowsViolation reports whether a known finding accepts the violation, or the claim allows one of its names and
// forbids none.
func (p Policy) AllowsViolation(v anomaly.Violation) bool {
	if v.Known != "" {
		return true
	}
	names := append([]anomaly.Name{v.Anomaly}, v.Also...)
	return !slices.ContainsFunc(names, p.Forbids) && slices.ContainsFunc(names, func(name anomaly.Name) bool { return p.allowsAs(name, v) })
}

// allowsAs is like Allows for a name that is not forbidden, and adds the rules that depend on the witness.
func (p Policy) allowsAs(name anomaly.Name, v anomaly.Violation) bool {
	if p.ExpectsSome() || p.AllowsByName(name) || p.limits(name) {
		return p.Allows(name)
	}
	has := func(kind history.Kind) bool {
		return slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Kind == kind })
	}
	levels := p.Levels()
	refutesLevel := func(name anomaly.Name) bool {
		return slices.ContainsFunc(levels, func(level string) bool { return Refutes(name, level) })
	}
	needsRealTime := v.NeedsRealTime || strings.HasSuffix(string(name), string(anomaly.Name("").InRealTime()))
	ofBank := len(levels) > 0 && has(history.ReadAll)
	switch {
	case needsRealTime && p.IgnoresRealTime():
		return true
	case name == anomaly.LostCommit, name == anomaly.Resurrected && has(history.Transact): // the lost commit of a delete
		return p.AllowsLoss(has(history.Transact) || ofBank && len(v.Elements) == 0)
	case name == anomaly.WrongCount && ofBank:
		return !p.Linearizable() && !slices.ContainsFunc(levels, KeepsTotals)
	case !Refutes(name, history.StrictSerializable):
		return p.Allows(name)
	case len(levels) > 0:
		return !refutesLevel(name)
	}
	staleSnapshot := !Refutes(name, history.Serializable)
	return staleSnapshot && !p.Linearizable() && p.some(func(g guarantee.Guarantee) bool { return g.StaleSnapshots })
}

// Excuses reports whether a guarantee is broken only by violations that an exception allows. That applies to
// linearizability, convergence, leases and isolation levels, which anomalies refute. The others have no exceptions.
func (p Policy) Excuses(g guarantee.Guarantee, violations []anomaly.Violation) bool {
	if g.Name == history.Converges {
		return slices.Contains(p.allow, anomaly.Diverged)
	}
	exceptions, found := p.OnlyExceptions(), false
	for _, v := range violations {
		refutes := g.Name == history.Linearizable || g.IsLevel() && Refutes(v.Anomaly, g.Name) || g.Needs&guarantee.LongHolds != 0 && v.Anomaly == anomaly.HeldTwice
		if (refutes || v.Anomaly == anomaly.CorruptRead) && !exceptions.AllowsViolation(v) {
			return false
		}
		found = found || refutes
	}
	return found
}
