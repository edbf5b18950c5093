package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/campaign/bucket"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// campaignFlags are the flags of the campaign command, which also accepts most of those of run.
type campaignFlags struct {
	of         Command
	options    runner.Options
	metrics    string
	kubernetes kubernetesFlags
	trial      trialFlags
	trialSet   *cobra.Command // holds the flags of trial
}

// notShared are flags of run that say nothing of a campaign, where others do not take their place.
var notShared = []string{"replay", "waits"}

func (c Command) campaignCommand() *cobra.Command {
	f := campaignFlags{of: c}
	command := &cobra.Command{
		Use:   "campaign [FILE]",
		Short: "Run combinations of targets, workloads, faults and worlds, and record the results",
		Long: `Runs every combination of the given targets, workloads, nemeses and worlds with many
seeds. Untested combinations run first, then those that recently found something new.
Every trial is recorded in campaigns.db in --dir; list them with "NAME runs". For each
combination, the first few runs with a violation or without a verdict are saved.

FILE is a YAML file whose keys are the flags below. Flags on the command line override
it. To resume an interrupted campaign, run the same command again.`,
		Example: c.example(`  NAME campaign nightly.yaml
  NAME campaign --target TARGET --target CHOICE --workload register --workload set --world sim --for 8h
  NAME runs --since 30d --verdict invalid`),
		Args: operands(0, 1, "at most one campaign file"),
		RunE: f.run,
	}
	command.Long = c.example(command.Long)
	f.register(command)
	printsVerdict(command, "the summary")
	command.AddCommand(c.mergeCommand())
	return command
}

