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
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/execution/caller"
	"github.com/rashomon-io/rashomon/internal/execution/capability"
	"github.com/rashomon-io/rashomon/internal/record/claims"
	"github.com/rashomon-io/rashomon/internal/record/requested"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

const (
	finalBudget   = 60 * time.Second       // for the final operations
	lastLook      = 250 * time.Millisecond // for a node to end that the last operations bring down
	progressEvery = limits.Silence         // while the cluster is not ready
)

// Run runs the trial and judges it. What it recorded stays in trial.Dir, also
// when it fails or ctx ends; the returned run has that directory's name. An
// error means that the trial could not be carried out, not that the target
// misbehaved: that is what the result says. An error beside a result that has a
// verdict is of what came after: the report could not be written, the cluster not
// be removed, or the trial not be finished after it had shown a violation.
func Run(ctx context.Context, trial Trial) (*history.Run, checker.Result, error) {
	none := checker.Result{}
	if err := trial.complete(ctx); err != nil {
		return nil, none, err
	}
	if err := trial.makeDir(); err != nil {
		return nil, none, err
	}
	unlink, err := trial.linkOldDisks()
	if err != nil {
		return nil, none, err
	}
	defer unlink()
	if !trial.deadline.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, trial.deadline.Add(-limits.ForClosing), limits.ErrOutOfTime)
		defer cancel()
	}
	defer trial.watchGarbage()()
	recorded, result, left, err := trial.execute(ctx)
	for left == nil && (trial.fallBack(err) || trial.prepareFor(err)) {
		recorded, result, left, err = trial.execute(ctx)
	}
	checked := err == nil
	if wasCutShort(ctx, result, err) {
		if partial, found, proven, unwritten := trial.partialCheck().conclude(ctx); proven {
			recorded, result, checked = partial, found, unwritten == nil
			err = errors.Join(err, unwritten)
		}
	}
	if checked && trial.Report != nil {
		if failed := trial.Report(trial.Dir); failed != nil {
			err = errors.Join(err, fmt.Errorf("write the report for %s: %w", trial.Dir, failed))
		}
	}
	return recorded, result, errors.Join(err, left)
}

// makeDir makes the run directory, if that is not another run's already.
func (t *Trial) makeDir() error {
	if t.Dir == "" {
		dir, err := history.CreateRunDir("runs", t.Target.String()+"-"+t.Workload.Name(), time.Now())
		if err != nil {
			return err
		}
		t.Dir = dir
	}
	if _, err := os.Stat(filepath.Join(t.Dir, history.HistoryFile)); err == nil {
		return fmt.Errorf("trial: %s already contains a run; choose another directory", t.Dir)
	}
	return os.MkdirAll(filepath.Join(t.Dir, history.LogsDir), 0o755)
}

// complete fills in the defaults and refuses what cannot be run.
func (t *Trial) complete(ctx context.Context) error {
	t.secrets = new(secrets.Set)
	standing, _ := cmp.Or(t.World, t.Target.World).(cluster.Standing)
	if t.Target.Program == nil && standing == nil || t.Target.Open == nil {
		return errors.New("trial: the target must set Program and Open")
	}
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
	if err := t.resolveClaim(); err != nil {
		return err
	}
	if err := t.Target.Probe.validate(); err != nil {
		return err
	}
	if _, err := NewValueCodec(t.ValueSize); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	t.aging, t.inspection = caller.ArgsOf(t).Aging, caller.ArgsOf(t).Inspection
	if err := cmp.Or(t.completeSettings(), t.validateAge(), t.validateDeletes()); err != nil {
		return err
	}
	if t.FailFast {
		if err := CanFailFast(t.Workload); err != nil {
			return fmt.Errorf("trial: %w", err)
		}
	}
	t.World = cmp.Or(t.World, t.Target.World)
	if t.World == nil {
		return fmt.Errorf("trial: no world to run %s in; set World, for example to process.World()", t.Target)
	}
	if standing != nil {
		// The word is the trial's own, as what the one before has written is there still.
		t.keyPrefix = standing.KeyPrefix() + strings.ToLower(cryptorand.Text()[:10]) + "."
		t.Nodes = cmp.Or(t.Nodes, standing.Size())
	}
	if err := t.applyDefaults(); err != nil {
		return err
	}
	t.Nodes = cmp.Or(t.Nodes, 5)
	if t.Nodes < 1 || t.Nodes > MaxNodes {
		return fmt.Errorf("trial: invalid node count %d (want 1 to %d)", t.Nodes, MaxNodes)
	}
	var err error
	if t.layout, err = t.Target.layOut(t.Nodes); err != nil {
		return err
	}
	for _, spare := range t.spares() {
		if t.layout.Roles != nil {
			t.layout.Roles[spare] = t.Target.MembersRole
		}
	}
	if err := t.validateDrivers(); err != nil {
		return err
	}
	t.Concurrency = cmp.Or(t.Concurrency, t.defaultConcurrency())
	if t.Concurrency < 1 || t.Concurrency > MaxConcurrency {
		return fmt.Errorf("trial: invalid client count %d (want 1 to %d)", t.Concurrency, MaxConcurrency)
	}
	t.Rate = cmp.Or(t.Rate, defaultRateFor(t.ValueSize))
	if math.IsNaN(t.Rate) || math.IsInf(t.Rate, 0) {
		return fmt.Errorf("trial: invalid rate %v (want operations per second, or a negative number for no limit)", t.Rate)
	}
	t.Quiet = cmp.Or(t.Quiet, 2*time.Second)
	t.Recovery = cmp.Or(t.Recovery, 3*time.Second)
	t.Nemesis, t.Duration = t.faultsForClaim()
	t.Timeout = cmp.Or(t.Timeout, defaultTimeout)
	if min(t.Quiet, t.Duration, t.Recovery, t.Timeout) < 0 {
		return errors.New("trial: the warm-up, duration, recovery and timeout must not be negative")
	}
	for _, pattern := range t.Target.LogFiles {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("trial: invalid pattern %q in the target's LogFiles (see path.Match for the syntax)", pattern)
		}
	}
	t.prepareForSteps(ctx)
	t.Seed = cmp.Or(t.Seed, rand.Uint64N(1_000_000))
	virtual := t.isVirtual() // where the watch would be one more goroutine, and the history another
	t.watched = t.FailFast || t.Progress != nil && !virtual && CanFailFast(t.Workload) == nil
	progress := live.To(cmp.Or(t.Progress, io.Discard)) // which takes lines from several goroutines
	t.Progress = progress
	return cmp.Or(t.canInject(ctx, progress), t.inTime())
}

