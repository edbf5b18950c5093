package checker

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// withoutRealTime maps each isolation level that respects real time to the strongest one below it that does not.
var withoutRealTime = map[string]string{
	history.StrongSnapshot:     history.StrongSessionSnapshot,
	history.StrictSerializable: history.StrongSessionSerializable,
}

// withdrawRealTime is for a history that has only sessions. Its transactions all appear concurrent, so the levels
// that respect real time are unknown. A refutation stands, because it refutes a weaker level too.
func (r *Result) withdrawRealTime() {
	t := r.Transactions
	if t == nil {
		return
	}
	for _, level := range history.Isolation {
		if i := slices.Index(t.Held, level); i >= 0 && withoutRealTime[level] != "" {
			t.Held, t.Open = slices.Delete(t.Held, i, i+1), append(t.Open, level)
		}
		if i := slices.Index(t.Strongest, level); i >= 0 && withoutRealTime[level] != "" {
			t.Strongest[i] = withoutRealTime[level]
		}
	}
}
