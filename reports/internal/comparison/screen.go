package comparison

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// grids returns the tables of the first screen, which the terminal and the page share.
func (c Comparison) grids() []view.Grid {
	sides := view.Grid{Columns: []view.Column{
		{Group: "majority side", Name: "read"}, {Name: "write"},
		{Group: "minority side", Name: "read"}, {Name: "write"},
		{Group: "no node served", Name: "read"}, {Name: "write"},
		{Group: "lost", Name: "commits"},
	}}
	totals := view.Grid{Columns: []view.Column{
		{Group: "served by any node", Name: "read"}, {Name: "write"},
		{Group: "longest outage", Name: "read"}, {Name: "write"},
		{Group: "lost", Name: "commits"},
	}}
	for _, b := range c.blocks() {
		grid := &totals
		if b.single() {
			grid = &sides
		}
		grid.Sections = append(grid.Sections, view.GridSection{Title: b.title(), Rows: xslices.Map(b.rows, blockRow.gridRow)})
	}
	return xslices.Filter([]view.Grid{sides, totals, c.costs()}, func(g view.Grid) bool { return len(g.Sections) > 0 })
}

func (r blockRow) gridRow() view.GridRow {
	row := view.GridRow{Label: r.label()}
	reasons := strings.Join(xslices.Distinct(r.Undecided), ". Also, ")
	switch {
	case r.Decided == 0:
		row.Notes = []string{"undecided: " + reasons}
		return row
	case len(r.Undecided) > 0:
		row.Notes = []string{fmt.Sprintf("%d of %d faults undecided: %s", len(r.Undecided), len(r.Undecided)+r.Decided, reasons)}
	}
	if r.key().single() {
		row.Cells = xslices.Map([]*Uptime{r.MajorityReads, r.MajorityWrites, r.MinorityReads, r.MinorityWrites}, (*Uptime).inWords)
		r.markNoFailover(row.Cells[:2])
	} else {
		row.Cells = []view.Cell{r.Reads.inPercent(), r.Writes.inPercent()}
	}
	loss := r.loss()
	if r.Lost.Possible > 0 {
		loss.Anchor = r.lossAnchor()
	}
	row.Cells = append(row.Cells, outageOf(r.Reads), outageOf(r.Writes), loss)
	stopped := xslices.Distinct(xslices.FlatMap(r.decided(), func(f measure.Fault) []string { return f.Stopped }))
	if len(stopped) > 0 {
		row.Notes = append(row.Notes, view.Foremost(view.CleanAll(stopped), ", ")+" stopped serving while other nodes on the same side went on")
	}
	return row
}

// markNoFailover adds the time that was tried to the majority's cells, if it never took over. What it served before it
// missed the leader is no service.
func (c Case) markNoFailover(cells []view.Cell) {
	for i, u := range []*Uptime{c.MajorityReads, c.MajorityWrites} {
		if c.NoFailover > 0 && u != nil && u.neverResumed() {
			cells[i] = view.Cell{Text: "no (" + tried(c.NoFailover) + ")", Mood: bad, Meaning: noTakeover}
		}
	}
}

// outageOf marks an outage as a lower bound if only the end of the fault has ended it.
func outageOf(u *Uptime) view.Cell {
	if u != nil && u.LongestOutage > 0 && u.neverResumed() {
		return view.Cell{Text: "≥ " + brief(u.LongestOutage), Meaning: untilHealed}
	}
	return u.outage()
}

