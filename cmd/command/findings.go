package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/reports"
)

// mostReasons bounds the reasons of one sort that are told.
const mostReasons = 3

// Findings are what many trials of one target have shown.
type findings struct {
	dir   string // where run directories are made
	began time.Time
	mu    sync.Mutex // while add changes the rest, and progress reads it

	trials    int           // that were carried out
	time      time.Duration // on their own clocks
	faults    map[string]int
	changes   int            // new leaders, after a fault had taken the old one away
	leaders   int            // terms of which it is known who led
	undecided map[string]int // trials, by reason
	vacuous   map[string]int // trials that tested nothing, by reason
	failures  map[string]int // trials that could not be carried out, by reason
	failed    string         // the run directory of the first of them
	sorts     []*finding

	twice     int    // seeds that were tried twice
	different string // how the histories of a seed differed, if they did
}

// A finding is a sort of violation: one anomaly, and one fault before it.
type finding struct {
	title    string // "stale read after partition"
	admitted bool   // by the target's claim
	seeds    int
	since    time.Duration // from the beginning of the hunt to the first

	// Of the run in which it came soonest:
	at       time.Duration // on the run's clock
	dir      string
	sentence string
	command  string
	smaller  string // the command that shrinks it; empty if none can
	smallest string // the run directory of what that came to, if it was done
}

func newFindings(dir string) *findings {
	return &findings{dir: dir, began: time.Now(), faults: map[string]int{}, undecided: map[string]int{}, vacuous: map[string]int{}, failures: map[string]int{}}
}

// add counts a trial, and keeps its run directory if it is worth that. It returns a line if
// there is news.
func (f *findings) add(t tried) (news string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer t.Discard()
	if t.again != nil {
		defer t.again.Discard()
		if !errors.Is(t.again.Err, context.Canceled) { // the hunt had not ended
			f.twice++
			f.different = cmp.Or(f.different, difference(t))
		}
	}
	manifest, err := history.ReadManifest(t.Dir)
	crash := crashed(t.Err, manifest)
	proven := crash != nil || t.Result.AsClaimed == checker.NotAsClaimed // and stays so, whatever failed afterwards
	if t.Err != nil && !proven {
		return "", f.fail(t, manifest, err == nil)
	}
	if err != nil {
		return "", err
	}
	f.trials++
	if crash != nil {
		return f.file(t, manifest, *crash, false)
	}
	f.cover(t.Result)
	if foremost := t.Result.Foremost(manifest.Claim); len(foremost) > 0 {
		return f.file(t, manifest, foremost[0], t.Result.AsClaimed != checker.NotAsClaimed)
	}
	return "", nil
}

// crashed is the violation of a node that has ended its trial's process; nil if none has.
func crashed(err error, manifest history.Manifest) *anomaly.Violation {
	death, died := errors.AsType[*pool.Death](err)
	if !died || !death.OfNode || !manifest.Virtual { // elsewhere, nodes have processes of their own
		return nil
	}
	return &anomaly.Violation{Anomaly: anomaly.NodeCrashed, Sentence: oneLine(death)}
}

// fail counts a trial that could not be carried out. Of the first that had begun, the run
// directory is kept.
func (f *findings) fail(t tried, manifest history.Manifest, begun bool) (err error) {
	reason := oneLine(t.Err)
	if begun {
		reason = strings.ReplaceAll(reason, t.Dir, "<run directory>")
	}
	f.failures[reason]++
	if begun && f.failed == "" {
		f.failed, err = f.keep(t, manifest)
	}
	return err
}

func (f *findings) keep(t tried, manifest history.Manifest) (dir string, err error) {
	dir, err = history.CreateRunDir(f.dir, manifest.System()+"-"+manifest.Workload, time.Now())
	if err == nil {
		err = t.Keep(dir)
	}
	return dir, err
}