// canInject refuses a nemesis that could not do anything.
func (t *Trial) canInject(ctx context.Context, progress *live.Display) error {
	if t.Nemesis == nil {
		return nil
	}
	if limited, ok := t.Nemesis.(interface{ CheckDuration(time.Duration) error }); ok {
		if err := limited.CheckDuration(t.Duration); err != nil {
			return err
		}
	}
	defer progress.Time(t.Target.String()+": checking which faults can be injected", "%.0f s so far …")()
	if err := t.Nemesis.Possible(ctx, changeable{t.World, t}, cluster.Names(t.Nodes), t.layout.Roles); err != nil {
		return fmt.Errorf("nemesis %q cannot inject any fault: %w", t.Nemesis.Name(), err)
	}
	return nil
}

// resolveClaim selects the workload's claim, and refuses one that cannot be checked.
func (t *Trial) resolveClaim() error {
	if err := claims.Validate(t.Target.Claim, t.Workload.Name()); err != nil {
		return fmt.Errorf("trial: invalid claim for %s: %w", t.Target, err)
	}
	t.Target.Claim = t.Target.Claim.For(t.Workload.Name())
	if t.Target.LeaderOnly && t.policy().Available() == history.OnEveryNode {
		return fmt.Errorf("trial: %s claims that every node answers, but also that only the leader does; remove one of the two", t.Target)
	}
	var own []anomaly.Name
	if workload, ok := t.Workload.(OwnAnomalies); ok {
		own = workload.Anomalies()
	}
	if err := policy.Validate(t.Target.Claim, t.Target.String(), own); err != nil {
		return fmt.Errorf("trial: %w", err)
	}
	return t.validateOneLeader()
}

// policy compiles the target's claim, which resolveClaim has narrowed to the workload.
func (t *Trial) policy() policy.Policy { return policy.Of(t.Target.Claim) }

func (t *Trial) nemesisName() string {
	if t.Nemesis == nil {
		return "none"
	}
	return t.Nemesis.Name()
}

// requestedFaults returns the families that the nemesis was asked for, or nil if it is no schedule.
func (t *Trial) requestedFaults() []requested.Family {
	schedule, ok := t.Nemesis.(interface{ Requested() requested.Faults })
	if !ok || schedule.Requested().Name != t.Nemesis.Name() {
		return nil
	}
	return schedule.Requested().Families()
}

func (t *Trial) needs() []cluster.Fault {
	if t.Nemesis == nil {
		return nil
	}
	needs := append(slices.Clip(t.Nemesis.Needs()), t.prepared...)
	if len(t.layout.Dependencies) > 0 && slices.Contains(needs, cluster.KillFault) {
		return append(slices.Clip(needs), cluster.StopFault) // which takes its place there
	}
	return needs
}

// harmsDisks returns whether there may be faults of disks.
func (t *Trial) harmsDisks(ctx context.Context) bool {
	return slices.Contains(t.needs(), cluster.DiskFault) && t.World.Supports(ctx, cluster.DiskFault) == nil
}

// kinds are what the workload's own kinds mean.
func (t *Trial) kinds() history.Kinds {
	if own, ok := t.Workload.(OwnKinds); ok {
		return own.Kinds()
	}
	return nil
}

func (t *Trial) tell(format string, arguments ...any) {
	oneline.Fprintf(t.Progress, "%s: %s\n", t.Target, t.secrets.Mask(fmt.Sprintf(format, arguments...)))
}

// isShared returns whether the cluster is not the trial's own.
func (t *Trial) isShared() bool { return t.keyPrefix != "" }

// isVirtual reports whether the world has virtual time.
func (t *Trial) isVirtual() bool {
	_, virtual := t.World.(cluster.Virtual)
	return virtual
}

// newGuard returns a guard for calls of the trial's target, workload and nemesis. The caller may replace its Fail.
func (t *Trial) newGuard() *guard.Guard {
	return &guard.Guard{Fail: func(error) {}, Describe: t.Target.describeCall, Logf: t.tell}
}