func (f *campaignFlags) register(command *cobra.Command) {
	flags := command.Flags()
	each := func(name string, values *[]string, usage string, check func(string) error) {
		flags.Var(&words{values: values, check: check}, name, usage+"; may be repeated")
	}
	f.options = runner.Options{
		Workloads: []string{spec.DefaultWorkload}, Nemeses: []string{spec.DefaultNemesis},
		Weights: map[string]float64{}, Shard: campaign.Shard{Of: 1},
	}
	each("target", &f.options.Targets, "`target` to test, with its options (see \"list targets\")", func(word string) error {
		_, err := f.of.target(word)
		return err
	})
	each("workload", &f.options.Workloads, "`name` or YAML file of a workload (see \"list workloads\")", func(word string) error {
		_, err := f.of.catalog().Workload(word)
		return err
	})
	each("nemesis", &f.options.Nemeses, "comma-separated `faults` to inject in one trial (see \"list faults\")", func(word string) error {
		_, err := nemesis.Parse(word, 0, f.of.Families...)
		if err != nil && len(f.options.Targets) == 0 {
			return fmt.Errorf("%w; if a target file defines the fault, name that target first", err)
		}
		if err != nil && slices.ContainsFunc(f.options.Targets, func(target string) bool { return f.accepts(target, word) }) {
			return nil
		}
		return err
	})
	each("world", &f.options.Worlds, "`name` of the environment that runs the nodes (default: the target's own, or process)", func(word string) error {
		if strings.HasPrefix(word, attachWord) {
			return nil
		}
		_, err := worldByName(word)
		return err
	})
	flags.Var(&weights{f.options.Weights}, "weight", "relative share of trials for a target, workload, nemesis or world, as `name=number`; may be repeated")
	flags.BoolVar(&f.options.Hunt, "hunt", false, "let each seed choose the workload, faults and settings that are not given, as the hunt command does")
	flags.IntVar(&f.options.Seeds, "seeds", runner.DefaultSeeds, "number of trials per combination; unlimited if only --for is set")
	flags.Uint64Var(&f.options.Seed, "seed", 0, "`number` of each combination's first seed (default: random)")
	flags.Var(timespan.NewFlag(&f.options.For, 0), "for", "start no new trials after this long (default: no limit)")
	flags.IntVar(&f.options.Parallel, "parallel", 0, "number of concurrent trials (default: one per CPU in the simulation, otherwise 1)")
	flags.Var(timespan.NewFlag(&f.options.Shrink, time.Minute), "shrink", "time to spend at the end shrinking each new violation found in the simulation; 0 turns it off")
	flags.StringVar(&f.options.Dir, "dir", runner.DefaultDir, "`directory` for the database and the saved runs")
	flags.StringVar(&f.metrics, "metrics", "", "also write metrics to this `file` in OpenMetrics format")
	flags.StringVar(&f.options.Name, "name", "", "`name` of the campaign; results are compared with the previous campaign of that name (default: FILE's base name)")
	flags.StringVar(&f.options.ID, "id", "", "unique `id` of the campaign, for resuming it or sharing it between machines (default: the name and the time)")
	flags.Var((*shard)(&f.options.Shard), "shard", "run one share of the trials, given as `index/count` from 0/count; exits with 1 if one fails, and otherwise with 0 once they are recorded")
	flags.StringVar(&f.options.Bucket, "bucket", "", "`URL` of an S3-compatible bucket for the results of --shard or --kubernetes, as https://HOST/BUCKET; credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	group(flags, matrixFlags, "target", "workload", "nemesis", "world", "weight")
	group(flags, searchFlags, "hunt", "seeds", "seed", "for", "parallel", "shrink")
	group(flags, outputFlags, "dir", "metrics", "name")
	group(flags, shardFlags, "id", "shard", "bucket")
	f.kubernetes.register(command)
	f.trial, f.trialSet = trialFlags{of: f.of}, &cobra.Command{}
	f.trial.register(f.trialSet, runDuration)
	f.trial.exceptions.register(f.trialSet)
	f.trialSet.Flags().VisitAll(func(flag *pflag.Flag) {
		if flags.Lookup(flag.Name) == nil && !slices.Contains(notShared, flag.Name) {
			flags.AddFlag(flag)
		}
	})
}

// words is a flag that may be repeated. What it is given first takes the place of the default.
type words struct {
	values *[]string
	check  func(word string) error
	given  bool
}

func (w *words) Type() string   { return "word" }
func (w *words) String() string { return strings.Join(*w.values, " ") }
func (w *words) Set(word string) error {
	if err := w.check(word); err != nil {
		return err
	}
	if !w.given {
		*w.values, w.given = nil, true
	}
	if slices.Contains(*w.values, word) {
		return fmt.Errorf("%q is given twice", word)
	}
	*w.values = append(*w.values, word)
	return nil
}

type weights struct{ of map[string]float64 }

func (w *weights) Type() string   { return "word=number" }
func (w *weights) String() string { return "" }
func (w *weights) Set(text string) error {
	cut := strings.LastIndexByte(text, '=') // options have others
	if cut < 0 {
		return errors.New("must be NAME=NUMBER, such as kill=3")
	}
	weight, err := strconv.ParseFloat(text[cut+1:], 64)
	if err != nil || !(weight > 0 && weight <= runner.MaxWeight) {
		return fmt.Errorf("the weight must be a number above 0 and at most 1000000, not %q", text[cut+1:])
	}
	w.of[text[:cut]] = weight
	return nil
}

type shard campaign.Shard

func (s *shard) Type() string   { return "index/of" }
func (s *shard) String() string { return fmt.Sprintf("%d/%d", s.Index, s.Of) }
func (s *shard) Set(text string) error {
	index, of, _ := strings.Cut(text, "/")
	i, err := strconv.Atoi(index)
	n, again := strconv.Atoi(of)
	if errors.Join(err, again) != nil || i < 0 || i >= n || n > runner.MaxShards {
		return errors.New("must be INDEX/COUNT, such as 0/20 to 19/20")
	}
	s.Index, s.Of = i, n
	return nil
}

// accepts reports whether the faults are valid for the target, which may define its own.
func (f *campaignFlags) accepts(name, faults string) bool {
	target, err := f.of.target(name)
	if err == nil {
		_, err = nemesis.Parse(faults, 0, f.of.catalog().FamiliesOf(target)...)
	}
	return err == nil
}

// complete validates what depends on whether a flag was given, and fills in the rest of the options.
func (f *campaignFlags) complete(command *cobra.Command) (err error) {
	given, o := command.Flags().Changed, &f.options
	switch {
	case len(o.Targets) == 0:
		return fmt.Errorf(`the campaign has no targets; name at least one with --target or in a campaign file (see "%s list targets")`, f.of.Name)
	case o.Seeds == 0:
		return badFlag("seeds", o.Seeds, "must be between 1 and %d", runner.MaxSeeds)
	case given("seed") && o.Seed == 0:
		return errZeroSeed
	case given("for") && o.For == 0:
		return badFlag("for", o.For, "must be a positive duration, such as 8h")
	case given("parallel") && o.Parallel == 0:
		return badFlag("parallel", o.Parallel, "must be between 1 and %d", runner.MaxParallel)
	case given("shard") && (o.ID == "" || o.Seed == 0):
		return runner.ErrUnidentifiedShard
	case o.Bucket != "" && !given("shard") && !f.kubernetes.asked:
		return errors.New("--bucket requires --shard or --kubernetes")
	}
	if o.Bucket != "" {
		if err := bucket.Check(o.Bucket); err != nil {
			return fmt.Errorf("--bucket: %w", err)
		}
	}
	// The runner has the same defaults, and leaves them out of the stored plan.
	if !given("seeds") {
		o.Seeds = 0
	}
	if !given("workload") {
		o.Workloads = nil
	}
	if !given("nemesis") {
		o.Nemeses = nil
	}
	o.Name, o.TrialFlags, o.Progress = cmp.Or(o.Name, runner.DefaultName), f.shared(command), command.ErrOrStderr()
	o.Trial, err = f.trial.spec(f.trialSet, "")
	return err
}

// newRunner returns the campaign that the flags and the campaign file in args describe.
func (f *campaignFlags) newRunner(command *cobra.Command, args []string) (*runner.Runner, error) {
	if len(args) > 0 {
		if err := readFlags(args[0], command.Flags()); err != nil {
			return nil, err
		}
		f.options.Name = cmp.Or(f.options.Name, strings.TrimSuffix(filepath.Base(args[0]), filepath.Ext(args[0])))
	}
	if err := f.complete(command); err != nil {
		return nil, err
	}
	options := f.options
	if f.kubernetes.asked {
		options.Bucket = "" // only the pods have its credentials
	}
	return runner.New(command.Context(), f.of.catalog(), options)
}

func (f *campaignFlags) run(command *cobra.Command, args []string) error {
	r, err := f.newRunner(command, args)
	if err != nil {
		return err
	}
	if f.kubernetes.asked {
		return f.onKubernetes(command)
	}
	result, err := r.Run(command.Context())
	if result == nil {
		return failureError{err}
	}
	verdict := f.conclude(command, result)
	if err != nil {
		return failureError{errors.Join(err, verdict)}
	}
	return verdict
}

// conclude prints the result and returns the error that determines the exit code.
func (f *campaignFlags) conclude(command *cobra.Command, result *runner.Result) error {
	err := concludeCampaign(command, result, f.metrics)
	switch shard := f.options.Shard; {
	case result.Interrupted:
		oneline.Fprintf(command.ErrOrStderr(), "interrupted; run the same command again to resume %s\n", result.Campaign.ID)
	case shard.Of > 1 && !errors.As(err, new(failureError)):
		fmt.Fprintf(command.OutOrStdout(), "\nShard %d/%d has recorded its trials. For the verdict, run \"%s campaign merge\" on all shards.\n", shard.Index, shard.Of, f.of.Name)
		wouldBeRetried := os.Getenv("JOB_COMPLETION_INDEX") != "" // which Kubernetes sets in an Indexed Job
		if errors.Is(err, ErrNotAsClaimed) && !wouldBeRetried {
			return err
		}
		outputOf(command).reason = "" // The other shards decide the rest.
		return nil
	}
	return err
}

// shared returns the flags of the run command that the user has given, as --NAME=VALUE.
func (f *campaignFlags) shared(command *cobra.Command) (arguments []string) {
	command.Flags().Visit(func(flag *pflag.Flag) {
		if f.trialSet.Flags().Lookup(flag.Name) != flag {
			return
		}
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			arguments = append(arguments, "--"+flag.Name+"="+value)
		}
	})
	return arguments
}

// combinations are the arguments that name the targets, workloads, nemeses and worlds.
func (f *campaignFlags) combinations(command *cobra.Command) (arguments []string) {
	command.Flags().Visit(func(flag *pflag.Flag) {
		if each, is := flag.Value.(*words); is {
			for _, word := range *each.values {
				arguments = append(arguments, "--"+flag.Name+"="+word)
			}
		}
	})
	return arguments
}
