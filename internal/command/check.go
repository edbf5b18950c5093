package command

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/formats/load"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/workloads"
)

func (c Command) checkCommand() *cobra.Command {
	var foreign jepsen.Options
	var options checker.Options
	var budget budgetFlags
	var ci ci
	var claim claimFlags
	var dir string
	command := &cobra.Command{
		Use:   "check DIR|FILE…",
		Short: "Check a saved run again, or check a Jepsen or Porcupine history",
		Long: `Checks run directories and history files. The format is detected from the contents:

  - a Rashomon run directory or history.jsonl
  - a Jepsen store directory, history.edn or history.txt, or the same in JSON
  - the log of a Jepsen or Porcupine test
  - the text format of Plume, PolySI and AWDIT

A file may be compressed with gzip or encoded in UTF-16 with a byte order mark. The path - is standard input.

A run directory is never changed. The output names any difference from its stored
result, and --dir saves a copy of the run with the new result and a report. A truncated
history is checked as far as it goes.`,
		Example: c.example(`  NAME check runs/latest
  NAME check runs/latest --dir checked                      # also write a result and a report
  NAME check store/latest/history.edn                       # detect the model
  NAME check history.edn --model set
  NAME check history.edn --independent no                   # values are not [key value] tuples
  NAME check history.edn --initial 0                        # registers or accounts start at 0
  NAME check history.jsonl --field key=path --field time=ts # fields with other names
  NAME check history.edn --initial '{0 100, 1 0}'           # the initial balance of each account
  NAME check history.edn --total 100 --negative-balances    # only the sum is known; allow overdrafts
  NAME check history.edn --model total-queue                # an unordered queue
  NAME check history.edn --model reentrant-lock             # the holder may acquire the lock again
  NAME check history.edn --claim "snapshot isolation"       # an isolation level for transactions
  NAME check history.edn --claim "monotonic reads" --claim "stale by at most 2s"
  NAME check history.edn --claim read-committed --forbid lost-update
  NAME check runs/latest --engine porcupine --check-time 10m   # cross-check with Porcupine`),
		Args: operands(1, math.MaxInt, "a run directory or history file, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error {
			if err := cmp.Or(oneOf("engine", string(options.Engine), engines), checkForeign(foreign),
				oneOf("model", jepsen.CanonicalModel(foreign.Model), c.models()), budget.sound(command), history.Claim{Guarantees: claim.guarantees}.Validate(), claim.resolve(c.workloads())); err != nil {
				return err
			}
			if first := slices.Index(args, stdinOperand); first >= 0 && slices.Contains(args[first+1:], stdinOperand) {
				return errors.New("standard input can be read only once; give - only once")
			}
			if dir != "" {
				if err := prepareCheckDir(dir, args); err != nil {
					return err
				}
				options.Drawing = filepath.Join(dir, history.PorcupineFile)
			}
			options.Budget = budget.budget()
			var runs []reports.Entry
			var results []checker.Result
			var briefs []summary.Summary
			settings := checkSettings{foreign: foreign, claim: claim, options: options, dir: dir}
			for i := range args {
				run, brief, err := c.checkFirst(command, args[i:], settings)
				if err != nil {
					return failureError{err}
				}
				runs, results, briefs = append(runs, run), append(results, run.Result), append(briefs, brief)
			}
			outputOf(command).summarize(c.summarizeChecked(args, runs, briefs))
			outputOf(command).document = results
			if len(results) == 1 {
				outputOf(command).document = results[0]
			}
			return ci.conclude(command, nil, runs...)
		},
	}
	flags := command.Flags()
	flags.StringVar(&foreign.Model, "model", "", "`name` of the model to check against: "+strings.Join(c.models(), ", ")+" (default: the run's workload, or detected from the operations)")
	flags.StringArrayVar(&claim.guarantees, "claim", nil, "check this `guarantee` instead of the target's claim, such as "+strconv.Quote(history.MonotonicReads)+"; may be repeated")
	group(flags, checkerFlags, "model", "claim")
	flags.StringVar(&dir, "dir", "", "new or empty `directory` for a copy of the run, with the new result and a report (default: write nothing)")
	registerEngine(command, &options.Engine)
	claim.register(command)
	budget.register(command)
	ci.register(command)
	foreignFlags(command, &foreign)
	flags.StringVar(&foreign.Total, "total", "", "`sum` of all bank balances, if the initial balance of each account is unknown")
	flags.BoolVar(&foreign.NegativeBalances, "negative-balances", false, "allow negative bank balances")
	group(flags, jepsenFlags, "total", "negative-balances")
	printsSummary(command, "the result (the contents of result.json; an array of them for several paths)")
	return command
}

