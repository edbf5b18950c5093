package command

import (
	"cmp"
	"math"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

const (
	maxMemoryMB = 1 << 24 // 16 TiB
	minRate     = 0.001   // a worker's pauses are years, otherwise
)

var errZeroSeed = badFlag("seed", 0, "must be at least 1; omit it for a random seed")

// sound refuses numbers that no trial can have, and those that a Trial would take
// for "the default", before anything is made.
func (f *trialFlags) sound(command *cobra.Command) error {
	if err := cmp.Or(positive(command, "interval", "warmup", "duration", "recovery", "timeout", "sync-time"), validateTimeouts(command), f.soundNodes()); err != nil {
		return err
	}
	given := command.Flags().Changed
	switch {
	case given("concurrency") && (f.given.Concurrency < 1 || f.given.Concurrency > harness.MaxConcurrency):
		return badFlag("concurrency", f.given.Concurrency, "must be between 1 and %d; omit it for the default", harness.MaxConcurrency)
	case math.IsNaN(f.given.Rate) || math.IsInf(f.given.Rate, 0) || 0 <= f.given.Rate && f.given.Rate < minRate:
		return badFlag("rate", f.given.Rate, "must be at least %v operations per second, or -1 for no limit", minRate)
	case given("operations") && f.given.Operations < 1:
		return badFlag("operations", f.given.Operations, "must be at least 1; omit it for no limit")
	case given("deletes") && f.given.Deletes != -1 && (f.given.Deletes < 1 || f.given.Deletes > capability.MaxDeletes):
		return badFlag("deletes", f.given.Deletes, "must be between 1 and %d, or -1 for none", capability.MaxDeletes)
	case f.given.SyncTime > harness.MaxSyncTime:
		return badFlag("sync-time", f.given.SyncTime, "must be at most %v", harness.MaxSyncTime)
	case given("age") && (f.given.Age < 1 || f.given.Age > aging.Most.Writes(f.given.ValueSize)):
		return badFlag("age", f.given.Age, "must be between 1 and %d; omit it for a new cluster", aging.Most.Writes(f.given.ValueSize))
	case given("seed") && f.given.Seed == 0:
		return errZeroSeed
	}
	return f.check.sound(command)
}

func (f *trialFlags) soundNodes() error {
	if f.given.Nodes < 1 || f.given.Nodes > cluster.MaxNodes {
		return badFlag("nodes", f.given.Nodes, "must be between 1 and %d", cluster.MaxNodes)
	}
	return nil
}

// positive refuses lengths of time that would be taken for "the default".
func positive(command *cobra.Command, names ...string) error {
	for _, name := range names {
		if length, err := command.Flags().GetDuration(name); err != nil || length <= 0 {
			return cmp.Or(err, badFlag(name, length, "must be a positive duration, such as 500ms"))
		}
	}
	return nil
}

// budgetFlags bound a check, of a trial or of a run again.
type budgetFlags struct {
	time     time.Duration
	memoryMB uint64
}

func (b *budgetFlags) register(command *cobra.Command) {
	flags := command.Flags()
	flags.Var(timespan.NewFlag(&b.time, checker.DefaultBudget.Time), "check-time", "time limit for checking the history")
	flags.Uint64Var(&b.memoryMB, "check-memory", checker.DefaultBudget.MemoryBytes>>20, "memory limit for loading and checking the history, in `MiB`")
	group(flags, checkerFlags, "check-time", "check-memory")
}

// sound refuses what would be taken for "the default".
func (b *budgetFlags) sound(command *cobra.Command) error {
	if err := positive(command, "check-time"); err != nil {
		return err
	}
	if b.memoryMB < 1 || b.memoryMB > maxMemoryMB {
		return badFlag("check-memory", b.memoryMB, "must be between 1 and %d MiB", maxMemoryMB)
	}
	return nil
}

func (b *budgetFlags) budget() checker.Budget {
	return checker.Budget{Time: b.time, MemoryBytes: b.memoryMB << 20}
}
