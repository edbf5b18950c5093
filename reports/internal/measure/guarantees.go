package measure

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// The budget for checking one guarantee in one run.
const (
	guaranteeTime   = 2 * time.Second
	guaranteeMemory = 256 << 20
)

var sessionGuarantees = []string{history.ReadYourWrites, history.MonotonicReads, history.MonotonicWrites, history.WritesFollowReads}

// ladder has the guarantees that are checked if a history is not linearizable, strongest first.
var ladder = slices.Concat(
	[]string{history.Sequential, history.LinearizableWrites}, sessionGuarantees, []string{history.LastWriterWins, history.Converges})

// supersedes has the guarantees that are not worth naming beside a stronger one.
var supersedes = map[string][]string{
	history.Linearizable:              ladder,
	history.Sequential:                sessionGuarantees,
	history.LinearizableWrites:        {history.MonotonicWrites, history.WritesFollowReads, history.LastWriterWins},
	history.StrictSerializable:        history.Isolation,
	history.StrongSessionSerializable: {history.Serializable, history.StrongSessionSnapshot},
	history.Serializable:              {history.RepeatableRead, history.SnapshotIsolation},
	history.StrongSnapshot:            {history.StrongSessionSnapshot},
	history.StrongSessionSnapshot:     {history.SnapshotIsolation, history.Causal},
	history.SnapshotIsolation:         {history.ReadAtomic},
	history.Causal:                    {history.ReadAtomic},
	history.RepeatableRead:            {history.ReadCommitted},
	history.ReadAtomic:                {history.MonotonicAtomicView},
	history.MonotonicAtomicView:       {history.ReadCommitted},
	history.ReadCommitted:             {history.ReadUncommitted},
}

// Held returns the guarantees that a run is proven to have kept. Its history must not be packed.
func Held(run *history.Run, result checker.Result) (held []string) {
	model := modeltable.Of(result.Model)
	switch {
	case result.Vacuous != "":
		return nil
	case result.Transactions != nil:
		held = slices.Clone(result.Transactions.Held)
	case result.Verdict == checker.Valid && model.Linearizable:
		held = append([]string{history.Linearizable}, ladder...)
	case result.Verdict == checker.Valid:
		held = []string{"the " + result.Model + " model"}
	case len(run.History.Operations) > 0 && result.KeysUnknown == 0 && model.ShowsUpdates():
		held = xslices.Filter(ladder, func(name string) bool { return holds(*run, result, name) })
	}
	for _, claimed := range result.Guarantees {
		if claimed.Verdict == guarantees.Holds {
			held = append(held, claimed.Guarantee)
		}
	}
	if !readsSeveralReplicas(run) {
		held = slices.DeleteFunc(held, func(name string) bool { return strings.HasPrefix(name, history.Converges) })
	}
	return xslices.Distinct(held)
}

// readsSeveralReplicas reports whether the final reads could have shown replicas that differ.
func readsSeveralReplicas(run *history.Run) bool {
	final, replicas := run.PhaseBegins(history.Final), map[string]bool{}
	for o := range run.History.Each() {
		if o.Invoke >= final && o.Outcome == history.OK {
			replicas[o.Server()] = true
		}
	}
	return len(replicas) > 1
}

func holds(run history.Run, result checker.Result, name string) bool {
	if i := slices.IndexFunc(result.Guarantees, func(g guarantees.Result) bool { return g.Guarantee == name }); i >= 0 {
		return result.Guarantees[i].Verdict == guarantees.Holds
	}
	if isHollow(&run, result, name) {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), guaranteeTime)
	defer cancel()
	return checker.Keeps(ctx, &run, result.Model, name, guaranteeMemory)
}

// isHollow reports whether the run could keep a guarantee only because it did not really test it.
func isHollow(run *history.Run, result checker.Result, name string) bool {
	lossy := result.LostCommits.Certain > 0
	switch {
	case name == history.LinearizableWrites: // Blind writes are always linearizable, even if they are lost.
		return lossy
	case OfSessions(name): // A session ends when its client moves or times out, just before it would see an older state.
		return lossy || run.Manifest.LeaderOnly
	}
	return false
}

// OfSessions reports whether a guarantee covers only the operations of each session, which stays at one node.
func OfSessions(name string) bool {
	return name == history.Sequential || slices.Contains(sessionGuarantees, name)
}

// Strongest returns the strongest guarantees that all runs kept, given what [Held] returned for each.
func Strongest(runs [][]string) []string {
	if len(runs) == 0 {
		return nil
	}
	common := xslices.Filter(runs[0], func(name string) bool {
		return !slices.ContainsFunc(runs, func(held []string) bool { return !slices.Contains(held, name) })
	})
	return xslices.Filter(common, func(name string) bool {
		return !slices.ContainsFunc(common, func(other string) bool { return other != name && slices.Contains(supersedes[other], name) })
	})
}
