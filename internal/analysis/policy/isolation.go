package policy

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// weaker are the levels that each one implies directly.
var weaker = map[string][]string{
	history.ReadUncommitted:           nil,
	history.ReadCommitted:             {history.ReadUncommitted},
	history.MonotonicAtomicView:       {history.ReadCommitted},
	history.ReadAtomic:                {history.MonotonicAtomicView},
	history.Causal:                    {history.ReadAtomic},
	history.SnapshotIsolation:         {history.ReadAtomic},
	history.RepeatableRead:            {history.ReadAtomic},
	history.StrongSessionSnapshot:     {history.SnapshotIsolation, history.Causal},
	history.StrongSnapshot:            {history.StrongSessionSnapshot},
	history.Serializable:              {history.SnapshotIsolation, history.RepeatableRead},
	history.StrongSessionSerializable: {history.Serializable, history.StrongSessionSnapshot},
	history.StrictSerializable:        {history.StrongSessionSerializable, history.StrongSnapshot},
}

// proscribes are the weakest levels that an anomaly refutes.
var proscribes = func() map[anomaly.Name][]string {
	all := map[anomaly.Name][]string{
		// What was never written, or stands twice, is in no version at all.
		anomaly.PhantomRead:       {history.ReadUncommitted},
		anomaly.DuplicateElements: {history.ReadUncommitted},
		// PL-1 and PL-2 (Adya et al. 2000). An incompatible order implies an aborted read, and
		// a dirty update makes one of every later read (Kingsbury & Alvaro 2020).
		anomaly.G0:                {history.ReadUncommitted},
		anomaly.G1a:               {history.ReadCommitted},
		anomaly.G1b:               {history.ReadCommitted},
		anomaly.G1c:               {history.ReadCommitted},
		anomaly.DirtyUpdate:       {history.ReadCommitted},
		anomaly.IncompatibleOrder: {history.ReadCommitted},
		// The axioms INT and EXT (Cerone, Bernardi & Gotsman, "A framework for transactional
		// consistency models with atomic visibility", CONCUR 2015).
		anomaly.Internal:           {history.ReadAtomic},
		anomaly.FracturedRead:      {history.ReadAtomic},
		anomaly.Vanished:           {history.MonotonicAtomicView},
		anomaly.CausalityViolation: {history.Causal},
		anomaly.LostUpdate:         {history.SnapshotIsolation, history.RepeatableRead},
		anomaly.GSingle:            {history.SnapshotIsolation, history.RepeatableRead},
		anomaly.GNonadjacent:       {history.SnapshotIsolation, history.RepeatableRead},
		anomaly.G2Item:             {history.RepeatableRead}, // PL-2.99
	}
	for _, name := range []anomaly.Name{anomaly.G0, anomaly.G1c, anomaly.GSingle, anomaly.GNonadjacent} {
		all[name.InSessions()], all[name.InRealTime()] = []string{history.StrongSessionSnapshot}, []string{history.StrongSnapshot}
	}
	for _, name := range []anomaly.Name{anomaly.G0, anomaly.G1c} {
		all[name.InSessions()] = []string{history.Causal}
	}
	all[anomaly.G2Item.InSessions()], all[anomaly.G2Item.InRealTime()] = []string{history.StrongSessionSerializable}, []string{history.StrictSerializable}
	return all
}()

// Implies reports whether a history that has the first isolation level also has the second.
func Implies(stronger, level string) bool {
	return stronger == level || slices.ContainsFunc(weaker[stronger], func(next string) bool { return Implies(next, level) })
}

// WeakestRefuted returns the weakest isolation levels that an anomaly refutes. The caller must not change them.
func WeakestRefuted(name anomaly.Name) []string { return proscribes[name] }

// Refutes reports whether an anomaly shows that a history did not have an isolation level.
func Refutes(name anomaly.Name, level string) bool {
	return slices.ContainsFunc(proscribes[name], func(weakest string) bool { return Implies(level, weakest) })
}

// KeepsTotals reports whether an isolation level rules out read skew and lost updates, and so a bank's wrong total.
func KeepsTotals(level string) bool { return Refutes(anomaly.GSingle, level) }
