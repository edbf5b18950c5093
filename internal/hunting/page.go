package hunting

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/results/findings"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// writePage writes the hunt's page and returns its path, or "" if there is no page. Tests share their default directory,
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
	if err := rundir.Make(dir); err != nil {
		return "", err
	}
	page, path := Describe(r).page(seeds), filepath.Join(dir, latestPage)
	page.Subtitle = fmt.Sprintf("world %s · first seed %d", s.config.Trial.World.Name(), r.FirstSeed)
	if dir == s.profileDir { // which other hunts may share
		var err error
		if path, err = addPage(dir, time.Now()); err != nil {
			return "", err
		}
	}
	return path, runreport.WriteHunt(path, page)
}

const latestPage = "hunt.html"

// addPage creates an empty page with a name of its own, and makes latestPage a link to it.
func addPage(dir string, now time.Time) (string, error) {
	latest := filepath.Join(dir, latestPage)
	if info, err := os.Lstat(latest); err == nil && info.Mode().IsRegular() { // as earlier releases wrote it
		older, err := createPage(dir, info.ModTime())
		if err == nil {
			err = os.Rename(latest, older)
		}
		if err != nil {
			return "", err
		}
	}
	path, err := createPage(dir, now)
	if err == nil {
		_ = os.Remove(latest)
		_ = os.Symlink(filepath.Base(path), latest) // Like runs/latest, the link is only a convenience.
	}
	return path, err
}

func createPage(dir string, at time.Time) (string, error) {
	base := filepath.Join(dir, "hunt-"+at.Format("20060102T150405"))
	path := base + ".html"
	for n := 2; ; n++ {
		file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666)
		if err == nil {
			return path, file.Close()
		}
		if !errors.Is(err, fs.ErrExist) {
			return "", err
		}
		path = fmt.Sprintf("%s-%d.html", base, n)
	}
}

func (d Description) page(seeds findings.Tally) findings.Hunt {
	r := d.result
	page := findings.Hunt{Target: r.Target, Verdict: r.Conformance(), Reason: d.reason, Tally: seeds, Counts: [][]string{
		{"seeds", plural.Digits(seeds.All.Seeds)}, {"failed", plural.Digits(seeds.All.Failed)}, {"faults injected", plural.Digits(frequency.Total(r.Faults))},
		{"test time", fmt.Sprintf("%.0f s", r.TestTime.Seconds())}, {"real time", fmt.Sprintf("%.1f s", r.Elapsed.Seconds())},
	}}
	for _, f := range d.findings {
		page.Groups = append(page.Groups, findings.Group{
			Title: f.headline, Notes: f.notes.lines(), Sentence: f.Violation.Sentence, Dir: f.Dir, Smaller: f.ShrunkDir, Commands: []string{f.Command},
		})
		for _, saved := range append([]Example{f.Example}, f.Others...) {
			if i := slices.IndexFunc(page.Seeds, func(s findings.Seed) bool { return s.Seed == saved.Trial.Seed }); i >= 0 {
				page.Seeds[i].Dir = saved.Dir
			}
		}
	}
	if d.nondeterminism != "" {
		page.Groups = append(page.Groups, findings.Group{Title: "note", Sentence: d.nondeterminism})
	}
	page.NotTested = slices.Concat(d.untested, d.neverHeld, d.gaps, d.unused, d.setbackLines())
	page.Coverage = slices.Concat(d.coverage, d.leaders, d.known).lines()
	page.Coverage = append(page.Coverage, r.notes...)
	page.Episodes = r.episodes.grids()
	if code := r.Code; code != nil {
		page.Functions, page.ErrorPaths, page.Rare = code.Functions, code.ErrorPaths, code.Rare
	}
	return page
}
