package site

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports"
)

const (
	maxRuns     = 2000    // that have directories, the newest
	maxRecorded = 20_000  // that campaigns have entered in their database, the newest
	maxManifest = 1 << 20 // bytes
)

// A trial is a run as the list has it. Its texts are clean.
type trial struct {
	Dir, Report                       string // Report is a link; empty if there is none
	System, Workload, Nemesis, World  string
	Seed                              uint64
	Began                             time.Time
	Judgement, Mood, Anomaly, Explain string
}

// Alike is a link to all trials like this one: a cell of a campaign.
func (t trial) Alike() string {
	return "/?" + url.Values{"system": {t.System}, "workload": {t.Workload}, "nemesis": {t.Nemesis}, "world": {t.World}}.Encode()
}

// known is a trial as it was read, and when its result had been written.
type known struct {
	trial
	written time.Time
}

// trials returns the newest runs, and whether there are others.
func (s *Site) trials() (all []trial, more bool, err error) {
	dirs, err := s.dirs()
	if err != nil {
		return nil, false, err
	}
	more = len(dirs) > maxRuns
	dirs = dirs[:min(len(dirs), maxRuns)]
	s.mu.Lock()
	defer s.mu.Unlock()
	kept := map[string]bool{}
	for _, dir := range dirs {
		all, kept[dir] = append(all, s.look(dir)), true
	}
	maps.DeleteFunc(s.known, func(dir string, _ known) bool { return !kept[dir] })
	recorded, err := s.recorded()
	all = append(all, xslices.Map(xslices.Filter(recorded, func(run campaign.Run) bool { return !kept[run.Dir] }), ofCampaign)...)
	slices.SortStableFunc(all, func(a, b trial) int { return b.Began.Compare(a.Began) })
	return all, more || len(recorded) == maxRecorded, err
}

// recorded returns what campaigns have entered in the directory's database, if there is one.
func (s *Site) recorded() ([]campaign.Run, error) {
	if info, err := s.root.Lstat(campaign.File); err != nil || !info.Mode().IsRegular() {
		return nil, nil
	}
	database, err := campaign.Open(s.root.Name())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer database.Close()
	return database.Runs(campaign.Filter{Most: maxRecorded})
}

// ofCampaign is a run of which the database alone tells, as its directory was not kept.
func ofCampaign(run campaign.Run) trial {
	result := checker.Result{Verdict: run.Verdict, AsClaimed: run.AsClaimed}
	t := trial{
		System: reports.Clean(strings.Replace(run.Cell.Target, ":", " ", 1), 80), Workload: reports.Clean(run.Cell.Workload, 40), Nemesis: reports.Clean(run.Cell.Nemesis, 80), World: reports.Clean(run.Cell.World, 40),
		Seed: run.Seed, Began: run.Started.UTC(), Judgement: summary.Judgement(result), Mood: reports.Mood(result), Explain: reports.Clean(cmp.Or(run.Sentence, run.Why), 200),
	}
	if len(run.Anomalies) > 0 {
		t.Anomaly = reports.Clean(run.Anomalies[0], 60)
	}
	return t
}

// dirs names the run directories, the newest first: those in the site's own, and those in a
// comparison's, a textbook's or a campaign's there.
func (s *Site) dirs() (dirs []string, err error) {
	written := map[string]time.Time{}
	var add func(dir string, depth int) error
	add = func(dir string, depth int) error {
		if info, err := s.root.Stat(path.Join(dir, history.TrialFile)); err == nil {
			dirs, written[dir] = append(dirs, dir), info.ModTime()
			return nil
		}
		entries, err := fs.ReadDir(s.root.FS(), dir)
		for _, entry := range entries {
			if entry.IsDir() && depth > 0 { // a link, such as latest, is none
				_ = add(path.Join(dir, entry.Name()), depth-1) // what cannot be read has no runs to show
			}
		}
		return err
	}
	err = add(".", 2)
	slices.SortStableFunc(dirs, func(a, b string) int { return written[b].Compare(written[a]) })
	return dirs, err
}

// look returns a run, which it reads if its result is another than when it did so before.
func (s *Site) look(dir string) trial {
	var written time.Time // the run may go on
	if info, err := s.root.Stat(path.Join(dir, history.ResultFile)); err == nil {
		written = info.ModTime()
	}
	of, read := s.known[dir]
	if !read || !of.written.Equal(written) {
		run, result, err := s.read(dir)
		of = known{newTrial(dir, run.Manifest, result), written}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			of.Explain = reports.Clean(err.Error(), 200)
		}
		s.known[dir] = of
	}
	if _, err := s.root.Stat(path.Join(dir, history.ReportFile)); err == nil || !written.IsZero() {
		of.Report = (&url.URL{Path: "/" + path.Join(dir, history.ReportFile)}).String()
	}
	return of.trial
}

func newTrial(dir string, m history.Manifest, result checker.Result) trial {
	t := trial{
		Dir: dir, System: reports.Clean(m.System(), 80), Workload: reports.Clean(m.Workload, 40), Nemesis: reports.Clean(m.Nemesis, 80), World: reports.Clean(m.World, 40),
		Seed: m.Seed, Began: m.Started.UTC(), Judgement: summary.Judgement(result), Mood: reports.Mood(result), Explain: reports.Clean(result.Why(), 200),
	}
	if foremost := result.Foremost(m.Claim); len(foremost) > 0 {
		t.Anomaly, t.Explain = reports.Clean(foremost[0].Title(), 60), reports.Clean(foremost[0].Sentence, 200)
	}
	return t
}

// read returns a run without its history, as far as it is there, and its result.
func (s *Site) read(dir string) (run *history.Run, result checker.Result, err error) {
	run = &history.Run{}
	err = s.decode(path.Join(dir, history.TrialFile), func(in io.Reader) error {
		text, err := io.ReadAll(io.LimitReader(in, maxManifest))
		if err = cmp.Or(err, fileversion.Check(text, fileversion.Trial)); err != nil {
			return err
		}
		return json.Unmarshal(text, &run.Manifest)
	})
	if err != nil {
		return run, result, err
	}
	err = s.decode(path.Join(dir, history.ResultFile), func(in io.Reader) (err error) {
		result, err = reports.ReadResult(in)
		return err
	})
	return run, result, err
}

func (s *Site) decode(name string, as func(io.Reader) error) error {
	file, _, err := s.open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return as(file)
}
