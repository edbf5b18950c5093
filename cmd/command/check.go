package command

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/jepsen"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/internal/fileversion"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/workloads"
)

func (c Command) checkCommand() *cobra.Command {
	var foreign jepsen.Options
	var options checker.Options
	var budget budgetFlags
	var ci ci
	var claim []string
	command := &cobra.Command{
		Use:   "check DIR|FILE…",
		Short: "Check a saved run again, or check a Jepsen or Porcupine history",
		Long: `Checks run directories and history files. The format is detected from the contents:

  - a Rashomon run directory or history.jsonl
  - a Jepsen store directory, history.edn or history.txt, or the same in JSON
  - the log of a Jepsen or Porcupine test

Checking a run directory rewrites its result.json and report, unless --claim is
given. A truncated history is checked as far as it goes.`,
		Example: c.example(`  NAME check runs/latest
  NAME check store/latest/history.edn                       # detect the model
  NAME check history.edn --model set
  NAME check history.edn --independent no                   # values are not [key value] tuples
  NAME check history.edn --initial 0                        # registers or accounts start at 0
  NAME check history.edn --initial '{0 100, 1 0}'           # the initial balance of each account
  NAME check history.edn --total 100 --negative-balances    # only the sum is known; allow overdrafts
  NAME check history.edn --model total-queue                # an unordered queue
  NAME check history.edn --model reentrant-lock             # the holder may acquire the lock again
  NAME check history.edn --claim "snapshot isolation"       # an isolation level for transactions
  NAME check history.edn --claim "monotonic reads" --claim "stale by at most 2s"
  NAME check runs/latest --engine porcupine --check-time 10m   # cross-check with Porcupine`),
		Args: operands(1, math.MaxInt, "a run directory or history file, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error {
			if command.Flags().Changed("model") && command.Flags().Changed("workload") {
				return errors.New("--workload is another name for --model; use only one of them")
			}
			if err := cmp.Or(oneOf("engine", string(options.Engine), engines), checkForeign(foreign),
				oneOf("model", foreign.Model, jepsen.Models()), budget.sound(command), history.Claim{Guarantees: claim}.Validate()); err != nil {
				return err
			}
			options.Budget = budget.budget()
			var runs []reports.Entry
			var results []checker.Result
			for i := range args {
				run, err := c.checkFirst(command, args[i:], foreign, claim, options)
				if err != nil {
					return failureError{err}
				}
				runs, results = append(runs, run), append(results, run.Result)
			}
			outputOf(command).document = results
			if len(results) == 1 {
				outputOf(command).document = results[0]
			}
			return ci.conclude(command, nil, runs...)
		},
	}
	flags := command.Flags()
	flags.StringVar(&foreign.Model, "model", "", "`name` of the model to check against: "+strings.Join(jepsen.Models(), ", ")+" (default: the run's workload, or detected from the operations)")
	flags.StringVar(&foreign.Model, "workload", "", "another `name` for --model")
	flags.StringArrayVar(&claim, "claim", nil, "check this `guarantee` instead of the target's claim, such as "+strconv.Quote(history.MonotonicReads)+"; may be repeated")
	flags.StringVar((*string)(&options.Engine), "engine", "", "`name` of the checking algorithm: "+strings.Join(engines, ", ")+" (default: the fastest exact one for each key)")
	group(flags, checkerFlags, "model", "workload", "claim", "engine")
	budget.register(command)
	ci.register(command)
	foreignFlags(command, &foreign)
	flags.StringVar(&foreign.Total, "total", "", "`sum` of all bank balances, if the initial balance of each account is unknown")
	flags.BoolVar(&foreign.NegativeBalances, "negative-balances", false, "allow negative bank balances")
	group(flags, jepsenFlags, "total", "negative-balances")
	printsVerdict(command, "the result (the contents of result.json; an array of them for several paths)")
	return command
}

