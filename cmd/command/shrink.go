package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/shrink"
	"github.com/rashomon-io/rashomon/internal/fileversion"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/reports"
)

const (
	shrinkTime    = time.Minute // where time is virtual
	shrinkLengths = 20          // of the run, where it is real
	shrinkSeeds   = 8           // where trials repeat
	confirmations = 10          // replays of the smallest run
)

func (c Command) shrinkCommand() *cobra.Command {
	return (&shrinking{of: c, parent: "runs"}).command()
}

func (s *shrinking) command() *cobra.Command {
	c := s.of
	command := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Reduce a failing run to a few faults and operations",
		Long: `Searches for the smallest run that still shows the same anomaly. It replays the run
many times with fewer, shorter and milder faults, and with fewer operations, clients
and nodes.

The result is a new run directory with a report; replay it with
"NAME run --replay DIR". Ctrl-C stops the search and keeps the smallest run so far.

The exit code is 0 if the violation was reproduced and 2 if it was not.`,
		Example: c.example(`  NAME shrink runs/latest
  NAME shrink runs/latest --anomaly "lost commit"
  NAME shrink runs/latest --for 10m
  NAME shrink runs/latest --test    # also write a Go regression test`),
		Args: operands(1, 1, "the directory of a run with a violation, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error { return s.run(command, args[0]) },
	}
	command.Long = c.example(command.Long)
	flags := command.Flags()
	flags.StringVar((*string)(&s.anomaly), "anomaly", "", "`name` of the anomaly to keep, such as \"stale read\" (default: the first unexpected one, or else the first)")
	flags.DurationVar(&s.limit, "for", 0, "how long to search (default: 1m in the simulation, otherwise 20 times the run's length)")
	flags.BoolVar(&s.test, "test", false, "also write a Go test that fails while the violation occurs")
	printsVerdict(command, "the shrunk run")
	return command
}

