package shrink

import "time"

// A budget divides a time limit between the search and the final replays.
type budget struct {
	end     time.Time
	reserve time.Duration // the most that the final replays take from the search
}

// newBudget returns a budget that starts now. In real time the final replays get a larger share,
// because only they show how reliably the result fails.
func newBudget(limit time.Duration, virtual bool) budget {
	b := budget{end: time.Now().Add(limit), reserve: limit / 3}
	if virtual {
		b.reserve = limit / 6
	}
	return b
}

// searchEnd returns when the search must end, if one replay of its best candidate takes so long. It
// keeps twice the time that the replays should need, and a second to save the run. If not even one
// replay would fit, the search gets all the time.
func (b budget) searchEnd(replay time.Duration) time.Time {
	if replay > b.reserve {
		return b.end
	}
	return b.end.Add(-min(b.reserve, 2*confirmations*replay+time.Second))
}
