package runner

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/reports"
)

// A Result summarizes the recorded trials of a campaign, or of one shard.
type Result struct {
	Campaign campaign.Campaign
	// AsClaimed is NotAsClaimed if any trial broke its target's claim. It is AsClaimed only if
	// every trial ran and was as claimed, and Undecided otherwise.
	AsClaimed checker.Conformance
	// Tallies has an entry for each cell, the worst first. [reports.Campaign] prints them.
	Tallies []campaign.Tally
	// Recorded is the number of trials in the database, of which Failed could not be run. Missing
	// is the number of planned trials that are not recorded.
	Recorded, Failed, Missing int
	// Code has an entry for each target whose nodes are Go packages in the simulation.
	Code []CodeCoverage
	// Interrupted reports whether the context ended before the campaign did.
	Interrupted bool
	// Dir contains campaigns.db. The paths of saved runs are relative to it.
	Dir string
	// Report is the path of the HTML report. It is empty if that could not be written.
	Report string
}

// summarize reads the campaign's trials and writes its report. Since the trials are recorded
// already, a failure to write the report is only a warning.
func summarize(database *campaign.Database, c campaign.Campaign, interrupted bool, warnings io.Writer) (*Result, error) {
	runs, err := database.Runs(campaign.Filter{Campaign: c.ID})
	if err != nil {
		return nil, err
	}
	previous, err := database.Before(c)
	if err != nil {
		return nil, err
	}
	r := &Result{
		Campaign: c, Tallies: campaign.Sum(runs, previous), Dir: database.Dir,
		Recorded: len(runs), Missing: max(c.Trials-len(runs), 0), Interrupted: interrupted,
	}
	var broken, undecided int
	for _, t := range r.Tallies {
		broken, undecided, r.Failed = broken+t.Broken, undecided+t.Undecided, r.Failed+t.Failures
	}
	switch {
	case broken > 0:
		r.AsClaimed = checker.NotAsClaimed
	case undecided+r.Failed+r.Missing > 0 || r.Recorded == 0 || interrupted:
		r.AsClaimed = checker.Undecided
	default:
		r.AsClaimed = checker.AsClaimed
	}
	code, err := codecoverage.Campaign(filepath.Join(database.Dir, c.ID)).Reports()
	for _, target := range code {
		r.Code, err = append(r.Code, CodeCoverage{target.Target, target.Statements, target.Reached, target.Headline, target.Profile}), cmp.Or(err, target.Problem)
	}
	if err != nil {
		fmt.Fprintf(warnings, "the coverage is incomplete: %s\n", oneline.Error(err))
	}
	if page, err := reports.WriteCampaign(database.Dir, c, r.Tallies); err != nil {
		fmt.Fprintf(warnings, "cannot write the report: %s\n", oneline.Error(err))
	} else {
		r.Report = page
	}
	return r, nil
}