// makeSmall shrinks a run for another command, and returns the directory of the smallest, which is in
// parent. If there is none, it tells why, and returns an empty one.
func (c Command) makeSmall(command *cobra.Command, dir, parent string, within time.Duration) (smallest string) {
	s := shrinking{of: c, parent: parent}
	root := &cobra.Command{Use: c.Name, SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(s.command())
	root.SetArgs([]string{"shrink", dir, "--for", within.String()})
	root.SetOut(io.Discard)
	root.SetErr(command.ErrOrStderr())
	err := root.ExecuteContext(withOutput(command.Context(), &output{}))
	if errors.Is(err, ErrUndecided) {
		err = fmt.Errorf("the violation did not recur within %v", within)
	}
	if err != nil && s.smallest == "" {
		fmt.Fprintf(command.ErrOrStderr(), "could not shrink %s: %s\n", dir, oneLine(err))
	}
	return s.smallest
}

// A shrinking is one search.
type shrinking struct {
	of      Command
	parent  string // of the directory of the smallest run
	anomaly anomaly.Name
	limit   time.Duration
	late    bool // the limit ended the search
	test    bool

	target string
	claim  history.Claim
	found  anomaly.Violation // that is to come back
	pool   *pool.Pool

	mu       sync.Mutex
	tries    int
	outcomes map[*history.Run]*pool.Outcome // of candidates that violate, since the best one
	best     *history.Run
	smallest string // its directory, once it is kept
	problem  error  // why the first trial had no verdict; nil once one has
	judged   bool   // one had
}

func (s *shrinking) run(command *cobra.Command, dir string) error {
	run, violations, err := s.read(dir)
	if err != nil {
		return err
	}
	m := run.Manifest
	length := m.Quiet + m.Faults + m.Recovery
	search := shrink.Search{Violates: s.violates, Better: s.better, Tries: 3, Enough: 2, Seeds: 1, Parallel: 1}
	if m.Virtual {
		length = shrinkTime / shrinkLengths
		search.Tries, search.Parallel = 2, runtime.GOMAXPROCS(0)
	}
	switch {
	case !command.Flags().Changed("for"):
		s.limit = max(shrinkTime, shrinkLengths*length)
	case s.limit <= 0:
		return badFlag("for", s.limit, "must be a positive duration, such as 10m")
	}
	binary, remove, err := s.binary(command, run)
	defer remove()
	if binary.Repeats {
		search.Tries, search.Enough, search.Seeds = 1, 1, shrinkSeeds
	}
	if err == nil {
		s.pool, err = pool.New(command.Context(), binary, search.Parallel, length+worker.Slack)
	}
	if err != nil {
		return failureError{err}
	}
	defer s.pool.Close()

	ctx, cancel := context.WithTimeout(command.Context(), s.limit)
	defer cancel()
	s.best, s.outcomes = run, map[*history.Run]*pool.Outcome{}
	untold := live.To(command.ErrOrStderr()).Show(s.progress)
	smallest := search.Run(ctx, run, violations)
	s.late = errors.Is(ctx.Err(), context.DeadlineExceeded)
	untold()
	if smallest == nil {
		return s.inVain(command, run)
	}
	return s.conclude(command, run)
}

// binary is the program that can replay the run: this one, or the test that ran it, which
// is built until remove is called.
func (s *shrinking) binary(command *cobra.Command, run *history.Run) (binary pool.Binary, remove func(), err error) {
	remove = func() {}
	if run.Manifest.Test == "" {
		world, err := worldByName(run.Manifest.World)
		if err != nil {
			return binary, remove, err
		}
		binary, err = apart(command, world)
		return binary, remove, err
	}
	dir, err := os.MkdirTemp("", "rashomon-shrink-")
	if err != nil {
		return binary, remove, err
	}
	remove = func() { os.RemoveAll(dir) }
	name := "^" + strings.ReplaceAll(regexp.QuoteMeta(run.Manifest.Test), "/", "$/^") + "$"
	binary = pool.Binary{Path: filepath.Join(dir, "test"), Arguments: []string{"-test.run", name, "-test.timeout", "0"}, Dir: testedPackage(run), Env: []string{harness.ServeVariable + "=yes"}}
	build := exec.CommandContext(command.Context(), "go", "test", "-c", "-o", binary.Path)
	build.Dir, build.Env = binary.Dir, append(os.Environ(), "GOTMPDIR="+dir)
	build.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // compilers end with it
	build.Cancel = func() error { return syscall.Kill(-build.Process.Pid, syscall.SIGKILL) }
	if run.Manifest.Virtual {
		if toolchain, err := overlay.Prepare(command.Context(), binary.Dir); err != nil {
			tellUnrepeated(command, err)
		} else {
			build.Path, build.Args, build.Env = toolchain.Go, append(build.Args, toolchain.Flags...), append(build.Env, toolchain.Env...)
			binary.Env, binary.Repeats = append(binary.Env, overlay.Environment...), true
		}
	}
	told, err := build.CombinedOutput()
	if command.Context().Err() != nil {
		return binary, remove, fmt.Errorf("interrupted while building the test %s: %w", run.Manifest.Test, context.Cause(command.Context()))
	}
	if err != nil {
		return binary, remove, fmt.Errorf("cannot build the test %s in %s: %w: %s", run.Manifest.Test, binary.Dir, err, told)
	}
	return binary, remove, nil
}

// testedPackage is the directory of the test that ran the run: harness.Check keeps run
// directories in a directory beside its source.
func testedPackage(run *history.Run) string { return filepath.Dir(filepath.Dir(run.Dir)) }

// read returns the run, and its violations of the anomaly.
func (s *shrinking) read(dir string) (*history.Run, []anomaly.Violation, error) {
	whole, err := filepath.Abs(dir)
	if err != nil {
		return nil, nil, err
	}
	if link, err := filepath.EvalSymlinks(whole); err == nil {
		whole = link // runs/latest will be another
	}
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%s does not exist; give a run directory, such as runs/%s", dir, history.LatestLink)
	}
	if err := fileversion.CheckDir(dir); err != nil {
		return nil, nil, err
	}
	run, err := history.ReadRun(history.PlanOf(whole))
	if err != nil {
		return nil, nil, err
	}
	run.Dir = whole
	s.claim = run.Manifest.Claim
	s.target = run.Manifest.Asked()
	if _, err := s.of.target(s.target); err != nil && run.Manifest.Test == "" {
		return nil, nil, fmt.Errorf("%s: %w; shrink it with the program that recorded it", dir, err)
	}
	if run.PhaseBegins(history.Done) == history.Never {
		return nil, nil, fmt.Errorf("%s is incomplete; only a finished run can be shrunk", dir)
	}
	var result checker.Result
	text, err := os.ReadFile(filepath.Join(dir, history.ResultFile))
	if err == nil && json.Unmarshal(text, &result) != nil {
		err = fmt.Errorf("%s is damaged", filepath.Join(dir, history.ResultFile))
	}
	if err != nil {
		return nil, nil, fmt.Errorf(`%w; run "%s check %s" first`, err, s.of.Name, dir)
	}
	violations := result.Foremost(s.claim)
	if len(violations) == 0 {
		return nil, nil, fmt.Errorf("%s has no violation to shrink (verdict: %s)", dir, result.Judgement())
	}
	if s.anomaly == "" {
		s.anomaly = violations[0].Anomaly
	}
	var names []string
	for _, v := range violations {
		if !slices.Contains(names, string(v.Anomaly)) {
			names = append(names, string(v.Anomaly))
		}
	}
	first := slices.IndexFunc(violations, func(v anomaly.Violation) bool { return v.Anomaly == s.anomaly })
	if first < 0 {
		return nil, nil, fmt.Errorf("%s has no anomaly %q (found: %s)", dir, s.anomaly, strings.Join(names, ", "))
	}
	s.found = violations[first]
	return run, slices.DeleteFunc(violations, func(v anomaly.Violation) bool { return !alike(v, s.found) }), nil
}

