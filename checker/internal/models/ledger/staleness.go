package ledger

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Counts are the stale reads and the lost commits of one register.
type Counts struct {
	Stale counts.Bounds
	// Lost are the updates that are lost in some case. CertainlyLost has those of every case.
	Lost []*history.Operation
	// StaleReads are those that are certainly stale by themselves, and Ages and
	// Versions theirs.
	StaleReads []*history.Operation
	Ages       []time.Duration
	Versions   []int
	// certain and possible are the reads counted in Stale, with those that
	// AtOdds has added; a certain one is possible too.
	certain, possible map[*history.Operation]bool
	CertainlyLost     LastSeen
	// MissedAtEnd maps each update that all final reads lack to one of them.
	MissedAtEnd map[*history.Operation]*history.Operation
}

// A LastSeen tells of updates when the last operation completed that may have seen
// what they wrote; before time began if there is none.
type LastSeen map[*history.Operation]time.Duration

// MissedBy: the update is among these, and was not seen again once a read had missed
// it that was invoked then. In the final phase all reads missed it.
func (l LastSeen) MissedBy(invoked, final time.Duration, update *history.Operation) bool {
	seen, lost := l[update]
	return lost && (seen < invoked || invoked >= final)
}

// AtOdds adds a violation that shows only that these reads are at odds: one of
// them was stale, unless one that is counted already explains it.
func (c *Counts) AtOdds(reads []*history.Operation) {
	if slices.ContainsFunc(reads, func(o *history.Operation) bool { return c.certain[o] }) {
		return
	}
	c.Stale.Certain++
	if !slices.ContainsFunc(reads, func(o *history.Operation) bool { return c.possible[o] }) {
		c.Stale.Possible++
	}
	for _, o := range reads { // another violation with one of these may mean the same read
		c.certain[o], c.possible[o] = true, true
	}
}

// Measured are the StaleReads with their ages.
func (c *Counts) Measured() []counts.StaleRead {
	all := make([]counts.StaleRead, len(c.StaleReads))
	for i, o := range c.StaleReads {
		all[i] = counts.StaleRead{At: o.Invoke, Age: c.Ages[i], Versions: c.Versions[i]}
	}
	return all
}

// Distribution is that of all registers' stale reads; nil if none is.
func Distribution(reads []counts.StaleRead) *counts.Staleness {
	if len(reads) == 0 {
		return nil
	}
	ages, versions := make([]time.Duration, len(reads)), make([]int, len(reads))
	for i, read := range reads {
		ages[i], versions[i] = read.Age, read.Versions
	}
	slices.Sort(ages)
	slices.Sort(versions)
	s := &counts.Staleness{
		Reads:  len(ages),
		AgeP50: statistics.Percentile(ages, 50), AgeP99: statistics.Percentile(ages, 99), AgeMax: statistics.Percentile(ages, 100),
		VersionsP50: statistics.Percentile(versions, 50), VersionsP99: statistics.Percentile(versions, 99), VersionsMax: statistics.Percentile(versions, 100),
		Oldest: oldest(reads),
	}
	for _, age := range ages {
		s.Ages = raise(s.Ages, bits.Len64(uint64(age/time.Millisecond)))
	}
	for _, n := range versions {
		s.Versions = raise(s.Versions, bits.Len(uint(n))-1)
	}
	return s
}

// oldest are those that counts.Staleness shows.
func oldest(reads []counts.StaleRead) (shown []counts.StaleRead) {
	const most = 200
	last := slices.MaxFunc(reads, func(a, b counts.StaleRead) int { return cmp.Compare(a.At, b.At) }).At
	var slots [most]counts.StaleRead
	for _, read := range reads {
		if slot := &slots[read.At/(last/most+1)]; read.Age > slot.Age || slot.Versions == 0 {
			*slot = read
		}
	}
	return xslices.Filter(slots[:], func(read counts.StaleRead) bool { return read.Versions > 0 })
}

// raise adds one to a slot of a histogram, which grows as needed.
func raise(histogram []int, slot int) []int {
	for len(histogram) <= slot {
		histogram = append(histogram, 0)
	}
	histogram[slot]++
	return histogram
}