// summarizeChecked returns the summary of the first run with the worst verdict. It adds the reason, the losses and the
// caveats of all.
func (c Command) summarizeChecked(paths []string, runs []reports.Entry, briefs []summary.Summary) summary.Summary {
	if len(runs) == 1 {
		return briefs[0]
	}
	var s summary.Summary
	for _, verdict := range []string{summary.Inconclusive, summary.Fail} {
		if i := slices.IndexFunc(briefs, func(b summary.Summary) bool { return b.Verdict == verdict }); i >= 0 {
			s = briefs[i]
			s.Kept = slices.Insert(slices.Clone(s.Kept), 0, summary.Row{Label: "shown", Text: inputName(paths[i]) + "; -v shows all"})
		}
	}
	s.Kept = withDiffering(s.Kept, paths, briefs)
	s.Verdict, s.Reason = cmp.Or(s.Verdict, summary.Pass), summary.Reason(entries(runs))
	s.NotTested = xslices.Distinct(xslices.FlatMap(briefs, func(b summary.Summary) []string { return b.NotTested }))
	if n := len(runsThatAre(checker.Undecided, runs)); n > 0 && s.Verdict == summary.Fail {
		s.Keep("not tested", reports.Counted(n, "other run")+" could not be decided")
	}
	if lost := xslices.Sum(runs, func(run reports.Entry) int { return run.Result.LostCommits.Certain }); lost > 0 && s.Verdict != summary.Fail {
		s.Lost = summary.Lost(lost) // A failure keeps the figure of the run whose witness it shows.
	}
	return s
}

// models returns the names that --model takes: those of Jepsen's models and of the workloads.
func (c Command) models() []string {
	names := xslices.Map(c.workloads(), func(w harness.Workload) string { return jepsen.CanonicalModel(w.Name()) })
	return xslices.Distinct(append(jepsen.Models(), names...))
}

func registerEngine(command *cobra.Command, engine *checker.Engine) {
	command.Flags().StringVar((*string)(engine), "engine", "", "`name` of the checking algorithm: "+strings.Join(engines, ", ")+" (default: the fastest exact one for each key)")
	group(command.Flags(), checkerFlags, "engine")
}

// checkSettings are the flags that apply to each path.
type checkSettings struct {
	foreign jepsen.Options
	claim   claimFlags
	options checker.Options
	dir     string // for the result and a report; empty to write nothing
}