// cover counts what a trial has gone through.
func (f *findings) cover(result checker.Result) {
	s := result.Statistics
	f.time += s.SeriesStep * time.Duration(len(s.Series))
	for _, change := range s.LeaderChanges {
		if change.Took >= 0 {
			f.changes++
		}
	}
	for family, landed := range s.Faults {
		f.faults[family] += landed
	}
	if result.Logs != nil {
		f.leaders += result.Logs.Leaders
	}
	switch {
	case result.Vacuous != "" && result.Verdict != checker.Unknown:
		f.vacuous[result.Vacuous]++
	case result.AsClaimed == checker.Undecided:
		f.undecided[cmp.Or(result.Why(), "the checker reached no verdict")]++
	}
}

// file puts a violation to its like, and keeps the run if it came sooner there than in all
// before.
func (f *findings) file(t tried, manifest history.Manifest, v anomaly.Violation, admitted bool) (news string, err error) {
	fault, err := lastFault(t.Dir, v.At())
	if err != nil {
		return "", err
	}
	title := v.Title() + fault
	i := slices.IndexFunc(f.sorts, func(s *finding) bool { return s.title == title && s.admitted == admitted })
	if i < 0 {
		i = len(f.sorts)
		f.sorts = append(f.sorts, &finding{title: title, admitted: admitted, since: time.Since(f.began)})
		news = fmt.Sprintf("seed %d: %s", t.seed, title)
	}
	s := f.sorts[i]
	s.seeds++
	if s.dir != "" && v.At() >= s.at {
		return news, nil
	}
	dir, err := f.keep(t, manifest)
	judged := t.Result.Verdict != ""
	if err == nil && judged {
		err = reports.Write(dir)
	}
	if err == nil && s.dir != "" {
		err = os.RemoveAll(s.dir)
	}
	s.at, s.dir, s.sentence, s.command = v.At(), dir, v.Sentence, manifest.Command
	if program, _, _ := strings.Cut(manifest.Command, " "); judged {
		s.smaller = program + " shrink " + shell([]string{dir})
	}
	return news, err
}

