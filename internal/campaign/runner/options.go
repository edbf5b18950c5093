package runner

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/campaign/bucket"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// Defaults of [Options].
const (
	DefaultSeeds = 10
	DefaultName  = "campaign"
	DefaultDir   = "runs"
)

// Limits of [Options].
const (
	MaxCells    = 10_000 // combinations of targets, workloads, nemeses and worlds
	MaxSeeds    = 100_000_000
	MaxParallel = 1024
	MaxShards   = 100_000
	MaxWeight   = 1_000_000
)

// Options describe a campaign. Only Targets is required. The fields correspond to the flags of the
// campaign command, and errors refer to them by the flags' names.
type Options struct {
	// Targets, Workloads, Nemeses and Worlds hold values for the fields of [spec.Trial]. The
	// campaign tests every combination, called a cell. The defaults are [spec.DefaultWorkload],
	// [spec.DefaultNemesis] and each target's own world. A target that does not support that workload
	// runs the one that the run command would choose.
	Targets, Workloads, Nemeses, Worlds []string
	// Weights gives the relative share of trials for some of those values. The others have 1.
	Weights map[string]float64
	// Trial holds the settings that all trials share. It must not set the four fields above, a
	// seed, waits or a replay.
	Trial spec.Trial
	// TrialFlags is how Trial is written in campaigns.db, as --NAME=VALUE. It identifies the cells
	// and is never parsed. The default lists the fields that are set, which differs from a command
	// line only if that gives a zero value, such as --fail-fast=false.
	TrialFlags []string

	// Hunt makes each cell a hunt: its seeds choose whatever is not set, as in the hunt command, and the default world
	// is the simulation. A hunt learns from the earlier trials of the same process, so what a seed runs depends on
	// the shard and on resuming. Each recorded run has the command that repeats it.
	Hunt bool
	// Seeds is the number of trials per cell. The default is DefaultSeeds, or unlimited with For.
	Seeds int
	// Seed is each cell's first seed. The default is random.
	Seed uint64
	// For, if positive, is the time after which no new trial starts. It includes the time that a
	// resumed campaign has spent before.
	For time.Duration
	// Parallel is the number of concurrent trials. By default, simulated trials run one per CPU,
	// and a real-time trial runs alone.
	Parallel int
	// Shrink, if positive, is the time to spend at the end on shrinking each new violation that
	// was found in simulation.
	Shrink time.Duration

	// Dir is the directory for campaigns.db and the saved runs.
	Dir string
	// Name is shared by successive campaigns, whose results are compared. Without an ID, the
	// latest campaign of that name is resumed if it is unfinished and has the same settings.
	Name string
	// ID identifies one campaign, to resume it or to share it between machines. See [NewID].
	ID string
	// Shard selects this machine's share of the trials, and requires ID and Seed.
	Shard campaign.Shard
	// Bucket is the URL of an S3-compatible bucket, https://HOST/BUCKET, from which a shard resumes
	// and to which it uploads its results. It requires ID; see [bucket.Credentials].
	Bucket string

	// Progress, if not nil, receives status lines, new anomalies and warnings.
	Progress io.Writer
}

// NewID returns the default ID of a campaign that starts at the given time.
func NewID(name string, start time.Time) string {
	return name + "-" + start.Format("20060102-150405") // valid in a Kubernetes name
}

func (o Options) withDefaults() Options {
	o.Name, o.Dir = cmp.Or(o.Name, DefaultName), cmp.Or(o.Dir, DefaultDir)
	o.Shard.Of = cmp.Or(o.Shard.Of, 1)
	if o.For > 0 {
		o.Seeds = cmp.Or(o.Seeds, MaxSeeds)
	}
	o.Seeds = cmp.Or(o.Seeds, DefaultSeeds)
	o.Progress = cmp.Or(o.Progress, io.Discard)
	return o
}

func (o Options) validate() error {
	t := o.Trial
	switch {
	case len(o.Targets) == 0:
		return errors.New("the campaign has no targets")
	case t.Target+t.Workload+t.Nemesis+t.World+t.Replay != "" || t.Seed != 0 || len(t.Waits) > 0:
		return errors.New("the campaign's shared Trial must not set Target, Workload, Nemesis, World, Seed, Waits or Replay")
	case o.Seeds < 1 || o.Seeds > MaxSeeds:
		return fmt.Errorf("invalid --seeds %d: must be between 1 and %d", o.Seeds, MaxSeeds)
	case o.For < 0:
		return fmt.Errorf("invalid --for %v: must be a positive duration, such as 8h", o.For)
	case o.Shrink < 0:
		return fmt.Errorf("invalid --shrink %v: must not be negative", o.Shrink)
	case o.Parallel < 0 || o.Parallel > MaxParallel:
		return fmt.Errorf("invalid --parallel %d: must be between 1 and %d", o.Parallel, MaxParallel)
	case o.Shard.Index < 0 || o.Shard.Index >= o.Shard.Of || o.Shard.Of > MaxShards:
		return fmt.Errorf("invalid --shard %d/%d: the index must be below the count, which may be at most %d", o.Shard.Index, o.Shard.Of, MaxShards)
	case o.Shard.Of > 1 && (o.ID == "" || o.Seed == 0):
		return ErrUnidentifiedShard
	case o.Bucket != "" && o.ID == "":
		return errors.New("--bucket requires --id")
	}
	if o.Bucket != "" {
		if err := bucket.Check(o.Bucket); err != nil {
			return fmt.Errorf("--bucket: %w", err)
		}
	}
	return cmp.Or(validateName("name", o.Name), validateName("id", o.ID), o.validateMatrix())
}