// checkFirst checks the first of the paths, and prints the details of its result.
func (c Command) checkFirst(command *cobra.Command, paths []string, s checkSettings) (judged reports.Entry, brief summary.Summary, err error) {
	name := inputName(paths[0])
	loaded, err := loadLarge(command, paths[0], load.Options{Jepsen: s.foreign, MemoryBytes: s.options.Budget.MemoryBytes})
	if errors.Is(err, history.ErrMemoryLimit) {
		judged = tooLarge(command, name, err)
		return judged, summary.Of(judged.Run, judged.Result), nil
	}
	if err != nil {
		return judged, brief, err
	}
	run, made := loaded.Run, loaded.Import
	if s.foreign.Model == "" && c.needsTestsModel(run) {
		judged, brief = referToTest(command, run)
		return judged, brief, nil
	}
	run.Manifest.Claim = s.claim.apply(run.Manifest.Claim)
	if run.Dir != "" {
		if err := fileversion.CheckDir(run.Dir); err != nil {
			return judged, brief, err
		}
	}
	result, err := c.judge(command, name, run, made, jepsen.CanonicalModel(s.foreign.Model), s.options)
	if err != nil {
		return judged, brief, err
	}
	if command.Context().Err() != nil {
		return judged, brief, fmt.Errorf("interrupted; these were not checked: %s", strings.Join(paths, " "))
	}
	var notes []string
	if loaded.Format == load.Plume {
		notes = []string{
			fmt.Sprintf("%s: %s in Plume's format, which has no real-time order", name, reports.Counted(len(run.History.Operations), "transaction")),
			"where pN is session N, pN.K is its Kth committed transaction, and nothing is the initial value 0",
		}
	}
	if made != nil {
		if s.foreign.Initial == "" && result.Verdict == checker.Invalid {
			made.Notes = append(made.Notes, suggestInitial(made)...)
		}
		notes = provenance(name, made, result)
	}
	var differing []string
	if run.Dir != "" {
		differing = differences(run.Dir, result)
	}
	if s.dir != "" {
		if err := saveChecked(s.dir, run, result, s.claim.given()); err != nil {
			return judged, brief, fmt.Errorf("--dir %s: %w", s.dir, err)
		}
	}
	brief = c.summarizeRun(run, result)
	unsaved := s.dir == "" && run.Dir != ""
	if unsaved && (s.claim.given() || !hasReportOf(run.Dir, result)) {
		brief.Path = summary.Row{}
		brief.Next = summary.Row{Label: "next", Text: "add --dir DIR to save this result with a report"}
	}
	brief.Kept = slices.Concat(differencesRow(differing), brief.Kept)
	for _, difference := range differing {
		oneline.Fprintf(details(command), "%s differs from its stored result: %s\n", name, difference)
	}
	label := "read"
	for _, note := range notes {
		oneline.Fprintf(details(command), "%s\n", note)
		brief.Keep(label, note)
		label = ""
	}
	if len(notes) > 0 {
		fmt.Fprintln(details(command))
	}
	reports.Text(details(command), run, result)
	run.History = history.History{} // which may be large
	return reports.Entry{Run: run, Result: result}, brief, nil
}

// tooLarge prints and returns the unknown verdict of a history that could not be loaded within --check-memory.
func tooLarge(command *cobra.Command, name string, err error) reports.Entry {
	run := &history.Run{Manifest: history.Manifest{Target: name}}
	result := checker.Check(command.Context(), run, checker.Model{}, checker.Options{}) // unknown, because it has no model
	result.Reason, result.Vacuous = err.Error()+"; raise --check-memory", ""
	result.Promises = nil
	fmt.Fprintf(details(command), "unknown: %s\n", reports.Clean(result.Reason, 2000))
	return reports.Entry{Run: run, Result: result}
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
		if _, err := c.catalog().Workload(name); made != nil || err != nil {
			models[name] = model
		}
	}
	if made != nil && modeltable.Of(made.Model).Losses == modeltable.ComparedWithBalances {
		if made.Bank == nil {
			return checker.Result{}, fmt.Errorf("%s is a bank history without initial balances; give them with --initial, or give their sum with --total%s", path, firstTotal(run))
		}
		models[made.Model] = checker.BankOf(checker.BankRules{
			Accounts: len(made.Accounts), Balances: made.Bank.Balances, Total: made.Bank.Total, Negative: made.Bank.NegativeBalances,
		})
	}
	if model, special := models[name]; special {
		return checker.Check(command.Context(), run, model, options), nil
	}
	workload, err := c.catalog().Workload(name)
	if err != nil && asked == "" {
		by, _, _ := strings.Cut(run.Manifest.Command, " ")
		err = fmt.Errorf("%w; check the run with the program that recorded it (%s), or choose a --model", err, cmp.Or(by, "a Go test"))
	}
	if err != nil {
		return checker.Result{}, fmt.Errorf("%s: %w", path, err)
	}
	if own, ok := workload.(harness.OwnKinds); ok && run.Manifest.Kinds == nil { // a bare history has no manifest
		run.Manifest.Kinds = own.Kinds()
	}
	return workload.Check(command.Context(), run, options), nil
}

// firstTotal suggests a bank's total. It is not assumed, because the first read may be wrong.
func firstTotal(run *history.Run) string {
	i := slices.IndexFunc(run.History.Operations, func(o history.Operation) bool { return o.Kind == history.ReadAll && o.Outcome == history.OK })
	if i < 0 {
		return ""
	}
	balances := xslices.Filter(run.History.Operations[i].Output.Ints(), func(balance int64) bool { return balance != history.NoBalance })
	return fmt.Sprintf(" (the first read sums to %d)", xslices.Total(balances))
}

