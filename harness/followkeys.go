package harness

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

// followingKeys makes a worker return to a register that keeps failing, in a trial that has too few clients for observers.
// It changes only the key of an operation, so the workload's values stay unique.
func (w *workers) followingKeys(worker int, generator Generator) Generator {
	leavesKeysUnread := w.trial.leavesKeysUnread()
	failing := func(class opclass.Class) (key string, due bool) {
		usable := func(key string) bool { return !leavesKeysUnread || !w.unread.Has(key) }
		return w.load.FailingKey(w.load.Members.Home(worker), class, usable)
	}
	var postponed *history.Operation // a write that waits for a read of the failing key, so that it covers up no loss
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		if postponed != nil {
			write, read := *postponed, turn.Previous
			postponed = nil
			turn.At = turn.Now // The read has taken its turn.
			if read != nil && (read.Outcome == history.OK || read.Complete-read.Invoke < service.Noticeable) {
				write.Key = read.Key
			}
			return write, true
		}
		next, ok := generator.Next(turn)
		switch {
		case !ok || turn.Elsewhere:
		case next.Kind == history.Read:
			if key, due := failing(opclass.Reads); due {
				next.Key = key
			}
		case next.Kind == history.Write:
			if key, due := failing(opclass.Updates); due {
				postponed = &next
				return history.Operation{Kind: history.Read, Key: key}, true
			}
		}
		return next, ok
	})
}
