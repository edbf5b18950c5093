package reports

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports/internal/comparison"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// campaignWorst bounds the cells of which a campaign tells the worst run.
const campaignWorst = 10

// Campaign writes what a campaign has found, whose run directories are in dir. An error of w is not
// reported.
func Campaign(w io.Writer, dir string, tallies []campaign.Tally) {
	t, worst := campaignTable(tallies)
	WriteTable(w, t.header, t.rows)
	fmt.Fprintln(w, belowFigures)
	view.WriteLines(w, promiseNotes(tallies))
	view.WriteLines(w, view.Lines(worst, campaignWorst, "\n… and %s with failed or inconclusive runs.", "more configuration", func(t campaign.Tally) string { return worstRun(dir, t.Worst) }))
}

const belowFigures = "The range below a count is the 95 % confidence interval of its rate, widened to allow for inconclusive trials."

// promiseNotes has a line for each named promise that no trial of a cell checked, and for each promise that broke
// without failing a trial.
func promiseNotes(tallies []campaign.Tally) []string {
	var notes []string
	for _, t := range tallies {
		cell := t.Cell.Target + " " + t.Cell.Workload + " " + t.Cell.Nemesis
		for _, p := range t.Promises {
			switch {
			case (p.Named || p.Family != "") && p.Status == checker.NotChecked:
				notes = append(notes, fmt.Sprintf("%s: no trial checked %q: %s", cell, p.Name, p.Detail))
			case !p.Required && p.Status == checker.Broken:
				notes = append(notes, cell+": "+p.Name+": "+p.Detail)
			}
		}
		if len(t.NotTested) > 0 {
			notes = append(notes, cell+": not tested: "+t.NotTested.String())
		}
	}
	return view.Lines(notes, campaignWorst, "… and %s.", "more note", func(note string) string { return Clean(note, 600) })
}

// campaignTable has a row for each cell, and returns those whose worst run is no pass.
func campaignTable(tallies []campaign.Tally) (t table, worst []campaign.Tally) {
	t.header = []string{"target", "workload, nemesis, world", "trials", "with violations", "FAIL", "runs per anomaly", "median time to first violation"}
	t.rows = xslices.Map(tallies, campaignRow)
	return t, xslices.Filter(tallies, func(tally campaign.Tally) bool { return tally.Worst.AsClaimed != checker.AsClaimed })
}

// WriteCampaign makes the page of a campaign, whose run directories are in dir, beside them, and
// returns its path.
func WriteCampaign(dir string, c campaign.Campaign, tallies []campaign.Tally) (path string, err error) {
	f := Findings{Title: "campaign " + c.ID, Lines: append([]string{c.Plan, belowFigures}, promiseNotes(tallies)...)}
	f.AsClaimed, f.Reason = campaignVerdict(c, tallies)
	var worst []campaign.Tally
	f.table, worst = campaignTable(tallies)
	for _, t := range worst[:min(len(worst), campaignWorst)] {
		r := t.Worst
		result := checker.Result{Verdict: r.Verdict, AsClaimed: r.AsClaimed}
		g := Group{
			Title: r.Cell.Target, Subtitle: fmt.Sprintf("%s %s %s seed %d", r.Cell.Workload, r.Cell.Nemesis, r.Cell.World, r.Seed),
			Verdict: summary.Judgement(result), Mood: Mood(result), Sentence: cmp.Or(r.Sentence, r.Why), Commands: []string{r.Command},
		}
		if r.Dir != "" {
			g.Dir = filepath.Join(dir, r.Dir)
		}
		if r.Smaller != "" {
			g.Smaller = filepath.Join(dir, r.Smaller)
		}
		f.Groups = append(f.Groups, g)
	}
	f.Groups = append(f.Groups, coverageGroups(filepath.Join(dir, c.ID))...)
	path = filepath.Join(dir, c.ID, history.ReportFile)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return "", err
	}
	return path, f.Write(path)
}

// coverageGroups describe the code that a campaign has reached in each target.
func coverageGroups(campaignDir string) []Group {
	targets, err := codecoverage.Campaign(campaignDir).Reports()
	if err != nil {
		return []Group{{Title: "The code coverage cannot be read", Sentence: err.Error()}}
	}
	return xslices.Map(targets, func(r codecoverage.Report) Group {
		g := Group{Title: "Code reached in " + r.Target, Sentence: r.Headline}
		for _, function := range r.Functions {
			g.Notes = append(g.Notes, "Function that never ran: "+function)
		}
		for _, function := range r.Rare {
			g.Notes = append(g.Notes, "Function that only one or two trials reached: "+function)
		}
		for _, path := range r.ErrorPaths {
			g.Notes = append(g.Notes, "Error path that never ran: "+path)
		}
		return g
	})
}

