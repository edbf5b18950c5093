package hunting

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// maxStackCalls is how much of a panic's stack a summary shows.
const maxStackCalls = 4

// stackFrame matches the function and the position of a call in a stack trace.
var stackFrame = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t(.+:\d+)`)

// Brief returns the summary that the command prints, without a next command.
func (d Description) Brief() summary.Summary { return d.brief("claims.known in the target file") }

// brief returns the summary for a user who lists known findings in the named setting.
func (d Description) brief(knownFindings string) summary.Summary {
	r := d.result
	s := summary.Summary{Verdict: summary.Verdict(r.Conformance()), Reason: d.reason, Client: r.client, Lost: d.lost, Known: d.known, Path: summary.PathOf(r.UndecidedDir)}
	if r.NotRunDir != "" {
		s.Path = summary.Row{Label: "logs", Text: filepath.Join(r.NotRunDir, history.LogsDir)}
	}
	s.Announced = r.announced
	if len(r.Findings) > 0 {
		s.NameHeld(r.Promises)
	}
	if d.nondeterminism != "" {
		s.Keep("note", d.nondeterminism)
	}
	switch s.Verdict {
	case summary.Fail:
		d.addFailure(&s, knownFindings)
	case summary.Pass:
		d.addPass(&s)
	default:
		s.NotTested = slices.Concat(d.untested, d.gaps)
		d.addTested(&s, "")
		for _, setback := range d.setbacks {
			s.AddFrequent(setback.shortLabel, "trial", setback.reasons)
		}
	}
	return s
}

func (d Description) addFailure(s *summary.Summary, knownFindings string) {
	s.NotTested = d.untested // The gaps say little, because the hunt may have stopped after any number of seeds.
	d.findings[0].show(s)
	for _, other := range d.findings[1:] {
		if other.Expected {
			continue
		}
		s.Keep("also found", cmp.Or(other.ID, other.Title())+"; see "+relative(other.Dir))
		if other.unfinished != "" {
			s.Add("not finished", "for that finding, "+other.unfinished)
		}
	}
	if unsaved := d.result.unsaved; len(unsaved) > 0 {
		s.Keep("also seen", plural.And(unsaved)+", which no saved run shows")
	}
	d.addTested(s, fmt.Sprintf("found in %d of ", d.findings[0].Seeds))
	s.AddFrequent("could not run", "trial", d.result.NotRun)
	if s.Finding != "" {
		s.Add("other bugs", "to look for other bugs first, add the finding to "+knownFindings)
	}
}

func (d Description) addPass(s *summary.Summary) {
	var vacuous []string
	if n := frequency.Total(d.result.Vacuous); n > 0 {
		vacuous = []string{plural.Count(n, "trial") + " tested too little to count"}
	}
	s.NotTested = slices.Concat(d.untested, d.neverHeld, vacuous, d.gaps, d.unused)
	d.addTested(s, "")
	if episodes := d.result.episodes.headline(); episodes != "" {
		s.Add("episodes", episodes)
	}
	code := d.result.Code
	if code == nil {
		return
	}
	s.Add("code reached", code.headline)
	if rare := code.rareNames; len(rare) > 0 {
		s.Add("barely tested", fmt.Sprintf("%s ran in only one or two seeds, such as %s; hunt longer", plural.Count(len(rare), "function"), rare[0]))
	}
}

func (d Description) addTested(s *summary.Summary, prefix string) {
	r := d.result
	tested := prefix + plural.Count(r.Trials, "trial")
	if r.FirstSeed != 0 { // A replay has none.
		tested += fmt.Sprintf(" from seed %d", r.FirstSeed)
	}
	if r.Trials > 0 {
		s.Add("tested", fmt.Sprintf("%s, with %s, in %.0f s", tested, summary.Faults(r.Faults), r.Elapsed.Seconds()))
	}
}

// show makes the finding the summary's witness. It prefers the shrunk run, unless the first one has been announced.
func (f Finding) show(s *summary.Summary) {
	s.Lost = "" // The figure beside a witness is that of its run.
	if f.shrunk != nil && s.Announced == "" {
		s.Lost = lostIn(f.shrunk.Check)
		s.Show(f.shrunk.Run, f.shrunk.Violation)
	} else if f.Violation.Anomaly == trialloop.TestFailed {
		s.Sentence = f.Violation.Sentence
	} else if run, result, _ := readRun(f.Dir); run != nil {
		s.Lost = lostIn(result)
		s.Show(run, f.Violation)
	} else { // A panic has ended the run before it had a history.
		s.Show(&history.Run{Dir: f.Dir}, f.Violation)
	}
	if f.shrunk != nil {
		f.addShrunk(s)
	}
	if stack := panicStack(f.Dir); stack != nil {
		s.Witness = stack
	}
	if f.Explanation != nil {
		s.Keep("explanation", f.Explanation.String()+"; see "+filepath.Join(relative(f.Dir), history.ReportFile))
	}
	if f.unfinished != "" {
		s.Add("not finished", f.unfinished+"; rashomon shrink goes on")
	}
	if f.similar.Counted() {
		s.Add("similar runs", f.similar.Best().String()+" fail")
	}
	s.Path = summary.PathOf(cmp.Or(f.ShrunkDir, f.Dir))
}

// addShrunk says what shrinking has gained. Below the witness of the first run, that is the cause if only it has found one.
func (f Finding) addShrunk(s *summary.Summary) {
	if f.shrunk.From == f.shrunk.To {
		s.Add("not shrunk", "no smaller run was found in time, so the report shows a whole replay; rashomon shrink tries for longer")
	} else {
		s.Add("shrunk", fmt.Sprintf("from %v to %v; recurred %s", f.shrunk.From, f.shrunk.To, f.shrunk.Recurrence()))
	}
	first, traced := cause.Read(f.Dir).Find(f.Violation)
	if s.Announced != "" && (!traced || first.Undecided > 0) {
		s.Explain(f.shrunk.Run, f.shrunk.Violation)
		s.Cause = slices.Insert(s.Cause, 0, summary.Row{Label: "shrunk", Text: "to a run with other times, which the report shows:"})
	}
	s.Finding = cmp.Or(f.ID, s.Finding)
}

// readRun returns the run also if only its result cannot be read.
func readRun(dir string) (run *history.Run, result checker.Result, err error) {
	if run, err = (history.ReadOptions{Pack: true, LeaveSteps: true}).ReadRun(dir); err != nil {
		return nil, result, err
	}
	err = fileversion.Read(filepath.Join(dir, history.ResultFile), fileversion.Result, &result)
	return run, result, err
}

// panicStack returns the innermost calls of the stack trace that a crashed worker left, one in each line.
func panicStack(dir string) (calls []string) {
	text, _ := os.ReadFile(filepath.Join(dir, pool.CrashFile)) // most runs have none
	_, stack, _ := strings.Cut(string(text), "\ngoroutine ")
	stack, _, _ = strings.Cut(stack, "\n\n")
	for _, frame := range stackFrame.FindAllStringSubmatch(stack, -1) {
		if len(calls) == maxStackCalls {
			return append(calls, "[… the rest is in "+pool.CrashFile+"]")
		}
		if frame[1] != "panic" && !strings.HasPrefix(frame[1], "runtime.") {
			calls = append(calls, path.Base(frame[1])+"  "+path.Base(frame[2]))
		}
	}
	return calls
}
