package spec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// The workload and faults of a resolved trial for which neither the [Trial] nor the target names any.
// A target that does not support DefaultWorkload gets the first workload that it does support.
const (
	DefaultWorkload = "register"
	DefaultNemesis  = requested.Default
)

// ErrUnsupportedWorkload is wrapped by the error for a workload that the target's client does not
// implement.
var ErrUnsupportedWorkload = errors.New("choose another --workload")

// A Catalog gives meaning to the names in a [Trial]. The zero Catalog knows the built-in workloads
// and faults, which is enough for [Catalog.Apply].
type Catalog struct {
	// Program is the name of the command line in reproduce commands. If it is empty, trials get none.
	Program string
	// Target returns the target that Trial.Target names.
	Target func(name string) (harness.Target, error)
	// World returns the world that Trial.World names, or the target's default if that is empty.
	// If World is nil or returns nil, [Catalog.Resolve] chooses among the target's own, process and sim.
	World func(t Trial, target harness.Target) (cluster.World, error)
	// PreferSimulation replaces the default process world with the simulation, for a target that can run there.
	PreferSimulation bool
	// Workloads returns custom workloads, new ones on every call. It may be nil.
	Workloads func() []harness.Workload
	// Families are custom faults.
	Families []nemesis.Family
}

// FamiliesOf returns the custom faults for a target: the catalog's and the target's own.
func (c Catalog) FamiliesOf(target harness.Target) []nemesis.Family {
	return slices.Concat(c.Families, nemesis.FamiliesOf(target))
}

// RandomSeed returns a seed that is short enough to type.
func RandomSeed() uint64 { return 1 + rand.Uint64N(999_999) }

// Complete fills the fields that t does not set from the run that it replays, or else from the
// target's [harness.Defaults]. Completing a trial again does not change it.
func (c Catalog) Complete(t Trial) (Trial, error) {
	t, _, err := c.complete(t)
	return t, err
}

func (c Catalog) complete(t Trial) (Trial, harness.Target, error) {
	t, err := t.WithReplayed()
	switch {
	case err != nil:
		return t, harness.Target{}, err
	case t.Target == "":
		return t, harness.Target{}, errors.New("the trial names no target")
	case c.Target == nil:
		return t, harness.Target{}, fmt.Errorf("unknown target %q: Catalog.Target is not set", t.Target)
	}
	target, err := c.Target(t.Target)
	if err != nil || t.Replay != "" {
		return t, target, err
	}
	return t.WithDefaults(target.Defaults), target, nil
}

// WithDefaults returns t with the fields that it does not set taken from a target's defaults. The harness
// applies their Timeouts itself.
func (t Trial) WithDefaults(d harness.Defaults) Trial {
	if strings.HasPrefix(t.World, "attach:") { // an existing cluster has its own size
		d.Nodes = 0
	}
	if len(t.Waits) > 0 {
		d.Interval = 0
	}
	d.Timeouts = harness.Timeouts{}
	return t.Or(Trial{Workload: d.Workload, Nemesis: d.Nemesis, Interval: d.Interval, Parameters: d.Parameters})
}

// Resolve returns the trial that the run command would run for t. It chooses a seed if t has none.
// The result has no Dir, Progress or Report, and can be run once.
func (c Catalog) Resolve(ctx context.Context, t Trial) (harness.Trial, error) {
	t, target, err := c.complete(t)
	if err != nil {
		return harness.Trial{}, err
	}
	t.Seed = cmp.Or(t.Seed, RandomSeed())
	withDefaults := t.Or(Trial{Nemesis: DefaultNemesis})
	trial, err := c.applyWorkload(ctx, withDefaults, harness.Trial{Target: target})
	if err != nil {
		return harness.Trial{}, err
	}
	// A replay depends on the world that it names, whereas a default world depends on the faults.
	if t.World != "" {
		trial, err = worldsetup.Choose(ctx, trial, c.worldRequest(t, target))
	}
	if err == nil {
		trial, err = c.applySettings(withDefaults, trial)
	}
	if err == nil && t.World == "" {
		trial, err = worldsetup.Choose(ctx, trial, c.worldRequest(t, target))
	}
	if err != nil {
		return harness.Trial{}, err
	}
	if _, attached := trial.World.(worlds.Standing); !attached {
		trial.Nodes = cmp.Or(trial.Nodes, len(target.Services.Names), target.Defaults.Nodes, 5)
	} else if program, err := programs.First(target, ""); err == nil && !program.Init.IsZero() {
		return harness.Trial{}, fmt.Errorf("%s has an init step, which cannot be applied to an attached cluster; remove it, or choose another world", target)
	}
	if c.Program != "" {
		trial.Command = t.Command(c.Program)
		caller.Of(&trial).Repeat = func(timing caller.Timing) string { return t.withTiming(timing).Command(c.Program) }
	}
	return trial, nil
}

