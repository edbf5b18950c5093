package harness

import (
	"cmp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
)

// followingLeases makes some of a generator's acquires ask for the overdue lock.
func followingLeases(w *phases.Leases, generator Generator) Generator {
	if w == nil {
		return generator
	}
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		next, ok := generator.Next(turn)
		if next.Kind == history.Release && w.TakeAbandonment(next.Key) {
			turn.round.Retire() // A client that stays open may renew the lease.
			turn.Previous = &history.Operation{Kind: history.Release, Key: next.Key}
			return generator.Next(turn)
		}
		if next.Kind == history.Acquire {
			next.Key = cmp.Or(w.Due(turn.Now), next.Key)
		}
		return next, ok
	})
}