var engines = []string{string(checker.Zones), string(checker.Search), string(checker.Porcupine), string(checker.Polynomial)}

// foreignFlags are those that only histories from elsewhere need.
func foreignFlags(command *cobra.Command, foreign *jepsen.Options) {
	command.Flags().StringVar((*string)(&foreign.Independent), "independent", string(jepsen.Auto), "whether values are [key value] tuples; the `mode` is yes, no, or auto to detect it")
	command.Flags().StringVar(&foreign.Initial, "initial", "", "initial EDN `value` of every register, counter, transaction key or bank account, or a map from keys or accounts to values (default: nil; a bank needs this or --total)")
	command.Flags().Var(commaList{&foreign.Fields}, "field", "read a field of the history as process, type, f, value, key, time, index, node or error, or ignore it, as in key=register, node=meta.node or ignore=shard; the `mapping` may be repeated")
	command.Flags().StringVar(&foreign.Arguments, "arguments", "", "`event` that holds an update's argument if the two disagree: invocation or completion (default: refuse such a history)")
	group(command.Flags(), jepsenFlags, "independent", "initial", "field", "arguments")
}

// A commaList is a flag that joins its values with commas.
type commaList struct{ joined *string }

func (l commaList) String() string { return *l.joined }

func (l commaList) Type() string { return "stringArray" }

func (l commaList) Set(value string) error {
	if value == "" {
		return errors.New("must not be empty")
	}
	*l.joined = strings.TrimPrefix(*l.joined+","+value, ",")
	return nil
}

func checkForeign(foreign jepsen.Options) error {
	if !slices.Contains([]string{"", "invocation", "completion"}, foreign.Arguments) {
		return badFlag("arguments", strconv.Quote(foreign.Arguments), "must be invocation or completion")
	}
	if _, err := jepsen.Read(strings.NewReader(""), jepsen.Options{Fields: foreign.Fields}); !errors.Is(err, jepsen.ErrNoOperations) {
		return fmt.Errorf("--field: %w", err) // Read checks its options first.
	}
	switch foreign.Independent {
	case jepsen.Auto, jepsen.Yes, jepsen.No:
		return nil
	}
	return badFlag("independent", strconv.Quote(string(foreign.Independent)), "must be auto, yes or no")
}

// provenance says in a line what was read, what was guessed about it, and which
// values the numbers in the violations stand for.
func provenance(path string, made *jepsen.Import, result checker.Result) []string {
	operations, _, _, _ := made.History.Span()
	text := fmt.Sprintf("%s: %s, checked as %s", reports.Clean(path, 1000), reports.Counted(operations, "operation"), made.Model)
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
	if len(names) > 0 {
		text += "\nwhere " + strings.Join(plural.Abridge(names, most), ", ")
	}
	for _, note := range made.Notes {
		text += "\n" + reports.Clean(note, 600)
	}
	return strings.Split(text, "\n")
}

// workloadOf is the one asked for, else the run's, else what its operations
// look like.
func workloadOf(run *history.Run, asked string) string {
	if name := cmp.Or(asked, run.Manifest.Workload); name != "" {
		return name
	}
	name := workloads.Register{}.Name()
	for _, operation := range run.History.Operations {
		switch kind := operation.Kind; {
		case kind == kv.Watch || kind == kv.Events:
			return checker.Watch.String()
		case kind == kv.Grant || kind == kv.Renew:
			return checker.Lease.String()
		case kind == history.Read && operation.Output.Len() == 2: // a version and a value
			return checker.VersionedRegister.String()
		}
		switch object := cmp.Or(run.Manifest.Kinds.Of(operation.Kind).Object, kvop.Kinds[operation.Kind].Object); object {
		case "", "register": // whose reads are a counter's, too
		case "set", "kv": // whose operations are a bank's, or those of watches and leases, too
			name = object
		case "ids":
			return "unique-ids"
		default:
			return object
		}
	}
	return name
}