// checkFirst judges the first of the paths, by the claim if there is one, and tells what it found.
func (c Command) checkFirst(command *cobra.Command, paths []string, foreign jepsen.Options, claim []string, options checker.Options) (judged reports.Entry, err error) {
	run, made, err := readLarge(command.ErrOrStderr(), paths[0], foreign)
	if err != nil {
		return judged, err
	}
	if claim != nil {
		run.Manifest.Claim = history.Claim{CAP: run.Manifest.Claim.CAP, Guarantees: claim}
	}
	if run.Dir != "" && claim == nil {
		if err := fileversion.CheckDir(run.Dir); err != nil { // before any file is rewritten
			return judged, err
		}
		options.Drawing = filepath.Join(run.Dir, history.PorcupineFile)
	}
	result, err := c.judge(command, paths[0], run, made, foreign.Model, options)
	if err != nil {
		return judged, err
	}
	if command.Context().Err() != nil { // an older result is worth more than "unknown"
		return judged, fmt.Errorf("interrupted; these were not checked and are unchanged: %s", strings.Join(paths, " "))
	}
	err = tellChecked(command.OutOrStdout(), paths[0], run, made, result, claim == nil)
	run.History = history.History{} // which may be large
	return reports.Entry{Run: run, Result: result}, err
}

// tellChecked tells what was found, and writes it into a run's directory, if it has one
// and asked to.
func tellChecked(out io.Writer, path string, run *history.Run, made *jepsen.Import, result checker.Result, write bool) error {
	if run.Dir != "" && write {
		if err := history.WriteJSON(filepath.Join(run.Dir, history.ResultFile), result); err != nil {
			return err
		}
		if err := reports.WriteRun(run, result); err != nil {
			return err
		}
	}
	if made != nil {
		fmt.Fprintln(out, provenance(path, made, result))
	}
	reports.Text(out, run, result)
	return nil
}

// oneOf refuses a name, if one was given, that is none of these.
func oneOf(what, name string, names []string) error {
	if name == "" || slices.Contains(names, name) {
		return nil
	}
	return fmt.Errorf("unknown %s %q (available: %s)", what, name, strings.Join(names, ", "))
}

// judge checks one run, and tells on the way how long that has taken.
func (c Command) judge(command *cobra.Command, path string, run *history.Run, made *jepsen.Import, asked string, options checker.Options) (checker.Result, error) {
	defer live.To(command.ErrOrStderr()).Time(reports.Clean(path, 1000), "checking, %.0f s of at most "+fmt.Sprintf("%g s …", options.Budget.Time.Seconds()))()
	name := workloadOf(run, asked)
	models := map[string]checker.Model{}
	if model, ok := checker.Named(name); ok {
		if _, err := c.workload(name); made != nil || err != nil {
			models[name] = model
		}
	}
	if made != nil && made.Model == "bank" {
		if made.Bank == nil {
			return checker.Result{}, fmt.Errorf("%s is a bank history without initial balances; give them with --initial, or give their sum with --total", path)
		}
		models["bank"] = checker.BankOf(checker.BankRules{
			Accounts: len(made.Accounts), Balances: made.Bank.Balances, Total: made.Bank.Total, Negative: made.Bank.NegativeBalances,
		})
	}
	if model, special := models[name]; special {
		return checker.Check(command.Context(), run, model, options), nil
	}
	workload, err := c.workload(name)
	if err != nil && asked == "" {
		by, _, _ := strings.Cut(run.Manifest.Command, " ")
		err = fmt.Errorf("%w; check the run with the program that recorded it (%s), or choose a --model", err, cmp.Or(by, "a Go test"))
	}
	if err != nil {
		return checker.Result{}, fmt.Errorf("%s: %w", path, err)
	}
	return workload.Check(command.Context(), run, options), nil
}

var engines = []string{string(checker.Zones), string(checker.Search), string(checker.Porcupine), string(checker.Polynomial)}