// numbered is a number, an address, or a name with a number in it.
var numbered = regexp.MustCompile(`\w*[0-9]\w*`)

// alike reports whether two violations are of one sort: of the same model, and if logs tell them, in
// the same words. Which clients, nodes and values they are about is chance.
func alike(a, b anomaly.Violation) bool {
	words := func(v anomaly.Violation) string { return numbered.ReplaceAllString(v.Sentence, "") }
	return a.Title() == b.Title() && (a.Anomaly != anomaly.LogPattern || words(a) == words(b))
}

// violates has the candidate carried out.
func (s *shrinking) violates(_ context.Context, candidate *history.Run) bool {
	dir, err := s.pool.TempDir()
	if err == nil {
		defer os.RemoveAll(dir)
		err = history.WriteRun(dir, candidate)
	}
	outcome := pool.Outcome{Err: err}
	if err == nil {
		outcome = s.pool.Try("--replay", dir)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tries++
	if outcome.Result.Verdict != "" {
		s.judged, s.problem = true, nil
	} else if !s.judged {
		s.problem = cmp.Or(s.problem, outcome.Err)
	}
	return s.keep(candidate, &outcome)
}

// keep keeps the candidate's outcome if the violation is in it, which it returns. It discards
// the one before: a candidate that is taken violates in its last try.
func (s *shrinking) keep(candidate *history.Run, outcome *pool.Outcome) bool {
	if before := s.outcomes[candidate]; before != nil {
		before.Discard()
		delete(s.outcomes, candidate)
	}
	if !s.shows(outcome.Result) {
		outcome.Discard()
		return false
	}
	s.outcomes[candidate] = outcome
	return true
}

// shows reports whether the violation is in the result.
func (s *shrinking) shows(result checker.Result) bool {
	return slices.ContainsFunc(result.Foremost(s.claim), func(v anomaly.Violation) bool { return alike(v, s.found) })
}

// better keeps the outcome of the best candidate, and no other.
func (s *shrinking) better(candidate *history.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.best = candidate
	for other, outcome := range s.outcomes {
		if other != candidate {
			outcome.Discard()
			delete(s.outcomes, other)
		}
	}
}

func (s *shrinking) progress() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return fmt.Sprintf("smallest so far: %s (%d attempts, time limit %v)", size(s.best), s.tries, s.limit)
}