// Apply returns base with the fields that t sets, except the target and the world. If t.Workload is
// the name of base's own workload, that one is kept. If neither has a workload, it chooses the default.
func (c Catalog) Apply(ctx context.Context, t Trial, base harness.Trial) (harness.Trial, error) {
	t, err := t.WithReplayed()
	if err != nil {
		return base, err
	}
	if base, err = c.applyWorkload(ctx, t, base); err != nil {
		return base, err
	}
	return c.applySettings(t, base)
}

// Workload returns a new workload, given its name or the path of its file.
func (c Catalog) Workload(name string) (harness.Workload, error) {
	if yamlfile.HasExtension(name) {
		workload, _, err := workloads.Weighed(name)
		return workload, err
	}
	return workloads.ByName(name, c.customWorkloads()...)
}

func (c Catalog) customWorkloads() []harness.Workload {
	if c.Workloads == nil {
		return nil
	}
	return c.Workloads()
}

// applyWorkload sets the workload and the claim, and checks that the target supports them.
func (c Catalog) applyWorkload(ctx context.Context, t Trial, trial harness.Trial) (_ harness.Trial, err error) {
	switch {
	case yamlfile.HasExtension(t.Workload):
		workload, claim, err := workloads.Weighed(t.Workload)
		if err != nil {
			return trial, err
		}
		trial.Workload = workload
		if claim != nil {
			general := trial.Target.Claim // The system has its bugs and its storage under any workload.
			trial.Target.Claim = *claim
			trial.Target.Claim.Survives = cmp.Or(claim.Survives, general.Survives)
			if len(claim.Known) == 0 {
				trial.Target.Claim.Known = general.Known
			}
		}
		if caller.Of(&trial).WorkloadFile, err = filepath.Abs(t.Workload); err != nil {
			return trial, err
		}
	case t.Workload != "" && (trial.Workload == nil || trial.Workload.Name() != t.Workload):
		if trial.Workload, err = c.Workload(t.Workload); err != nil {
			return trial, err
		}
	case trial.Workload == nil:
		trial.Workload = c.defaultWorkload(ctx, trial.Target)
	}
	custom := xslices.Map(c.customWorkloads(), harness.Workload.Name)
	if err := claims.Validate(trial.Target.Claim, append(custom, trial.Workload.Name())...); err != nil {
		return trial, fmt.Errorf("invalid claim for %s: %w", trial.Target, err)
	}
	if trial.Target.Claim, err = t.applyExceptions(catalog.ClaimFor(trial.Target.Claim, trial.Workload), trial.Workload); err != nil {
		return trial, err
	}
	trial.Options.Engine = cmp.Or(t.Engine, trial.Options.Engine)
	if lack, _ := harness.Serves(ctx, trial.Target, trial.Workload); lack != nil {
		return trial, c.unsupported(ctx, trial, cmp.Or(t.Workload, trial.Workload.Name()), lack)
	}
	if t.Replay == "" {
		if err := c.refuseUntestable(ctx, trial); err != nil {
			return trial, err
		}
	}
	notes := c.unknownEvents(trial.Target)
	if t.Replay == "" && claimsOnlyAP(trial.Target) {
		notes = append(notes, onlyAPNote)
	}
	for _, note := range notes {
		if !slices.Contains(trial.Target.Notes, note) {
			trial.Target.Notes = append(slices.Clip(trial.Target.Notes), note)
		}
	}
	if err := capability.CheckEngine(ctx, trial.Workload, trial.Options.Engine); err != nil {
		return trial, fmt.Errorf("%w, or %w", err, ErrUnsupportedWorkload)
	}
	if cmp.Or(t.Deletes, trial.Deletes) > 0 {
		lack, _ := catalog.CanDelete(ctx, trial.Target, trial.Workload)
		if lack != nil && !errors.Is(lack, catalog.ErrInherited) {
			return trial, fmt.Errorf("--deletes: %w; omit the flag, or %w", lack, ErrUnsupportedWorkload)
		}
	}
	if err := harness.CheckValueSize(ctx, trial.Target, trial.Workload, t.ValueSize); err != nil {
		return trial, fmt.Errorf("--value-size: %s: %w", trial.Target, err)
	}
	if err := capability.CanFailFast(trial.Workload); t.FailFast && err != nil {
		return trial, fmt.Errorf("--%w", err)
	}
	return trial, nil
}

