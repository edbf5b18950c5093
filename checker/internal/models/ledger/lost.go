package ledger

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A horizon follows the updates that have appeared so far, for reads in the order of their calls.
type horizon struct {
	waiting []appearance            // by time
	kept    latest                  // the calls of the updates that are not lost
	lost    []appearance            // of each lost value that will be seen again, the one with the latest call
	until   map[int32]time.Duration // by lost value; see LastSeen.until
}

// before returns the calls of the updates that a read with the given call must not miss.
func (h *horizon) before(call time.Duration) latest {
	for ; len(h.waiting) > 0 && h.waiting[0].at < call; h.waiting = h.waiting[1:] {
		switch a := h.waiting[0]; {
		case !a.lost:
			h.kept.add(a.value, a.call)
		case h.until[a.value] >= call:
			h.addLost(a)
		}
	}
	if len(h.lost) == 0 {
		return h.kept
	}
	h.lost = slices.DeleteFunc(h.lost, func(a appearance) bool { return h.until[a.value] < call })
	all := h.kept
	for _, a := range h.lost {
		all.add(a.value, a.call)
	}
	return all
}

func (h *horizon) addLost(a appearance) {
	if i := slices.IndexFunc(h.lost, func(b appearance) bool { return b.value == a.value }); i >= 0 {
		h.lost[i].call = max(h.lost[i].call, a.call)
	} else {
		h.lost = append(h.lost, a)
	}
}

// until returns the latest call of a read that is stale if it misses the update.
func (l LastSeen) until(update *history.Operation, final time.Duration) time.Duration {
	if seen, lost := l[update]; lost {
		return min(seen, final-1)
	}
	return history.Never
}

// untilOfTwin is like until, for a lost update that has the value of the ith and was invoked by a time.
func (l *ledger) untilOfTwin(i int, by time.Duration, lost LastSeen) time.Duration {
	until := history.Never
	for j := i + 1; j < len(l.updates) && l.updates[j].value == l.updates[i].value && l.updates[j].call <= by; j++ {
		until = min(until, lost.until(l.updates[j].operation, l.final))
	}
	return until
}

// swapsByValue returns the acknowledged swaps that have a source, by the value that they replaced.
func (l *ledger) swapsByValue() map[int32][]observer {
	swaps := map[int32][]observer{}
	for _, o := range l.observers {
		if o.swap && o.last != none {
			swaps[o.value] = append(swaps[o.value], o)
		}
	}
	return swaps
}

// replacedBefore reports whether one of the swaps of a value makes a read of it stale, in every
// case and in some.
func (l *ledger) replacedBefore(call time.Duration, swaps []observer, lost LastSeen) (certain, possible bool) {
	for _, s := range swaps {
		if s.operation.Complete >= call || lost.until(s.operation, l.final) < call {
			continue
		}
		if s.sole() {
			return true, true
		}
		possible = true
	}
	return false, possible
}

// BlameLoss counts the updates that reads missed as lost, and no read as stale.
func (c *Counts) BlameLoss(missed []*history.Operation) {
	c.Stale, c.StaleReads, c.Ages, c.Versions = counts.Bounds{}, nil, nil, nil
	listed := xslices.Set(c.Lost, func(o *history.Operation) *history.Operation { return o })
	for _, o := range missed {
		if !listed[o] {
			listed[o] = true
			c.Lost = append(c.Lost, o)
		}
		if _, known := c.CertainlyLost[o]; !known {
			c.CertainlyLost[o] = -history.Never
		}
	}
}