// size is "3 faults, 41 operations, 5 nodes".
func size(run *history.Run) string {
	s := sizeOf(run)
	return reports.Counted(s.Faults, "fault") + ", " + reports.Counted(s.Operations, "operation") + ", " + reports.Counted(s.Nodes, "node")
}

// inVain says that there is nothing smaller, nor the same.
func (s *shrinking) inVain(command *cobra.Command, from *history.Run) error {
	switch {
	case command.Context().Err() != nil:
		return failureError{errors.New("interrupted before the violation was reproduced")}
	case s.problem != nil:
		return failureError{fmt.Errorf("cannot replay the run: %w", s.problem)}
	}
	out := outputOf(command)
	out.document = shrinkDocument{Anomaly: string(s.anomaly), Tries: s.tries, From: sizeOf(from)}
	out.reason = fmt.Sprintf("the violation (%s) did not recur in %s; allow more time with --for, or shrink another run", s.anomaly, reports.Counted(s.tries, "attempt"))
	return ErrUndecided
}

// conclude keeps the smallest run, and tells of it.
func (s *shrinking) conclude(command *cobra.Command, from *history.Run) error {
	outcome := s.outcomes[s.best]
	dir, err := history.CreateRunDir(s.parent, from.Manifest.System()+"-"+from.Manifest.Workload+"-shrunk", time.Now())
	if err == nil {
		err = outcome.Keep(dir)
	}
	if err != nil {
		return failureError{err}
	}
	run, err := history.ReadRun(dir)
	if err != nil {
		return failureError{err}
	}
	run.Manifest.Command = shell([]string{s.of.Name, "run", "--replay", dir})
	if test := from.Manifest.Test; test != "" {
		whole, _ := filepath.Abs(dir)
		top, _, _ := strings.Cut(test, "/")
		run.Manifest.Command = harness.ReplayVariable + "=" + shell([]string{whole, "go", "test", "-run", "^" + top + "$"})
	}
	err = errors.Join(history.WriteManifest(dir, run.Manifest), history.WriteRun(filepath.Join(dir, history.PlanDir), s.best), reports.WriteRun(run, outcome.Result))
	if err != nil {
		return failureError{err}
	}
	s.smallest = dir
	tries := s.tries
	fmt.Fprintf(command.ErrOrStderr(), "shrunk to %s; replaying it %d times …\n", size(run), confirmations)
	again, of := s.confirm(command.Context(), run.Dir)
	out := command.OutOrStdout()
	reports.Text(out, run, outcome.Result)
	fmt.Fprintf(out, "\nshrunk from    %s\nto             %s, in %s\nreproduced     in %d of %d replays\n", size(from), size(run), reports.Counted(tries, "attempt"), again, of)
	fmt.Fprint(out, s.advice(from, run))
	document := &shrinkDocument{
		Anomaly: string(s.anomaly), Tries: tries, From: sizeOf(from), To: new(sizeOf(run)), Replays: of, Reproduced: again,
		Dir: dir, Command: run.Manifest.Command, Result: &outcome.Result,
	}
	result := outputOf(command)
	result.document, result.report = document, filepath.Join(dir, history.ReportFile)
	if s.test {
		if err := s.writeTest(out, from, run, outcome.Result); err != nil {
			return err
		}
		document.TestDir = testDir(run)
	}
	result.reason = fmt.Sprintf("shrinking finished; the violation (%s) still occurs with %s", s.anomaly, size(run))
	return nil
}

// advice is a line for whoever has gained nothing, as the time was over.
func (s *shrinking) advice(from, smallest *history.Run) string {
	if !s.late || size(from) != size(smallest) {
		return ""
	}
	return fmt.Sprintf("No smaller failing run was found within %v. Allow more time with --for.\n", s.limit)
}

// confirm replays the run, and returns how often the violation came back.
func (s *shrinking) confirm(ctx context.Context, dir string) (again, of int) {
	dir, _ = filepath.Abs(dir) // as a test runs elsewhere
	for of < confirmations && ctx.Err() == nil {
		outcome := s.pool.Try("--replay", dir)
		outcome.Discard()
		if ctx.Err() != nil {
			break
		}
		if of++; s.shows(outcome.Result) {
			again++
		}
	}
	return again, of
}
