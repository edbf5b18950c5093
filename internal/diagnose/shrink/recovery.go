package shrink

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// outlastsRecovery reports whether the candidate can show a failure to recover as the original run
// did: each kind of operation that it issues after the healing is also issued in the last quarter of
// the original's recovery phase. Otherwise a correct system would seem never to recover, if the only
// attempts came during an election. A client's first attempt does not count, because it may use a
// connection that a fault has broken.
func outlastsRecovery(candidate, original *history.Run) bool {
	wait := original.PhaseBegins(history.Final) - original.PhaseBegins(history.Recovery)
	healed, final := candidate.PhaseBegins(history.Recovery), candidate.PhaseBegins(history.Final)
	late, reconnected := map[history.Kind]bool{}, map[int]bool{}
	for _, o := range candidate.History.Operations {
		if healed <= o.Invoke && o.Invoke < final {
			late[o.Kind] = late[o.Kind] || reconnected[o.Process] && o.Invoke-healed >= wait*3/4
			reconnected[o.Process] = true
		}
	}
	return len(late) > 0 && !slices.Contains(slices.Collect(maps.Values(late)), false)
}