const onlyAPNote = `"cap: AP" without "guarantees" or "expect" is checked for linearizability`

// claimsOnlyAP reports whether a target file and the flags say only that the system is AP.
func claimsOnlyAP(target harness.Target) bool {
	c := target.Claim
	return target.File != "" && strings.EqualFold(c.CAP, "AP") && len(c.Expect)+len(c.Guarantees)+len(c.Allow)+len(c.Forbid) == 0 && c.Available == ""
}

func (t Trial) applyExceptions(claim history.Claim, workload harness.Workload) (history.Claim, error) {
	allow, err := catalog.ResolveAnomalies(t.Allow, workload)
	if err != nil {
		return claim, err
	}
	forbid, err := catalog.ResolveAnomalies(t.Forbid, workload)
	if err != nil {
		return claim, err
	}
	return catalog.WithExceptions(claim, allow, forbid), history.Claim{Allow: allow, Forbid: forbid}.Validate()
}

// unsupported returns the error for a workload that the target does not support. It lists the
// supported ones. If there are none, or a file defines the target, it says what the client lacks.
func (c Catalog) unsupported(ctx context.Context, trial harness.Trial, name string, lack error) error {
	target := trial.Target
	if _, own := trial.Workload.(*typedmodel.Workload); own {
		return lack
	}
	var supported []string
	var unchecked error // of a supported workload that the engine cannot check
	for _, workload := range append(workloads.All(), c.customWorkloads()...) {
		if lack, known := harness.Serves(ctx, target, workload); lack == nil && known {
			if err := capability.CheckEngine(ctx, workload, trial.Options.Engine); err != nil {
				unchecked = cmp.Or(unchecked, err)
			} else {
				supported = append(supported, workload.Name())
			}
		}
	}
	if supported == nil && unchecked != nil {
		return unchecked
	}
	if target.File == "" && supported != nil {
		lack = fmt.Errorf("%s does not support the %s workload (supported: %s)", target, name, strings.Join(supported, ", "))
	}
	switch row := workloadtable.Of(name); {
	case row.Instead != nil && slices.Contains(supported, row.Instead.Name):
		return fmt.Errorf("%w; for %s use --workload %s, or %w", lack, row.InsteadFor, row.Instead.Name, ErrUnsupportedWorkload)
	case c.Program == "":
		return fmt.Errorf("%w; %w", lack, ErrUnsupportedWorkload)
	}
	return fmt.Errorf("%w; %w or target (see \"%s list\")", lack, ErrUnsupportedWorkload, c.Program)
}

// applySettings sets everything but the target, the workload and the world.
func (c Catalog) applySettings(t Trial, trial harness.Trial) (_ harness.Trial, err error) {
	schedule, isSchedule := trial.Nemesis.(nemesis.Schedule)
	switch {
	case len(t.Waits) > 0 && (t.Interval != 0 || t.Replay != ""):
		err = errors.New("--waits applies to the default schedule and cannot be combined with --interval or --replay")
	case t.Replay != "": // applied last
	case t.Nemesis != "" && isSchedule:
		trial.Nemesis, err = c.reschedule(schedule, t, trial.Target)
	case trial.Nemesis != nil && trial.Nemesis.Name() == t.Nemesis && t.Interval == 0: // a custom one
	case t.Nemesis != "":
		trial.Nemesis, err = nemesis.Parse(t.Nemesis, t.Interval, c.FamiliesOf(trial.Target)...)
	case t.Interval != 0 && isSchedule:
		schedule.Interval = t.Interval
		trial.Nemesis = schedule
	}
	if err != nil {
		return trial, err
	}
	t.Override(&trial)
	if _, err := trial.Target.ResolveSettings(trial.Settings); err != nil {
		return trial, fmt.Errorf("--set: %w", err)
	}
	if t.Replay != "" {
		return c.applyReplay(t, trial)
	}
	return trial, nil
}

// reschedule parses t.Nemesis, which may also name the custom families of the schedule that it replaces.
func (c Catalog) reschedule(schedule nemesis.Schedule, t Trial, target harness.Target) (harness.Nemesis, error) {
	families := c.FamiliesOf(target)
	faults, err := nemesis.Parse(t.Nemesis, t.Interval, families...)
	if _, invalid := nemesis.Parse("none", 0, families...); err == nil || invalid != nil { // With would panic
		return faults, err
	}
	return nemesis.Combine(schedule, nemesis.With(families...)).Reschedule(t.Nemesis, t.Interval)
}