// foreignFlags are those that only histories from elsewhere need.
func foreignFlags(command *cobra.Command, foreign *jepsen.Options) {
	command.Flags().StringVar((*string)(&foreign.Independent), "independent", string(jepsen.Auto), "whether values are [key value] tuples; the `mode` is yes, no, or auto to detect it")
	command.Flags().StringVar(&foreign.Initial, "initial", "", "initial EDN `value` of every register or bank account, or a map from accounts to balances (default: nil; a bank needs this or --total)")
	group(command.Flags(), jepsenFlags, "independent", "initial")
}

func checkForeign(foreign jepsen.Options) error {
	switch foreign.Independent {
	case jepsen.Auto, jepsen.Yes, jepsen.No:
		return nil
	}
	return badFlag("independent", strconv.Quote(string(foreign.Independent)), "must be auto, yes or no")
}

// garbagePercent is of what is held: a large history leaves little room for garbage, and
// packed, which is all bytes, it takes the collector no time.
const garbagePercent = 15

// readLarge reads a run as readRun does, and keeps a large history of registers packed.
func readLarge(out io.Writer, path string, foreign jepsen.Options) (*history.Run, *jepsen.Import, error) {
	defer live.To(out).Time(reports.Clean(path, 1000), "reading, %.0f s …")()
	size := fileSize(path)
	if size <= history.PackAbove {
		return readRun(path, foreign)
	}
	debug.SetGCPercent(garbagePercent)
	run, made, err := readPacked(path, foreign)
	if err == nil && run.History.Packed == nil {
		debug.SetGCPercent(100) // which is the default
		fmt.Fprintf(out, "%s: the check needs about %d MiB of memory, because only register histories in Rashomon's format can be stored compactly\n",
			reports.Clean(path, 1000), 5*size>>20)
	}
	return run, made, err
}

// fileSize is that of a history, or of the one in a run directory; 0 if there is none.
func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err == nil && info.IsDir() {
		info, err = os.Stat(filepath.Join(path, history.HistoryFile))
	}
	if err != nil {
		return 0
	}
	return info.Size()
}

// readRun reads a run directory, a Jepsen test's directory, or a history alone.
// The Import is nil for this module's own form.
func readRun(path string, foreign jepsen.Options) (*history.Run, *jepsen.Import, error) {
	return readRunBy(path, foreign, history.ReadRun, func(_ *os.File, in io.Reader) (history.History, error) { return history.ReadHistory(in) })
}

// readPacked reads what readRun reads; a history of registers stays packed.
func readPacked(path string, foreign jepsen.Options) (*history.Run, *jepsen.Import, error) {
	return readRunBy(path, foreign, history.ReadPackedRun, func(file *os.File, _ io.Reader) (history.History, error) {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return history.History{}, err
		}
		return history.ReadPacked(file)
	})
}