// ErrUnidentifiedShard is the error for a shard without an ID or a seed.
var ErrUnidentifiedShard = errors.New("--shard requires --id and --seed, with the same values on every machine")

func validateName(flag, name string) error {
	if name != "" && !isDirName(name) {
		return fmt.Errorf("invalid --%s %s: it is used as a directory name, so it must not contain a slash or start with a dot", flag, name)
	}
	return nil
}

// isDirName reports whether name can be that of a visible directory.
func isDirName(name string) bool {
	return name != "" && !strings.HasPrefix(name, ".") && !strings.ContainsRune(name, filepath.Separator)
}

// An axis is one dimension of the matrix of cells.
type axis struct {
	flag   string
	values []string
}

// axes returns the dimensions in the order in which a stored plan lists them.
func (o Options) axes() []axis {
	return []axis{{"nemesis", o.Nemeses}, {"target", o.Targets}, {"workload", o.Workloads}, {"world", o.Worlds}}
}

// withDefaultAxes fills the empty dimensions. The empty world stands for the target's own.
func (o Options) withDefaultAxes() Options {
	orDefault := func(values []string, value string) []string {
		if len(values) == 0 {
			return []string{value}
		}
		return values
	}
	workload, nemesis := spec.DefaultWorkload, spec.DefaultNemesis
	if o.Hunt {
		workload, nemesis = "", ""
	}
	o.Workloads, o.Nemeses, o.Worlds = orDefault(o.Workloads, workload), orDefault(o.Nemeses, nemesis), orDefault(o.Worlds, "")
	return o
}

func (o Options) validateMatrix() error {
	cells, known := 1.0, map[string]bool{}
	for _, axis := range o.withDefaultAxes().axes() {
		cells *= float64(len(axis.values))
		seen := map[string]bool{}
		for _, value := range axis.values {
			if seen[value] {
				return fmt.Errorf("--%s: %q is given twice", axis.flag, value)
			}
			seen[value], known[value] = true, value != ""
		}
	}
	if cells > MaxCells {
		return fmt.Errorf("the campaign has %.0f combinations of targets, workloads, nemeses and worlds; the limit is %d", cells, MaxCells)
	}
	for _, value := range slices.Sorted(maps.Keys(o.Weights)) {
		switch weight := o.Weights[value]; {
		case !known[value]:
			return fmt.Errorf("--weight %s=%v: the campaign has no such target, workload, nemesis or world", value, weight)
		case !(weight > 0 && weight <= MaxWeight):
			return fmt.Errorf("--weight %s=%v: the weight must be above 0 and at most %d", value, weight, MaxWeight)
		}
	}
	return nil
}

// storedPlan returns the text that identifies the campaign's cells in campaigns.db. Existing
// campaigns resume only as long as it stays the same.
func (o Options) storedPlan() string {
	var words []string
	for _, axis := range o.axes() {
		for _, value := range axis.values {
			words = append(words, "--"+axis.flag+"="+value)
		}
	}
	return shellwords.Join(append(words, o.storedFlags()...))
}

// storedFlags returns the shared settings as campaigns.db spells them: sorted by name, and with
// the original name of --warmup.
func (o Options) storedFlags() []string {
	flags := slices.Clone(o.TrialFlags)
	if flags == nil {
		flags = joinedFlags(o.Trial)
	}
	if o.Hunt {
		flags = append(flags, "--hunt=true")
	}
	for i, flag := range flags {
		if value, ok := strings.CutPrefix(flag, "--warmup="); ok {
			flags[i] = "--quiet=" + value
		}
	}
	slices.SortStableFunc(flags, func(a, b string) int {
		a, _, _ = strings.Cut(a, "=")
		b, _, _ = strings.Cut(b, "=")
		return cmp.Compare(a, b)
	})
	return flags
}

// joinedFlags returns the fields that are set, in the form --NAME=VALUE.
func joinedFlags(t spec.Trial) (flags []string) {
	if t.Consent != "" {
		flags = append(flags, "--consent="+t.Consent)
	}
	for words := t.Flags(); len(words) > 0; {
		if len(words) == 1 || strings.HasPrefix(words[1], "--") { // a boolean flag
			flags, words = append(flags, words[0]+"=true"), words[1:]
		} else {
			flags, words = append(flags, words[0]+"="+words[1]), words[2:]
		}
	}
	return flags
}