// campaignVerdict passes a campaign only if every planned trial ran and was as claimed.
func campaignVerdict(c campaign.Campaign, tallies []campaign.Tally) (checker.Conformance, string) {
	var trials, broken, undecided, failures int
	for _, t := range tallies {
		trials, broken, undecided, failures = trials+t.Trials, broken+t.Broken, undecided+t.Undecided, failures+t.Failures
	}
	switch planned := max(c.Trials, trials+failures); {
	case broken > 0:
		return checker.NotAsClaimed, fmt.Sprintf("%s of %s had an unexpected violation", view.Count(broken), Counted(trials, "trial"))
	case trials == 0 || trials-undecided < planned:
		return checker.Undecided, fmt.Sprintf("%s of %s did not run or could not be decided", view.Count(planned-trials+undecided), Counted(planned, "trial"))
	}
	return checker.AsClaimed, "no unexpected violations in " + Counted(trials, "trial")
}

func campaignRow(t campaign.Tally) []string {
	var anomalies []string
	for _, found := range t.Anomalies {
		line := fmt.Sprintf("%s × %d", Clean(found.Anomaly, 100), found.Runs)
		if found.New {
			line += ", new"
		}
		anomalies = append(anomalies, line)
	}
	trials := view.Count(t.Trials)
	if t.Undecided > 0 {
		trials += fmt.Sprintf("\n%d inconclusive", t.Undecided)
	}
	if t.Failures > 0 {
		trials += fmt.Sprintf("\n%d failed to run", t.Failures)
	}
	first := view.Unmeasured
	if t.First > 0 {
		first = view.Duration(t.First)
	}
	of := func(n int) string {
		if t.Trials == 0 {
			return view.Unmeasured
		}
		between := Interval{Low: Wilson(n, t.Trials).Low, High: Wilson(min(n+t.Undecided, t.Trials), t.Trials).High}
		return view.Count(n) + comparison.Interval95(&between, view.InPercent)
	}
	return []string{
		Clean(t.Cell.Target, 200), Clean(t.Cell.Workload+" "+t.Cell.Nemesis+" "+t.Cell.World, 200),
		trials, of(t.Invalid), of(t.Broken), cmp.Or(strings.Join(anomalies, "\n"), view.Unmeasured), first,
	}
}

// worstRun tells of a run that is no pass.
func worstRun(dir string, r campaign.Run) string {
	judged := summary.Judgement(checker.Result{Verdict: r.Verdict, AsClaimed: r.AsClaimed})
	text := "\n" + oneline.Line(fmt.Sprintf("%s %s %s seed %d: %s", r.Cell.Target, r.Cell.Workload, r.Cell.Nemesis, r.Seed, judged)) + "\n"
	for _, line := range [][2]string{{"", Clean(cmp.Or(r.Sentence, r.Why), 2000)}, {"run directory  ", r.Dir}, {"shrunk run     ", r.Smaller}, {"reproduce      ", r.Command}} {
		if line[1] == "" {
			continue
		}
		if line[1] == r.Dir || line[1] == r.Smaller {
			line[1] = filepath.Join(dir, line[1])
		}
		text += "    " + line[0] + oneline.Line(line[1]) + "\n"
	}
	return strings.TrimSuffix(text, "\n")
}

// Metrics writes the figures of a campaign as OpenMetrics.
func Metrics(w io.Writer, c campaign.Campaign, tallies []campaign.Tally) error {
	registry := prometheus.NewRegistry()
	gauge := func(name, help string, labels ...string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, append([]string{"campaign", "target", "workload", "nemesis", "world"}, labels...))
		registry.MustRegister(g)
		return g
	}
	runs := gauge("rashomon_runs", "Number of trials in the campaign, by outcome.", "outcome")
	anomalies := gauge("rashomon_anomaly_runs", "Number of trials in which the anomaly occurred.", "anomaly")
	first := gauge("rashomon_first_violation_seconds", "Median time from the start of a run to its first violation.")
	for _, t := range tallies {
		cell := []string{c.Name, t.Cell.Target, t.Cell.Workload, t.Cell.Nemesis, t.Cell.World}
		with := func(label string) []string { return append(cell[:len(cell):len(cell)], label) }
		runs.WithLabelValues(with(string(checker.AsClaimed))...).Set(float64(t.Trials - t.Broken - t.Undecided))
		runs.WithLabelValues(with(string(checker.NotAsClaimed))...).Set(float64(t.Broken))
		runs.WithLabelValues(with(string(checker.Undecided))...).Set(float64(t.Undecided))
		runs.WithLabelValues(with("failed")...).Set(float64(t.Failures))
		for _, found := range t.Anomalies {
			anomalies.WithLabelValues(with(found.Anomaly)...).Set(float64(found.Runs))
		}
		if t.First > 0 {
			first.WithLabelValues(cell...).Set(t.First.Seconds())
		}
	}
	families, err := registry.Gather()
	if err != nil {
		return err
	}
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToOpenMetrics(w, family); err != nil {
			return err
		}
	}
	_, err = expfmt.FinalizeOpenMetrics(w)
	return err
}
