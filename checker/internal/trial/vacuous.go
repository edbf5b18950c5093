package trial

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// Fewer operations than enough, or a smaller share of them than enoughShare,
// test nothing.
const (
	enough      = 10
	enoughShare = 0.1
)

// Vacuous says why the run tested nothing; empty if it did. A history from elsewhere
// is what it is: it may be short, and of one kind of operation. So may a replay.
func Vacuous(run *history.Run, s statistics.Statistics) string {
	if reason := untold(run); reason != "" && s.OK > 0 {
		return reason
	}
	switch {
	case s.OK == 0:
		return fmt.Sprintf("None of %d operations succeeded. Check the client errors.", s.Operations)
	case !run.IsTrial():
		return oneSided(run)
	case run.Manifest.Replayed: // clients did as little as they should
	case s.OK < enough:
		return fmt.Sprintf("Only %d of %d operations succeeded; a meaningful trial needs at least %d. Run longer, or check the client errors.", s.OK, s.Operations, enough)
	default:
		if reason := cmp.Or(tooLittleService(run, s), idle(run)); reason != "" {
			return reason
		}
	}
	if why, wholly := unlinked(run, s); wholly {
		return why
	}
	return NoFault(run)
}

// NoFault says why a trial tested nothing if it should have injected faults and did not, or returns "".
func NoFault(run *history.Run) string {
	wanted := run.Manifest.Nemesis
	landed := slices.ContainsFunc(run.Events, func(e history.Event) bool {
		return e.Type == history.Inject && felt(run, e) || e.Type == history.Stop // a violation came before any fault
	})
	if wanted != "" && wanted != faulttext.None && !landed {
		return fmt.Sprintf("No fault was injected, although the nemesis is %q. Check for skipped faults, or run longer.", wanted)
	}
	return ""
}

// oneSided says why a history proves nothing if it has no update that succeeded, or has reads and
// none succeeded.
func oneSided(run *history.Run) string {
	var updates, reads int
	var updated, read bool
	hasInitial := len(marks.InitialWrites(run.History)) > 0
	for o := range run.History.Each() {
		if hasInitial && o.Invoke == 0 { // no client made this write
			continue
		}
		meaning := run.Manifest.Kinds.OfOperation(o)
		if meaning.Updates {
			updates++
		}
		if meaning.Reads {
			reads++
		}
		if o.Outcome == history.OK {
			unclear := meaning == history.Meaning{}
			updated, read = updated || unclear || meaning.Updates, read || unclear || meaning.Reads
		}
		if updated && read {
			return ""
		}
	}
	switch {
	case updates > 0 && !updated:
		return fmt.Sprintf("No update succeeded (%d failed or timed out), so there was nothing to lose. Check the client errors.", updates)
	case !updated && !hasInitial:
		return "The history has no update, so there was nothing to lose."
	case reads > 0 && !read:
		return fmt.Sprintf("No read succeeded (%d failed or timed out), so nothing was observed. Check the client errors.", reads)
	}
	return ""
}

// untold says why a history of transactions proves nothing, whatever its length: none of them
// committed, or none tells what it did.
func untold(run *history.Run) string {
	reason := ""
	for o := range run.History.Each() {
		switch {
		case o.Kind != history.Transact, o.Outcome == history.OK && !o.Output.IsNone():
			return ""
		case o.Outcome == history.OK:
			reason = "No transaction recorded what it read."
		}
	}
	return cmp.Or(reason, "No transaction committed.")
}

// felt: a fault of clients' links hits nobody if no client went through its nodes.
func felt(run *history.Run, e history.Event) bool {
	ends := xslices.FlatMap(e.Directed(), func(link history.Link) []string { return []string{link.From, link.To} })
	return !e.OnlyClients() || model.AnyOperation(run.History, func(o *history.Operation) bool { return slices.Contains(ends, o.Node) })
}

// few operations of a kind may all be refused by chance: compare-and-sets are, on a busy
// machine.
const few = 20

// idle names the first kind of operation that clients issued more than a few times and of
// which none was acknowledged; or says that nothing was read, or nothing updated, at all. A
// release, and a use of what a lock protects, may all be refused; and so may compare-and-sets, if
// none is ever answered, as a client does whose system has no such thing.
func idle(run *history.Run) string {
	issued, acknowledged, refused := map[history.Kind]int{}, map[history.Kind]int{}, map[history.Kind]int{}
	observed, updated := false, false
	for o := range run.History.Each() {
		if kvop.IsUnsupported(o) {
			continue
		}
		issued[o.Kind]++
		switch {
		case o.Outcome == history.OK:
			acknowledged[o.Kind]++
			meaning := run.Manifest.Kinds.OfOperation(o)
			unclear := meaning == history.Meaning{}
			observed = observed || unclear || meaning.Observes()
			updated = updated || unclear || meaning.Updates
		case opclass.IsRefused(o) && !o.Answered():
			refused[o.Kind]++
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(issued)) {
		meaning := run.Manifest.Kinds.Of(kind)
		if meaning.Compares && refused[kind] == issued[kind] {
			continue // a system may have no compare-and-set
		}
		if (meaning.Observes() || meaning.Updates) && acknowledged[kind] == 0 && issued[kind] >= few {
			return fmt.Sprintf("None of the %d %q operations succeeded. Check the client errors.", issued[kind], kind)
		}
	}
	switch {
	case !observed:
		return "No read succeeded, so nothing was observed."
	case !updated:
		return "No update was acknowledged, so there was nothing to lose."
	}
	return ""
}
