package command

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/harness/campaign/bucket"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/nemesis"
)

const (
	campaignSeeds = 10
	maxCells      = 10_000
	maxShards     = 100_000
)

// campaignFlags are those of a campaign. What else the command run has, a campaign has, too.
type campaignFlags struct {
	of                                  Command
	targets, workloads, nemeses, worlds []string
	weights                             map[string]float64 // of words of the flags before
	seeds, parallel                     int
	seed                                uint64
	length, shrink                      time.Duration
	dir, name, id, metrics, bucket      string
	shard                               campaign.Shard
	kubernetes                          kubernetesFlags
}

// notShared are flags of run that say nothing of a campaign, where others do not take their place.
var notShared = []string{"replay", "junit", "waits", "json"}

func (c Command) campaignCommand() *cobra.Command {
	f := campaignFlags{of: c, shard: campaign.Shard{Of: 1}, weights: map[string]float64{}}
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
	f.workloads, f.nemeses = []string{"register"}, []string{"partition,kill,pause"}
	each("target", &f.targets, "`target` to test, with its options (see \"list targets\")", func(word string) error {
		_, err := f.of.target(word)
		return err
	})
	each("workload", &f.workloads, "`name` or YAML file of a workload (see \"list workloads\")", func(word string) error {
		_, err := f.of.workload(word)
		return err
	})
	each("nemesis", &f.nemeses, "comma-separated `faults` to inject in one trial (see \"list faults\")", func(word string) error {
		_, err := nemesis.Parse(word, 0, f.of.Families...)
		return err
	})
	each("world", &f.worlds, "`name` of the environment that runs the nodes (default: the target's own, or process)", func(word string) error {
		if strings.HasPrefix(word, attachWord) {
			return nil
		}
		_, err := worldByName(word)
		return err
	})
	flags.Var(&weights{f.weights}, "weight", "relative share of trials for a target, workload, nemesis or world, as `name=number`; may be repeated")
	flags.IntVar(&f.seeds, "seeds", campaignSeeds, "number of trials per combination; unlimited if only --for is set")
	flags.Uint64Var(&f.seed, "seed", 0, "`number` of each combination's first seed (default: random)")
	flags.DurationVar(&f.length, "for", 0, "start no new trials after this long (default: no limit)")
	flags.IntVar(&f.parallel, "parallel", 0, "number of concurrent trials (default: one per CPU in the simulation, otherwise 1)")
	flags.DurationVar(&f.shrink, "shrink", time.Minute, "time to spend at the end shrinking each new violation found in the simulation; 0 turns it off")
	flags.StringVar(&f.dir, "dir", "runs", "`directory` for the database and the saved runs")
	flags.StringVar(&f.metrics, "metrics", "", "also write metrics to this `file` in OpenMetrics format")
	flags.StringVar(&f.name, "name", "", "`name` of the campaign; results are compared with the previous campaign of that name (default: FILE's base name)")
	flags.StringVar(&f.id, "id", "", "unique `id` of the campaign, for resuming it or sharing it between machines (default: the name and the time)")
	flags.Var((*shard)(&f.shard), "shard", "run one share of the trials, given as `index/count` from 0/count; exits with 0 once they are recorded, whatever their verdicts")
	flags.StringVar(&f.bucket, "bucket", "", "`URL` of an S3-compatible bucket for the results of --shard or --kubernetes, as https://HOST/BUCKET; credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	group(flags, matrixFlags, "target", "workload", "nemesis", "world", "weight")
	group(flags, searchFlags, "seeds", "seed", "for", "parallel", "shrink")
	group(flags, outputFlags, "dir", "metrics", "name")
	group(flags, shardFlags, "id", "shard", "bucket")
	f.kubernetes.register(command)
	f.of.runCommand().Flags().VisitAll(func(flag *pflag.Flag) {
		if flags.Lookup(flag.Name) == nil && !slices.Contains(notShared, flag.Name) {
			flags.AddFlag(flag)
		}
	})
	alias(flags, "warmup", "quiet")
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
	if err != nil || !(weight > 0 && weight <= 1e6) {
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
	if errors.Join(err, again) != nil || i < 0 || i >= n || n > maxShards {
		return errors.New("must be INDEX/COUNT, such as 0/20 to 19/20")
	}
	s.Index, s.Of = i, n
	return nil
}

// sound refuses numbers that no campaign can have.
func (f *campaignFlags) sound(command *cobra.Command) error {
	given := command.Flags().Changed
	if given("for") && !given("seeds") {
		f.seeds = hunt.MaxSeeds
	}
	switch {
	case len(f.targets) == 0:
		return fmt.Errorf(`the campaign has no targets; name at least one with --target or in a campaign file (see "%s list targets")`, f.of.Name)
	case f.seeds < 1 || f.seeds > hunt.MaxSeeds:
		return badFlag("seeds", f.seeds, "must be between 1 and %d", hunt.MaxSeeds)
	case given("seed") && f.seed == 0:
		return errZeroSeed
	case given("for") && f.length <= 0:
		return badFlag("for", f.length, "must be a positive duration, such as 8h")
	case f.shrink < 0:
		return badFlag("shrink", f.shrink, "must not be negative")
	case given("parallel") && (f.parallel < 1 || f.parallel > hunt.MaxParallel):
		return badFlag("parallel", f.parallel, "must be between 1 and %d", hunt.MaxParallel)
	case given("shard") && (f.id == "" || f.seed == 0):
		return errors.New("--shard requires --id and --seed, with the same values on every machine")
	case f.bucket != "" && !given("shard") && !f.kubernetes.asked:
		return errors.New("--bucket requires --shard or --kubernetes")
	}
	if f.bucket != "" {
		if err := bucket.Check(f.bucket); err != nil {
			return fmt.Errorf("--bucket: %w", err)
		}
	}
	for flag, name := range map[string]string{"name": f.name, "id": f.id} {
		if name != "" && !namesDirectory(name) {
			return badFlag(flag, name, "it is used as a directory name, so it must not contain a slash or start with a dot")
		}
	}
	for word := range f.weights {
		if !slices.Contains(slices.Concat(f.targets, f.workloads, f.nemeses, f.worlds), word) {
			return fmt.Errorf("--weight %s=%v: the campaign has no such target, workload, nemesis or world", word, f.weights[word])
		}
	}
	return nil
}

// namesDirectory reports whether a directory can have the name, and is seen then.
func namesDirectory(name string) bool {
	return name != "" && !strings.HasPrefix(name, ".") && !strings.ContainsRune(name, filepath.Separator)
}

// A cell is one of the campaign's, with what its trials need.
type cell struct {
	campaign.Cell
	flags   []string // the further ones of run
	weight  float64
	world   cluster.World
	longest time.Duration // that a trial may take
}

// arguments are those with which the command run carries out a trial.
func (c cell) arguments() []string {
	words := append([]string{c.Target, "--workload", c.Workload, "--nemesis", c.Nemesis}, c.flags...)
	if c.World != "" {
		words = append(words, "--world", c.World)
	}
	return words
}

// cells are the combinations that can be tried. The others are told.
func (f *campaignFlags) cells(command *cobra.Command) (all []cell, err error) {
	if n := len(f.targets) * len(f.workloads) * len(f.nemeses) * max(len(f.worlds), 1); n > maxCells {
		return nil, fmt.Errorf("the campaign has %d combinations of targets, workloads, nemeses and worlds; the limit is %d", n, maxCells)
	}
	worlds := f.worlds
	if len(worlds) == 0 {
		worlds = []string{""} // each target's own
	}
	flags := f.shared(command)
	told := map[string]bool{}
	for _, target := range f.targets {
		for _, workload := range f.workloads {
			for _, faults := range f.nemeses {
				for _, world := range worlds {
					next := cell{Cell: campaign.Cell{Target: target, Workload: workload, Nemesis: faults, World: world, Flags: shell(stored(flags))}, flags: flags, weight: 1}
					if wrong := f.complete(command, &next); wrong != nil {
						if err = cmp.Or(err, wrong); !told[wrong.Error()] {
							told[wrong.Error()] = true
							fmt.Fprintf(command.ErrOrStderr(), "skipping a combination: %s\n", oneLine(wrong))
						}
						continue
					}
					all = append(all, next)
				}
			}
		}
	}
	if len(all) > 0 {
		err = nil
	}
	return all, err
}

// complete fills in what the command run makes of the cell.
func (f *campaignFlags) complete(command *cobra.Command, c *cell) error {
	for _, word := range []string{c.Target, c.Workload, c.Nemesis, c.World} {
		c.weight *= cmp.Or(f.weights[word], 1)
	}
	return f.of.parse(command.Context(), c.arguments(), func(_ *cobra.Command, flags *trialFlags, _ string, trial harness.Trial) error {
		c.world, c.World = trial.World, cmp.Or(c.World, trial.World.Name())
		c.longest = flags.longest(trial)
		return nil
	})
}

// shared are the flags for the command run that the user has given.
func (f *campaignFlags) shared(command *cobra.Command) (arguments []string) {
	own := f.of.runCommand().Flags()
	command.Flags().Visit(func(flag *pflag.Flag) {
		if _, each := flag.Value.(*words); !each && own.Lookup(flag.Name) != nil && !slices.Contains([]string{"dir", "seed", "json"}, flag.Name) {
			arguments = append(arguments, "--"+flag.Name+"="+flag.Value.String())
		}
	})
	return arguments
}

// stored returns the shared flags as campaigns.db spells them. They identify a cell and a campaign
// across releases, so --warmup keeps its old name there, and its place in the alphabetical order.
func stored(shared []string) []string {
	flags := slices.Clone(shared)
	for i, flag := range flags {
		if value, ok := strings.CutPrefix(flag, "--warmup="); ok {
			flags[i] = "--quiet=" + value
		}
	}
	slices.SortFunc(flags, func(a, b string) int {
		a, _, _ = strings.Cut(a, "=")
		b, _, _ = strings.Cut(b, "=")
		return cmp.Compare(a, b)
	})
	return flags
}

// plan identifies the campaign's trials, apart from their seeds, in campaigns.db.
func (f *campaignFlags) plan(command *cobra.Command) string {
	return shell(append(f.combinations(command), stored(f.shared(command))...))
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
