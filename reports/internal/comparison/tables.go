package comparison

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// A TableWriter formats a table as text.
type TableWriter func(w io.Writer, header []string, rows [][]string)

// A column of a table: a head, and a cell for each system.
type column struct {
	head string
	cell func(System) string
}

// The tables: first the trade that CAP is about, then how bad it was, and what it
// cost.
var comparisonTables = []struct {
	title   string
	columns []column
}{
	{"Claims, requests answered (by count, not by time) and anomalies", []column{
		{"claims", func(s System) string {
			claim := "weaker"
			if s.Claim.Linearizable() {
				claim = "linearizable"
			}
			if len(s.Claim.Allow) > 0 {
				claim = "allows " + view.Foremost(s.Claim.Allow, ", ")
			}
			return strings.TrimPrefix(s.Claim.CAP+", "+claim, ", ")
		}},
		{"verdict", verdicts},
		{"majority side answered", func(s System) string { return share(s.Majority) }},
		{"minority side answered", func(s System) string { return share(s.Minority) }},
		{"lost commits", func(s System) string { return withCount(s.LostCommits) }},
		{"stale reads", func(s System) string { return withCount(s.StaleReads) }},
	}},
	{"Staleness and anomalies by side", []column{
		{"staleness p50", func(s System) string { return span(s.AgeP50) }},
		{"staleness p99", func(s System) string { return span(s.AgeP99) }},
		{"staleness max", func(s System) string { return none(s.AgeP50, view.Duration(s.AgeMax)) }},
		{"versions behind p50 / p99 / max", func(s System) string {
			return none(s.VersionsP50, fmt.Sprintf("%.3g / %.3g / %s", s.VersionsP50.Mean, s.VersionsP99.Mean, view.Count(s.VersionsMax)))
		}},
		{"majority side: stale, lost", func(s System) string { return wrong(s, s.Majority, s.MajorityWrong) }},
		{"minority side: stale, lost", func(s System) string { return wrong(s, s.Minority, s.MinorityWrong) }},
	}},
	{"Requests answered (by count, not by time) and recovery", []column{
		{"before faults", func(s System) string { return share(s.Before) }},
		{"during faults", func(s System) string { return share(s.During) }},
		{"after faults", func(s System) string { return share(s.After) }},
		{"time to new leader", func(s System) string { return ofSeen(s, s.NewLeader, s.LeaderChanges) }},
		{"recovery time", func(s System) string { return ofSeen(s, s.Recovery, s.Recovered) }},
	}},
	{"Throughput and latency", []column{
		{"ops/s before faults", func(s System) string { return rate(s.PerSecondBefore) }},
		{"ops/s during faults", func(s System) string { return rate(s.PerSecondDuring) }},
		{"p50 / p99 before faults", func(s System) string { return latencies(s.P50Before, s.P99Before) }},
		{"p50 / p99 during faults", func(s System) string { return latencies(s.P50During, s.P99During) }},
	}},
}

func tables(c Comparison) []view.Table {
	var all []view.Table
	for _, of := range comparisonTables {
		heads := xslices.Map(of.columns, func(c column) string { return c.head })
		t := view.Table{Title: of.title, Header: append([]string{"system"}, heads...)}
		for _, system := range c.Systems {
			row := []string{system.Name}
			for _, column := range of.columns {
				cell := view.Unmeasured
				if len(system.Runs) > 0 {
					cell = column.cell(system)
				}
				row = append(row, cell)
			}
			t.Rows = append(t.Rows, row)
		}
		all = append(all, t)
	}
	if t := namedVerdicts("Results by check", c.Systems, Judged.parts); len(t.Header) > 2 { // else it would repeat the verdicts
		all = append(all, t)
	}
	if t := namedVerdicts("Claimed guarantees", c.Systems, Judged.guarantees); len(t.Header) > 1 {
		all = append(all, t)
	}
	if t := c.caseTable(); len(t.Rows) > 0 {
		all = append(all, t)
	}
	return all
}

// claimsTable says what each system was, and what it promised.
func (c Comparison) claimsTable() view.Table {
	list := func(names []string) string { return cmp.Or(strings.Join(names, ", "), view.Unmeasured) }
	table := view.Table{Header: []string{"system", "cluster", "CAP", "promises", "allows"}}
	for _, s := range c.ran() {
		promises, allows := view.ClaimParts(s.shown)
		table.Rows = append(table.Rows, []string{s.Name, s.cluster(), cmp.Or(s.Claim.CAP, view.Unmeasured), list(promises), list(allows)})
	}
	return table
}