// lastFault is " after partition" if that was the last fault to begin before the moment.
func lastFault(dir string, moment time.Duration) (string, error) {
	last := " without a fault"
	file, err := os.Open(filepath.Join(dir, history.NemesisFile))
	if errors.Is(err, fs.ErrNotExist) {
		return last, nil // a node has panicked before the load began
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	events, err := history.ReadEvents(file)
	for _, event := range events {
		if event.Type == history.Inject && (event.Time <= moment || moment == 0) {
			last = " after " + event.Family
		}
	}
	return last, err
}

// difference says how the two trials of a seed differ; empty if they do not.
func difference(t tried) string {
	if t.again.Err != nil {
		return fmt.Sprintf("the second run of seed %d failed: %s", t.seed, oneLine(t.again.Err))
	}
	for _, name := range []string{history.HistoryFile, history.NemesisFile} {
		first, err := os.ReadFile(filepath.Join(t.Dir, name))
		second, again := os.ReadFile(filepath.Join(t.again.Dir, name))
		if err := errors.Join(err, again); err != nil {
			return oneLine(err)
		}
		if !bytes.Equal(first, second) {
			same := 0
			for same < min(len(first), len(second)) && first[same] == second[same] {
				same++
			}
			return fmt.Sprintf("two runs of seed %d differ in %s, starting at line %d", t.seed, name, 1+bytes.Count(first[:same], []byte("\n")))
		}
	}
	return ""
}

// broken says that the target has not kept what it claims.
func (f *findings) broken() bool {
	return slices.ContainsFunc(f.sorts, func(s *finding) bool { return !s.admitted })
}

// conclude is how the hunt ends, which may have been interrupted.
func (f *findings) conclude(interrupted bool) error {
	switch {
	case f.broken():
		return ErrNotAsClaimed
	case f.trials == 0 && len(f.failures) > 0:
		return failureError{errors.New("no trial could be run")}
	case len(f.failures) > 0:
		return failureError{fmt.Errorf("%d of %d trials could not be run", total(f.failures), f.trials+total(f.failures))}
	case interrupted || f.trials == total(f.vacuous) || len(f.undecided) > 0:
		return ErrUndecided
	}
	return nil
}

func total(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

// progress is one line.
func (f *findings) progress() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	passed := time.Since(f.began).Seconds()
	violations := 0
	for _, s := range f.sorts {
		violations += s.seeds
	}
	return fmt.Sprintf("%6.0f s  %s (%.1f/s), %.0f s of test time (%.0fx), %d with violations",
		passed, reports.Counted(f.trials, "seed"), float64(f.trials)/passed, f.time.Seconds(), f.time.Seconds()/passed, violations)
}

// text tells everything.
func (f *findings) text(target harness.Target) string {
	var b strings.Builder
	b.WriteString(f.summary(target))
	slices.SortStableFunc(f.sorts, func(a, b *finding) int { return cmp.Compare(b.seeds, a.seeds) })
	for _, s := range f.sorts {
		small := ""
		if s.smallest != "" {
			small = "    shrunk run     " + s.smallest + "\n"
		} else if s.smaller != "" {
			small = "    shrink         " + s.smaller + "\n"
		}
		fmt.Fprintf(&b, "\n%s, first found after %.1f s\n    %s\n    run directory  %s\n    reproduce      %s\n%s",
			s.headline(f.trials), s.since.Seconds(), s.sentence, s.dir, s.command, small)
	}
	return b.String()
}

// headline says how often it was seen.
func (s *finding) headline(trials int) string {
	claimed := "NOT as claimed"
	if s.admitted {
		claimed = "as claimed"
	}
	return fmt.Sprintf("%s, %s: %d of %d seeds", s.title, claimed, s.seeds, trials)
}

// page writes what was found as a page, and returns its path; empty if nothing was.
func (f *findings) page(target harness.Target) (path string, err error) {
	if len(f.sorts) == 0 {
		return "", nil
	}
	hunt := reports.Findings{Title: "Hunt: " + target.String(), Lines: strings.Split(strings.TrimSpace(f.summary(target)), "\n")}
	for _, s := range f.sorts {
		hunt.Groups = append(hunt.Groups, reports.Group{
			Title: s.headline(f.trials), Sentence: s.sentence, Dir: s.dir, Smaller: s.smallest,
			Commands: []string{s.command, s.smaller},
		})
	}
	path = filepath.Join(f.dir, reports.HuntFile)
	return path, hunt.Write(path)
}

// summary tells how far the hunt came.
func (f *findings) summary(target harness.Target) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", target, strings.TrimSpace(f.progress()))
	var covered []string
	for _, family := range slices.Sorted(maps.Keys(f.faults)) {
		covered = append(covered, fmt.Sprintf("%s %d", family, f.faults[family]))
	}
	fmt.Fprintf(&b, "faults injected: %s; leader changes after a fault: %d", cmp.Or(strings.Join(covered, ", "), "none"), f.changes)
	if f.leaders > 0 {
		fmt.Fprintf(&b, "; terms with a leader: %d", f.leaders)
	}
	b.WriteString("\n")
	switch {
	case f.different != "":
		fmt.Fprintf(&b, "%s: %s\n", notDeterministic, f.different)
	case f.twice > 0:
		fmt.Fprintf(&b, "determinism check: %s run twice, with identical histories\n", reports.Counted(f.twice, "seed"))
	}
	tellReasons(&b, "vacuous", f.vacuous)
	tellReasons(&b, "inconclusive", f.undecided)
	tellReasons(&b, "could not be run", f.failures)
	if f.failed != "" {
		fmt.Fprintf(&b, "the first trial that could not be run is saved in %s\n", f.failed)
	}
	return b.String()
}

// tellReasons writes the most frequent ones.
func tellReasons(b *strings.Builder, what string, reasons map[string]int) {
	frequent := slices.SortedFunc(maps.Keys(reasons), func(one, other string) int {
		return cmp.Or(cmp.Compare(reasons[other], reasons[one]), cmp.Compare(one, other))
	})
	for i, reason := range frequent {
		if i == mostReasons {
			fmt.Fprintf(b, "%s: %d more for other reasons\n", what, total(reasons)-told(reasons, frequent[:i]))
			return
		}
		fmt.Fprintf(b, "%s (%s): %s\n", what, reports.Counted(reasons[reason], "trial"), reason)
	}
}

func told(reasons map[string]int, of []string) (sum int) {
	for _, reason := range of {
		sum += reasons[reason]
	}
	return sum
}