// readRunBy reads this module's own form by two functions, of which the latter is given a
// file, and what is left of it in a buffer.
func readRunBy(path string, foreign jepsen.Options, dir func(string) (*history.Run, error), alone func(*os.File, io.Reader) (history.History, error)) (*history.Run, *jepsen.Import, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("%s does not exist; give a run directory, such as runs/%s, or a history file, such as history.jsonl or Jepsen's history.edn", path, history.LatestLink)
	}
	if err != nil {
		return nil, nil, err
	}
	if info.IsDir() {
		found, err := inStore(path)
		if err != nil {
			return nil, nil, err
		}
		if found == "" {
			run, err := dir(path)
			return run, nil, err
		}
		path = found
	}
	if extension := filepath.Ext(path); extension == ".yaml" || extension == ".yml" {
		return nil, nil, fmt.Errorf("%s is not a history; to check a target file, use check-target", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	in := bufio.NewReaderSize(file, 64<<10)
	begin, err := in.Peek(64 << 10)
	if err != nil && err != io.EOF {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	run := &history.Run{Manifest: history.Manifest{Target: path}}
	switch {
	case bytes.HasPrefix(begin, []byte(`{"rashomon"`)):
		if run.History, err = alone(file, in); err != nil {
			return nil, nil, history.InFile(path, err)
		}
		return run, nil, nil
	case jepsen.IsHistory(begin):
		made, err := jepsen.Read(in, foreign)
		if err != nil {
			return nil, nil, history.InFile(path, err)
		}
		run.History, run.Events, run.Manifest.Workload = made.History, made.Events, made.Model
		return run, &made, nil
	}
	return nil, nil, fmt.Errorf(`%s is not a history in a known format; expected a history.jsonl (starting with {"rashomon":"history"), or Jepsen operations as EDN, JSON or a log`, path)
}

// inStore returns which of the files in a directory of Jepsen's store holds its
// history; empty if it is a run directory.
func inStore(dir string) (string, error) {
	holds := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	if holds(history.TrialFile) {
		return "", nil
	}
	for _, name := range []string{"history.edn", "history.txt", "jepsen.log"} {
		if holds(name) {
			return filepath.Join(dir, name), nil
		}
	}
	switch {
	case holds(reports.ComparisonFile):
		return "", isComparison(dir)
	case holds("test.jepsen"):
		return "", fmt.Errorf("%s contains only Jepsen's binary test.jepsen, which is not supported; export the history from Jepsen as history.edn", dir)
	}
	return "", nil
}

// isComparison names the first run that a comparison's directory holds.
func isComparison(dir string) error {
	if runs, err := fs.Glob(os.DirFS(dir), "*/"+history.TrialFile); err == nil && len(runs) > 0 {
		return fmt.Errorf("%s is a comparison; give one of its runs, such as %s", dir, filepath.Join(dir, filepath.Dir(runs[0])))
	}
	return fmt.Errorf("%s is a comparison without any recorded run; see its %s for the reason", dir, history.ReportFile)
}

// provenance says in a line what was read, what was guessed about it, and which
// values the numbers in the violations stand for.
func provenance(path string, made *jepsen.Import, result checker.Result) string {
	text := fmt.Sprintf("%s: %s, checked as %s", reports.Clean(path, 1000), reports.Counted(len(made.History.Operations), "operation"), made.Model)
	if made.Why != "" {
		text += ", because " + reports.Clean(made.Why, 400)
	}
	if made.Independent {
		text += "; values are [key value] tuples"
	}
	shown := map[int64]bool{}
	for _, violation := range result.Violations {
		for _, o := range violation.Witness {
			for _, number := range slices.Concat(o.Input.Ints(), o.Output.Ints()) {
				shown[number] = true
			}
		}
	}
	var names []string
	for number, name := range made.Accounts {
		if name != fmt.Sprint(number) {
			names = append(names, fmt.Sprintf("account %d is %s", number, reports.Clean(name, 40)))
		}
	}
	for _, number := range slices.Sorted(maps.Keys(shown)) {
		if name, ok := made.Names[number]; ok {
			names = append(names, fmt.Sprintf("%d is %s", number, reports.Clean(name, 40)))
		}
	}
	const most = 20
	if len(names) > most {
		names = append(names[:most], "…")
	}
	if len(names) > 0 {
		text += "\nwhere " + strings.Join(names, ", ")
	}
	return text + "\n"
}

// workloadOf is the one asked for, else the run's, else what its operations
// look like.
func workloadOf(run *history.Run, asked string) string {
	if asked != "" {
		return asked
	}
	if run.Manifest.Workload != "" {
		return run.Manifest.Workload
	}
	name := workloads.Register{}.Name()
	for _, operation := range run.History.Operations {
		switch object := run.Manifest.Kinds.Of(operation.Kind).Object; object {
		case "", "register": // whose reads are a counter's, too
		case "set": // whose reads are a bank's, too
			name = object
		case "ids":
			return "unique-ids"
		default:
			return object
		}
	}
	return name
}
