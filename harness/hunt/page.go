package hunt

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/trial/findings"
	"github.com/rashomon-io/rashomon/internal/trial/summary"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// writePage writes hunt.html and returns its path, or "" if there is no page. Tests share their default directory,
// and leave nothing there if they pass, so there the page goes into the run that explains the verdict.
func (s *search) writePage(r Result, seeds findings.Tally) (string, error) {
	dir := s.profileDir
	switch {
	case dir != "":
	case r.Conformance() == checker.NotAsClaimed:
		dir = r.Findings[0].Dir
	case r.Conformance() == checker.Undecided:
		dir = cmp.Or(r.UndecidedDir, r.NotRunDir)
	}
	if dir == "" || s.options.Report == nil {
		return "", nil
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return "", err
	}
	page, path := newPage(r, seeds), filepath.Join(dir, "hunt.html")
	page.Subtitle = fmt.Sprintf("world %s · first seed %d", s.config.Trial.World.Name(), r.FirstSeed)
	return path, runreport.WriteHunt(path, page)
}

func newPage(r Result, seeds findings.Tally) findings.Hunt {
	page := findings.Hunt{Target: r.Target, Verdict: r.Conformance(), Reason: r.Caveats.Qualify(r.reason()), Tally: seeds, Counts: [][]string{
		{"seeds", plural.Digits(seeds.All.Seeds)}, {"failed", plural.Digits(seeds.All.Failed)}, {"faults injected", plural.Digits(frequency.Total(r.Faults))},
		{"test time", fmt.Sprintf("%.0f s", r.TestTime.Seconds())}, {"real time", fmt.Sprintf("%.1f s", r.Elapsed.Seconds())},
	}}
	for _, f := range r.Findings {
		group := findings.Group{
			Title: fmt.Sprintf("%s in %d of %s", f.Title(), f.Seeds, plural.Count(r.Trials, "seed")), Sentence: f.Violation.Sentence, Dir: f.Dir, Smaller: f.ShrunkDir, Commands: []string{f.Command},
		}
		if f.Expected {
			group.Title += ", which the claim allows"
		}
		for _, other := range f.Others {
			group.Notes = append(group.Notes, fmt.Sprintf("Also seen as %s, with seed %d.", other.Title(), other.Trial.Seed))
		}
		for _, saved := range append([]Example{f.Example}, f.Others...) {
			if i := slices.IndexFunc(page.Seeds, func(s findings.Seed) bool { return s.Seed == saved.Trial.Seed }); i >= 0 {
				page.Seeds[i].Dir = saved.Dir
			}
		}
		page.Groups = append(page.Groups, group)
	}
	page.NotTested = r.notTested(summary.Pass) // which lists the most
	if r.NotRunDir != "" {
		page.NotTested = append(page.NotTested, "the logs of the first trial that could not be run are in "+filepath.Join(r.NotRunDir, history.LogsDir))
	}
	page.Coverage = strings.Split(r.leadership(), "; ")[1:]
	if r.RunTwice > 0 {
		page.Coverage = append(page.Coverage, "determinism check: "+cmp.Or(r.Nondeterminism, plural.Count(r.RunTwice, "seed")+" run twice, with identical histories"))
	}
	if e := r.NeedsPOSIX; e != nil {
		title := e.Title() + ", if the file system is not ext4 (only a warning)"
		page.Groups = append(page.Groups, findings.Group{Title: title, Sentence: e.Violation.Sentence, Dir: e.Dir, Commands: []string{e.Command}})
	}
	if r.Leak != "" {
		page.Groups = append(page.Groups, findings.Group{Title: "a leak (only a warning)", Sentence: r.Leak})
	}
	if code := r.Code; code != nil {
		page.Coverage, page.Functions, page.ErrorPaths = slices.Insert(page.Coverage, 0, "code reached: "+code.headline), code.Functions, code.ErrorPaths
		page.Rare = code.Rare
		if len(code.dependencies) > 0 {
			page.Coverage = slices.Insert(page.Coverage, 1, "dependencies reached: "+strings.Join(code.dependencies, ", "))
		}
		if code.problem != nil {
			page.NotTested = append(page.NotTested, "the code coverage is incomplete: "+oneline.Error(code.problem))
		}
	}
	return page
}
