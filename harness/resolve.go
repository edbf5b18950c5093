package harness

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// These apply if neither the trial nor its target has the setting.
const (
	defaultNodes    = 5
	defaultQuiet    = 2 * time.Second
	defaultRecovery = 3 * time.Second
	// maxDrawnSeed keeps a random seed short enough to type.
	maxDrawnSeed = 1_000_000
)

// A resolver is a plan that is still being made.
type resolver struct{ trialPlan }

func newResolver(trial Trial) *resolver {
	args := *caller.Of(&trial)
	if repeated := args.Repeated; repeated.Dir != "" {
		trial.replay = replaySource{dir: repeated.Dir, anomaly: repeated.Anomaly}
	}
	return &resolver{trialPlan{Trial: trial, args: args, policy: policy.Of(trial.Target.Claim), secrets: cmp.Or(args.Secrets, new(secrets.Set))}}
}

// resolve fills in the defaults of a trial, and refuses one that cannot be run.
func resolve(ctx context.Context, trial Trial) (*trialPlan, error) {
	t := newResolver(trial)
	// Each step may rely on those before it.
	steps := []func() error{
		t.validateTarget,
		func() error { return t.validateWorkload(ctx) },
		t.resolveClaim,
		t.Target.Probe.validate,
		t.resolveWorld,
		t.applyDefaults,
		t.resolveSettings,
		t.validateAge,
		t.validateDeletes,
		t.validateFailFast,
		t.resolveNodes,
		t.resolveDrivers,
		t.resolveLoad,
		t.resolvePhases,
		t.validateLogFiles,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	t.prepareForSteps(ctx)
	t.Seed = cmp.Or(t.Seed, rand.Uint64N(maxDrawnSeed))
	t.resolveProgress()
	if err := t.canInject(ctx); err != nil {
		return nil, err
	}
	return &t.trialPlan, nil
}

func (t *resolver) validateTarget() error {
	_, attached := cmp.Or(t.World, t.Target.World).(worlds.Standing)
	lacksProgram := t.Target.Program == nil && !attached
	if lacksProgram || t.Target.Open == nil {
		return errors.New("trial: the target must set Program and Open")
	}
	if n := t.Target.StartRestarts; n < -1 || n > runpolicy.MaxStartRestarts {
		return fmt.Errorf("trial: invalid StartRestarts %d (want at most %d, or -1 for none)", n, runpolicy.MaxStartRestarts)
	}
	return nil
}

func (t *resolver) validateWorkload(ctx context.Context) error {
	if t.Workload == nil {
		return errors.New("trial: Workload is not set; use one such as workloads.Register{}")
	}
	if own, ok := t.Workload.(interface{ Validate() error }); ok {
		if err := own.Validate(); err != nil {
			return fmt.Errorf("trial: %w", err)
		}
	}
	if err := capability.CheckEngine(ctx, t.Workload, t.Options.Engine); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	return nil
}

// resolveClaim selects the workload's claim, and refuses one that cannot be checked.
func (t *resolver) resolveClaim() error {
	if err := claims.Validate(t.Target.Claim, t.Workload.Name()); err != nil {
		return fmt.Errorf("trial: invalid claim for %s: %w", t.Target, err)
	}
	t.Target.Claim = capability.ClaimFor(t.Target.Claim, t.Workload)
	if row := workloadtable.Of(t.Workload.Name()); caller.TraitsOf(&t.Target).ClaimsWhatApplies && slices.Contains(workloadtable.All, row) {
		t.Target.Claim = policy.Narrow(t.Target.Claim, row.Model)
	}
	t.policy = policy.Of(t.Target.Claim)
	if t.Target.LeaderOnly && t.policy.Available() == history.OnEveryNode {
		return fmt.Errorf("trial: %s claims that every node answers, but also that only the leader does; remove one of the two", t.Target)
	}
	if err := policy.Validate(t.Target.Claim, t.Target.String(), capability.Anomalies(t.Workload)); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	return t.validateOneLeader()
}

func (t *resolver) validateFailFast() error {
	if err := capability.CanFailFast(t.Workload); t.FailFast && err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	return nil
}

// resolveWorld chooses the world, and takes what an attached cluster decides for itself.
func (t *resolver) resolveWorld() error {
	t.World = cmp.Or(t.World, t.Target.World)
	if t.World == nil {
		return fmt.Errorf("trial: no world to run %s in; set World, for example to process.World()", t.Target)
	}
	if standing, ok := t.World.(worlds.Standing); ok {
		// The cluster still has the data of earlier trials, so each one gets keys of its own.
		t.keyPrefix = standing.KeyPrefix() + strings.ToLower(cryptorand.Text()[:10]) + "."
		if embedsKeys, ok := t.Workload.(interface{ PrefixKeys(string) }); ok {
			embedsKeys.PrefixKeys(t.keyPrefix)
		}
		t.Nodes = cmp.Or(t.Nodes, standing.Size())
	}
	return nil
}

// resolveNodes decides on the number of nodes and their roles.
func (t *resolver) resolveNodes() (err error) {
	t.Nodes = cmp.Or(t.Nodes, defaultNodes)
	if t.Nodes < 1 || t.Nodes > cluster.MaxNodes {
		return fmt.Errorf("trial: invalid node count %d (want 1 to %d)", t.Nodes, cluster.MaxNodes)
	}
	t.askNemesis()
	if t.layout, err = t.Target.layOut(t.Nodes); err != nil {
		return err
	}
	if t.layout.Roles != nil {
		for _, spare := range t.spares() {
			t.layout.Roles[spare] = t.Target.MembersRole
		}
	}
	return nil
}

// resolveLoad decides on the number of clients and their rate.
func (t *resolver) resolveLoad() error {
	t.Concurrency = cmp.Or(t.Concurrency, t.defaultConcurrency())
	if t.Concurrency < 1 || t.Concurrency > MaxConcurrency {
		return fmt.Errorf("trial: invalid client count %d (want 1 to %d)", t.Concurrency, MaxConcurrency)
	}
	t.Rate = cmp.Or(t.Rate, defaultRateFor(t.ValueSize))
	if math.IsNaN(t.Rate) || math.IsInf(t.Rate, 0) {
		return fmt.Errorf("trial: invalid rate %v (want operations per second, or a negative number for no limit)", t.Rate)
	}
	return nil
}

// resolvePhases decides on the lengths of the phases and of a client's call, and adapts the nemesis to the claim.
func (t *resolver) resolvePhases() error {
	t.Quiet = cmp.Or(t.Quiet, defaultQuiet)
	t.Recovery = cmp.Or(t.Recovery, defaultRecovery)
	t.adaptFaults()
	t.Timeout = cmp.Or(t.Timeout, defaultTimeout)
	if min(t.Quiet, t.Duration, t.Recovery, t.Timeout) < 0 {
		return errors.New("trial: the warm-up, duration, recovery and timeout must not be negative")
	}
	return nil
}

func (t *resolver) validateLogFiles() error {
	for _, pattern := range t.Target.LogFiles {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("trial: invalid pattern %q in the target's LogFiles (see path.Match for the syntax)", pattern)
		}
	}
	return nil
}

// resolveProgress decides whether violations are looked for during the trial, and makes Progress safe for
// concurrent use.
func (t *resolver) resolveProgress() {
	// In a simulation, the further goroutine would change the history.
	showsViolations := t.Progress != nil && !t.isVirtual() && capability.CanFailFast(t.Workload) == nil
	t.watched = t.FailFast || showsViolations
	t.Progress = live.To(cmp.Or(t.Progress, io.Discard))
}

// canInject refuses a nemesis that could not do anything.
func (t *resolver) canInject(ctx context.Context) error {
	if t.Nemesis == nil {
		return nil
	}
	if schedule := t.faults.schedule; schedule != nil {
		if err := schedule.CheckDuration(t.Duration); err != nil {
			return err
		}
	}
	defer live.To(t.Progress).Time(t.Target.String()+": checking which faults can be injected", "%.0f s so far …")()
	if err := t.Nemesis.Possible(ctx, t.faultWorld(), cluster.Names(t.Nodes), t.layout.Roles); err != nil {
		return fmt.Errorf("nemesis %q cannot inject any fault: %w", t.Nemesis.Name(), err)
	}
	return nil
}
