package command

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/reports"
)

var verdicts = []string{string(checker.Valid), string(checker.Invalid), string(checker.Unknown)}

func (c Command) runsCommand() *cobra.Command {
	var filter campaign.Filter
	var dir, since string
	command := &cobra.Command{
		Use:   "runs",
		Short: "List the trials that campaigns have recorded, newest first",
		Example: c.example(`  NAME runs --target TARGET --since 30d --verdict invalid
  NAME runs --anomaly "stale read" --workload register`),
		Args: noOperands,
		RunE: func(command *cobra.Command, _ []string) error {
			if err := oneOf("verdict", string(filter.Verdict), verdicts); err != nil {
				return err
			}
			if since != "" {
				back, err := timespan.Parse(since)
				if err != nil || back < 0 {
					return badFlag("since", since, "must be a duration, such as 30d or 12h")
				}
				filter.Since = time.Now().Add(-back)
			}
			database, err := campaign.Open(dir)
			if errors.Is(err, fs.ErrNotExist) {
				return failureError{fmt.Errorf("%s does not exist; run a campaign first, or choose another --dir", filepath.Join(dir, campaign.File))}
			}
			if err != nil {
				return failureError{err}
			}
			defer database.Close()
			runs, err := database.Runs(filter)
			if err != nil {
				return failureError{err}
			}
			return listRuns(command, dir, runs)
		},
	}
	flags := command.Flags()
	flags.StringVar(&filter.Target, "target", "", "only this `target`; without options, it matches any options")
	flags.StringVar(&filter.Workload, "workload", "", "only the workload with this `name`")
	flags.StringVar(&filter.Nemesis, "nemesis", "", "only these `faults`, spelled as in the campaign")
	flags.StringVar(&filter.World, "world", "", "only the world with this `name`")
	flags.StringVar((*string)(&filter.Verdict), "verdict", "", "only this `verdict`: valid, invalid or unknown")
	flags.StringVar(&filter.Anomaly, "anomaly", "", "only trials with this `anomaly`, such as \"stale read\"")
	flags.StringVar(&filter.Campaign, "campaign", "", "only the campaign with this `id`")
	flags.StringVar(&since, "since", "", "only trials that started within this `duration`, such as 30d")
	flags.IntVar(&filter.Most, "limit", 0, "list at most this many trials (default: all)")
	group(flags, filterFlags, "target", "workload", "nemesis", "world", "verdict", "anomaly", "campaign", "since", "limit")
	flags.StringVar(&dir, "dir", "runs", "`directory` that contains campaigns.db")
	printsResult(command, "the trials")
	return command
}

func listRuns(command *cobra.Command, dir string, runs []campaign.Run) error {
	table := tabwriter.NewWriter(command.OutOrStdout(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "started\ttarget\tworkload\tnemesis\tworld\tseed\tverdict\tanomalies\trun directory")
	documents := []trialDocument{}
	for _, run := range runs {
		documents = append(documents, newTrialDocument(dir, run))
		kept := "–"
		if run.Dir != "" {
			kept = filepath.Join(dir, cmp.Or(run.Smaller, run.Dir))
		}
		cells := []string{
			run.Started.Format(time.DateTime), run.Cell.Target, run.Cell.Workload, run.Cell.Nemesis, run.Cell.World, fmt.Sprint(run.Seed),
			cmp.Or(string(run.Verdict), "failed"), cmp.Or(strings.Join(run.Anomalies, ", "), "–"), kept,
		}
		for i := range cells {
			cells[i] = reports.Clean(cells[i], 300)
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	outputOf(command).document = documents
	return table.Flush()
}

// concludeCampaign prints a campaign's result and returns the error that determines the exit code.
func concludeCampaign(command *cobra.Command, result *runner.Result, metrics string) error {
	stdout := command.OutOrStdout()
	reports.Campaign(stdout, result.Dir, result.Tallies)
	for _, code := range result.Code {
		oneline.Fprintf(stdout, "\ncode reached in %s: %s\n", code.Target, code.Summary)
		if code.Profile != "" {
			oneline.Fprintf(stdout, "coverage profile: %s\n", code.Profile)
		}
	}
	if metrics != "" {
		if err := writeMetrics(metrics, result.Campaign, result.Tallies); err != nil {
			return failureError{err}
		}
	}
	if result.Report != "" {
		oneline.Fprintf(stdout, "\nreport         %s\n", result.Report)
	}
	if result.Missing > 0 {
		fmt.Fprintf(stdout, "\n%d of %d trials are missing.\n", result.Missing, result.Campaign.Trials)
	}
	document, out := newCampaignDocument(result.Dir, result.Campaign, result.Tallies), outputOf(command)
	document.AsClaimed, document.Missing, document.Report, document.Code = result.AsClaimed, result.Missing, result.Report, result.Code
	out.document, out.report, out.reason = document, result.Report, campaignReason(result.Tallies, result.Missing)
	switch {
	case result.AsClaimed == checker.AsClaimed:
		return nil
	case result.AsClaimed == checker.NotAsClaimed:
		return ErrNotAsClaimed
	case result.Failed > 0:
		return failureError{fmt.Errorf("%d of %d trials could not be run", result.Failed, result.Recorded)}
	}
	inconclusive := slices.ContainsFunc(result.Tallies, func(t campaign.Tally) bool { return t.Undecided > 0 })
	if result.Interrupted && result.Recorded > 0 && result.Missing == 0 && !inconclusive {
		out.reason = "interrupted before the campaign finished"
	}
	return ErrUndecided
}

// writeMetrics puts the whole file in place at once: others may be reading it.
func writeMetrics(path string, c campaign.Campaign, tallies []campaign.Tally) error {
	var text bytes.Buffer
	err := reports.Metrics(&text, c, tallies)
	if err == nil {
		err = textfile.Replace(path, text.Bytes(), 0o644)
	}
	if err != nil {
		return fmt.Errorf("--metrics: %w", err)
	}
	return nil
}