// caseTable has the numbers behind the words of the first screen, with their intervals.
func (c Comparison) caseTable() view.Table {
	t := view.Table{
		Title:  "Availability by time",
		Header: []string{"system", "case", "majority reads", "majority writes", "minority reads", "minority writes", "faults with loss"},
	}
	for _, b := range c.blocks() {
		for _, r := range b.rows {
			if !b.single() || r.Decided == 0 {
				continue
			}
			row := []string{r.label(), b.title()}
			for _, u := range []*Uptime{r.MajorityReads, r.MajorityWrites, r.MinorityReads, r.MinorityWrites} {
				text := view.Unmeasured
				if u != nil {
					text = view.Percent(u.Share) + Interval95(u.Interval, view.InPercent)
				}
				row = append(row, text)
			}
			t.Rows = append(t.Rows, append(row, withCount(r.Lossy)))
		}
	}
	return t
}

// namedVerdicts has a column for each name that runs give a verdict to: of a part of the
// check, or of a guarantee.
func namedVerdicts(title string, systems []System, verdicts func(Judged) [][2]string) view.Table {
	t := view.Table{Title: title, Header: []string{"system"}}
	cells := make([]map[string]map[string]int, len(systems)) // by name and verdict, how many runs
	for i, system := range systems {
		cells[i] = map[string]map[string]int{}
		for _, run := range system.Runs {
			for _, said := range verdicts(run) {
				name, verdict := said[0], cmp.Or(plainWords[said[1]], said[1])
				if !slices.Contains(t.Header[1:], name) && len(t.Header) <= view.MaxParts {
					t.Header = append(t.Header, name)
				}
				if cells[i][name] == nil {
					cells[i][name] = map[string]int{}
				}
				cells[i][name][verdict]++
			}
		}
	}
	for i, system := range systems {
		row := []string{system.Name}
		for _, name := range t.Header[1:] {
			runs := xslices.Map(slices.Sorted(maps.Keys(cells[i][name])), func(verdict string) string {
				return verdict + " in " + view.Counted(cells[i][name][verdict], "run")
			})
			row = append(row, cmp.Or(strings.Join(runs, ", "), view.Unmeasured))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// plainWords replace the verdicts of checks and guarantees. These describe a history, and a claim may allow what they found.
var plainWords = map[string]string{
	string(checker.Valid): "no violations", string(checker.Invalid): "violations", string(checker.Unknown): "INCONCLUSIVE",
	string(guarantees.Holds): "no violations", string(guarantees.Broken): "violations", string(guarantees.NotJudged): "not checked",
}

func (j Judged) parts() (all [][2]string) {
	return xslices.Map(j.Parts, func(p checker.Part) [2]string { return [2]string{p.Name, string(p.Verdict)} })
}

func (j Judged) guarantees() (all [][2]string) {
	return xslices.Map(j.Guarantees, func(g guarantees.Result) [2]string { return [2]string{g.Guarantee, string(g.Verdict)} })
}

// Text writes the comparison for a terminal: tables, the schedules, and each
// system's verdicts with the first violations of one run. An error of w is not
// reported.
func (c Comparison) Text(w io.Writer, writeTable TableWriter) {
	if err := c.requireRuns(); err != nil {
		fmt.Fprintln(w, err)
		return
	}
	c.writeScreen(w)
	fmt.Fprintln(w)
	for _, t := range tables(c) {
		fmt.Fprintf(w, "%s\n", t.Title)
		writeTable(w, t.Header, t.Rows)
	}
	if hint := c.hint(); hint != "" {
		fmt.Fprintln(w, hint)
	}
	view.WriteLines(w, c.ScheduleLines())
	for _, system := range c.Systems {
		if len(system.Runs) == 0 {
			continue
		}
		fmt.Fprintln(w)
		view.WriteLines(w, system.verdictLines())
		view.WriteLines(w, view.Notes(system.shown))
		if system.shown.Result.Vacuous != "" {
			rows := view.ErrorRows(system.shown.Result.Statistics.Errors)
			for _, row := range rows[:min(len(rows), compareErrors)] {
				fmt.Fprintf(w, "%s × %s, %s: %s\n", row[0], row[1], row[2], row[3])
			}
		}
		view.WriteViolations(w, system.shown, compareViolations)
	}
}

// hint says what the lines of a cell are, where there is more than a figure.
func (c Comparison) hint() string {
	if !slices.ContainsFunc(c.Systems, func(s System) bool {
		return len(s.Runs) > 1 || slices.ContainsFunc(s.Cases, func(c Case) bool { return c.Decided > 1 })
	}) {
		return ""
	}
	return "The range below a value is its 95 % confidence interval. Each run or fault is one sample."
}

// ScheduleLines says for each seed whether all systems had the same faults.
func (c Comparison) ScheduleLines() []string {
	return view.Lines(c.Schedules, maxSeeds, "… and %s in "+File+".", "more seed", Schedule.line)
}

func (c Comparison) untried() (all []string) {
	for _, s := range c.Systems {
		untried := view.Lines(s.Untried, maxSeeds, "… and %s that could not be completed.", "more run", func(u Untried) string {
			return fmt.Sprintf("could not run seed %d: %s", u.Seed, u.Reason)
		})
		for _, line := range untried {
			all = append(all, s.Name+": "+line)
		}
	}
	return all
}

// verdictLines are those of the runs, the seed in front where there are several.
func (s System) verdictLines() []string {
	if len(s.Runs) == 1 {
		return []string{s.Runs[0].line}
	}
	return view.Lines(s.Runs, maxSeeds, "… and %s.", "more run", func(run Judged) string { return fmt.Sprintf("seed %d: %s", run.Seed, run.line) })
}

// verdicts is the verdict of a single run, or how many runs had each verdict.
func verdicts(s System) string {
	all := xslices.Map(s.Runs, func(run Judged) string { return view.NewBanner(run.AsClaimed, "").Status })
	if len(all) == 1 {
		return all[0]
	}
	return strings.Join(xslices.Map(xslices.Distinct(slices.Sorted(slices.Values(all))), func(status string) string {
		return fmt.Sprintf("%s × %d", status, xslices.Count(all, func(other string) bool { return other == status }))
	}), "\n")
}

func share(s Share) string {
	if s.Of == 0 {
		return view.Unmeasured
	}
	return view.Percent(s.value()) + Interval95(s.Interval, view.InPercent)
}

// withCount shows none as none, and else the share with its count.
func withCount(s Share) string {
	if s.Of == 0 && s.Count == 0 && !s.AtLeast {
		return view.Unmeasured
	}
	least := ""
	if s.AtLeast {
		least = "≥ "
	}
	n := least + view.Count(s.Count)
	if s.Possible > 0 {
		n += "–" + view.Count(s.Possible)
	}
	if s.Of > 0 && s.Possible+s.Count > 0 {
		n = least + view.Percent(s.value()) + "\n" + n
	}
	return n + " of " + view.Count(s.Of) + Interval95(s.Interval, view.InPercent)
}

func span(m Mean) string {
	return none(m, seconds(m.Mean)+Interval95(m.Interval, inTime))
}

func seconds(s float64) string { return inTime(s).String() }

func inTime(seconds float64) view.Quantity {
	return view.InTime(time.Duration(seconds * float64(time.Second)))
}

func rate(m Mean) string {
	perSecond := func(n float64) view.Quantity { return view.Quantity{Number: view.Count(int(n + 0.5))} }
	return none(m, perSecond(m.Mean).String()+Interval95(m.Interval, perSecond))
}

func latencies(p50, p99 Mean) string {
	return none(p50, seconds(p50.Mean)+" / "+seconds(p99.Mean))
}

// ofSeen is a mean of what was seen, and how much that is: what was never seen
// took longest. Of a single run, it says so only if that is news.
func ofSeen(s System, m Mean, seen Share) string {
	if seen.Of == 0 {
		return view.Unmeasured
	}
	text := "not observed"
	if m.Runs > 0 {
		text = span(m)
	}
	if len(s.Runs) == 1 && (seen.Of == 1 || seen.Count == seen.Of) {
		return text
	}
	return text + fmt.Sprintf("\n%d of %d observed", seen.Count, seen.Of)
}

func wrong(s System, side Share, wrong counts.Sides) string {
	if side.Of == 0 || !view.CountsSides(s.shown.Result) {
		return view.Unmeasured
	}
	return view.Count(wrong.StaleReads) + ", " + view.Count(wrong.LostCommits)
}

// none is for figures that no run tells.
func none(m Mean, text string) string {
	if m.Runs == 0 {
		return view.Unmeasured
	}
	return text
}

// Interval95 is a line of its own, if there is an interval.
func Interval95(i *Interval, show func(float64) view.Quantity) string {
	if i == nil {
		return ""
	}
	low, high := show(i.Low), show(i.High)
	if i.Low == 0 {
		low = view.Quantity{Number: "0"}
	}
	if low.Unit == high.Unit { // One unit is enough.
		low.Unit = ""
	}
	return "\n" + low.String() + "–" + high.String()
}