// tried formats the length of a wait, of which a long one needs no fraction.
func tried(d time.Duration) string {
	if d < 10*time.Second {
		return brief(d)
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}

func (u *Uptime) neverResumed() bool {
	return !slices.ContainsFunc(u.services, func(s service.Timeline) bool {
		course, _ := courseOf(s)
		return course != never && course != ceased
	})
}

// A course is how a side's service went during a fault.
type course int

const (
	irregular course = iota
	always
	never
	resumed     // after an outage at the start
	ceased      // until the end
	interrupted // once, and later resumed
	sometimes   // interrupted in some faults, and not in others
)

// courseOf also returns when the service resumed or ceased, or for how long it was interrupted. It ignores 2 % of the time.
func courseOf(s service.Timeline) (course, time.Duration) {
	slack := s.Length() / 50
	outage := s.Longest()
	switch {
	case s.Measured() && s.Down() <= slack && outage.Length() < 2*service.Noticeable:
		return always, 0
	case s.Up() <= min(slack, service.Noticeable):
		return never, 0
	case s.Down()-outage.Length() > slack:
		return irregular, 0
	case !s.Resumes(outage):
		return ceased, outage.From - s.From
	case outage.From-s.From <= min(slack, outage.Length()/4) || slices.Contains(s.Unmeasured, service.Span{From: s.From, To: outage.From}):
		return resumed, outage.To - s.From
	}
	return interrupted, outage.Length()
}

// course returns the course that all faults took, and its mean time.
func (u *Uptime) course() (course, time.Duration) {
	var seen []course
	var mean time.Duration
	for _, s := range u.services {
		one, at := courseOf(s)
		seen = append(seen, one)
		mean += at / time.Duration(len(u.services))
	}
	slices.Sort(seen)
	seen = slices.Compact(seen)
	switch {
	case len(seen) == 1:
		return seen[0], mean
	case slices.Equal(seen, []course{resumed, interrupted}):
		return interrupted, mean
	case len(seen) > 1 && seen[0] == always && !slices.Contains(seen, never) && !slices.Contains(seen, ceased):
		return sometimes, u.LongestOutage
	}
	return irregular, 0
}

// The moods of cells, which are classes in page.css.
const (
	good    = "good"
	partial = "expected"
	bad     = "bad"
)

func (u *Uptime) inWords() view.Cell {
	if u == nil {
		return view.Cell{Text: view.Unmeasured, Meaning: notTried}
	}
	switch course, at := u.course(); course {
	case always:
		if silence := u.doubtfulSilence(); silence > 0 {
			return view.Cell{Text: "≤ " + brief(silence) + " gap", Mood: partial}
		}
		return view.Cell{Text: "yes", Mood: good}
	case never:
		return view.Cell{Text: "no", Mood: bad}
	case resumed:
		return view.Cell{Text: "after " + brief(at), Mood: partial}
	case interrupted:
		return view.Cell{Text: brief(at) + " gap", Mood: partial}
	case sometimes:
		return view.Cell{Text: "≤ " + brief(at) + " gap", Mood: partial}
	case ceased:
		return view.Cell{Text: "first " + brief(at), Mood: partial}
	}
	return view.Cell{Text: view.Percent(u.Share), Mood: partial, Meaning: shareServed}
}

func (u *Uptime) inPercent() view.Cell {
	if u == nil {
		return view.Cell{Text: view.Unmeasured}
	}
	return view.Cell{Text: view.Percent(u.Share)}
}

func (u *Uptime) outage() view.Cell {
	if u == nil {
		return view.Cell{Text: view.Unmeasured}
	}
	switch silence := u.doubtfulSilence(); {
	case silence == 0:
		return view.Cell{Text: brief(u.LongestOutage)}
	case u.LongestOutage < service.Noticeable:
		return view.Cell{Text: "≤ " + brief(silence)}
	default:
		return view.Cell{Text: fmt.Sprintf("%.1f–%s", u.LongestOutage.Seconds(), brief(silence))}
	}
}

// doubtfulSilence returns the longest time without an answer, if a notable part of it was not measured. Otherwise it is 0.
func (u *Uptime) doubtfulSilence() (longest time.Duration) {
	for _, s := range u.services {
		longest = max(longest, s.LongestSilence())
	}
	if longest-u.LongestOutage < 2*service.DefaultInterval {
		return 0
	}
	return longest
}

// loss gives the mean of the faults, so that the count and the time belong together.
func (c Case) loss() view.Cell {
	switch {
	case c.Lossy.Of == 0:
		return view.Cell{Text: "unknown"}
	case c.Lost.Possible == 0:
		return view.Cell{Text: "none", Mood: good}
	}
	proven, possible := c.meanLost()
	text := strings.Join(slices.Compact([]string{view.Count(proven), view.Count(possible)}), "–")
	if c.LostSeconds.Mean > 0 {
		text += " (" + c.lostTime() + ")"
	}
	return view.Cell{Text: text, Mood: bad}
}

// meanLost returns the lost writes of one fault, rounded up. The losses of some fault must be known.
func (c Case) meanLost() (proven, possible int) {
	mean := func(sum int) int { return (sum + c.Lossy.Of - 1) / c.Lossy.Of }
	return mean(c.Lost.Certain), mean(c.Lost.Possible)
}

func (c Case) lostTime() string {
	return brief(time.Duration(c.LostSeconds.Mean * float64(time.Second)))
}

// brief formats a time with no more digits than the requests can resolve.
func brief(d time.Duration) string {
	switch {
	case d == 0:
		return "0 s"
	case d < service.Noticeable:
		return fmt.Sprintf("%d ms", max(d.Milliseconds(), 1))
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// costs has the staleness, recovery and latency of each system.
func (c Comparison) costs() view.Grid {
	grid := view.Grid{Columns: []view.Column{
		{Group: "stale reads", Name: "share"}, {Name: "age p50 / max"},
		{Group: "longest", Name: "recovery"},
		{Group: "latency p50 / p99", Name: "before faults"}, {Name: "during faults"},
	}}
	rows := xslices.FilterMap(c.Systems, func(s System) (view.GridRow, bool) {
		stale := view.Unmeasured
		if s.StaleReads.Of > 0 {
			stale = percent(s.StaleReads)
		}
		row := view.GridRow{Label: s.Name, Cells: []view.Cell{
			{Text: stale},
			{Text: none(s.AgeP50, seconds(s.AgeP50.Mean)+" / "+view.Duration(s.AgeMax))},
			{Text: s.recoveryInWords()},
			{Text: latencies(s.P50Before, s.P99Before)},
			{Text: latencies(s.P50During, s.P99During)},
		}}
		if missing := s.Recovered.Of - s.Recovered.Count; missing > 0 {
			row.Notes = []string{fmt.Sprintf("no recovery from the last fault was seen in %d of %s", missing, view.Counted(s.Recovered.Of, "run"))}
		} else if s.recoveryInWords() == recoveryNotSeen {
			row.Notes = []string{"after one fault, the next began before every node had recovered"}
		}
		return row, len(s.Runs) > 0
	})
	if len(rows) > 0 {
		grid.Sections = []view.GridSection{{Rows: rows}}
	}
	return grid
}

const recoveryNotSeen = "not seen"

// recoveryInWords covers the decided cases. Without any, it covers the last fault of each run.
func (s System) recoveryInWords() string {
	times := xslices.FilterMap(s.Cases, func(c Case) (time.Duration, bool) { return c.LongestRecovery, c.Decided > 0 && c.key().single() })
	switch {
	case len(times) == 0:
		return none(s.Recovery, seconds(s.Recovery.Mean))
	case longestRecovery(times) < 0:
		return recoveryNotSeen
	}
	return brief(longestRecovery(times))
}
