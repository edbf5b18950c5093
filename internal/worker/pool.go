package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/workloads"
)

// An order is what a [Pool] sends to a worker.
type order struct {
	spec.Trial
	Aging      aging.Plan    `json:"aging,omitzero"`
	Inspection *inspect.Plan `json:"inspection,omitempty"`
	Repeats    *repetition   `json:"repeats,omitempty"`
	Foreground bool          `json:"foreground,omitempty"` // the user sees standard error, and keeps the run directory
	Examine    bool          `json:"examine,omitempty"`    // call examine.Target instead of harness.Run
}

// A Pool runs trials in worker processes. It ages the clusters that they start from, and keeps the disks until it is closed.
type Pool struct {
	*pool.Pool

	mu   sync.Mutex
	aged map[agingKey]func() (agedDisks, error)
	dirs []claimed.Dir
}

// An agingKey identifies an aging trial.
type agingKey struct {
	cluster string
	until   int // as in aging.Plan
}

// agedDisks are what an aging trial has left.
type agedDisks struct {
	dir    string // empty if it has failed
	writes int
	starts []aging.Start
}

// NewPool is like [pool.New].
func NewPool(ctx context.Context, binary pool.Binary, ahead int, limit time.Duration) (*Pool, error) {
	_ = gobuild.Share() // A worker that needs the cache reports why it cannot be opened.
	workers, err := pool.New(ctx, binary, ahead, limit)
	return &Pool{Pool: workers, aged: map[agingKey]func() (agedDisks, error){}}, err
}

// UseDisksOf makes a new pool use the clusters that another one has aged, and that must be closed later.
func (p *Pool) UseDisksOf(other *Pool) {
	other.mu.Lock()
	defer other.mu.Unlock()
	p.aged = maps.Clone(other.aged)
}

// Run runs a trial.
func (p *Pool) Run(trial spec.Trial) pool.Outcome { return p.Inspect(trial, nil) }

// Inspect is like Run for a simulated trial that repeats. The inspection may be nil.
func (p *Pool) Inspect(trial spec.Trial, inspection *inspect.Plan) pool.Outcome {
	plan, err := p.Prepare(trial)
	if err != nil {
		return pool.Outcome{Err: err}
	}
	sent := orderFor(trial)
	sent.Aging = plan
	sent.Inspection = inspection
	return p.Send(sent)
}

// Prepare returns the plan with which the trial must be run. If that has an age, it first ages a cluster, once.
func (p *Pool) Prepare(trial spec.Trial) (aging.Plan, error) {
	whole, err := trial.WithReplayed()
	if err != nil || whole.Age <= 0 {
		return aging.Plan{}, nil // The worker reports it.
	}
	p.mu.Lock()
	search := p.aged[agingKey{clusterOf(whole), 0}]
	p.mu.Unlock()
	var disks agedDisks
	if search != nil {
		disks, _ = search()
	}
	if disks.writes != whole.Age {
		disks, err = p.age(whole, whole.Age)
	}
	if disks.dir == "" {
		return aging.Plan{}, fmt.Errorf("age a cluster by %d writes: %w", whole.Age, err)
	}
	return aging.Plan{Disks: disks.dir}, nil
}

// Ages ages the trial's cluster, once, by a number of writes or, if that is 0, until its coverage stops growing. It
// returns the ages that are worth starting from, or why there are none.
func (p *Pool) Ages(trial spec.Trial, writes int) ([]aging.Start, error) {
	disks, err := p.age(trial, writes)
	if len(disks.starts) == 0 {
		return nil, err
	}
	return disks.starts, nil
}

// clusterOf describes everything in a trial that agingTrial keeps.
func clusterOf(t spec.Trial) string {
	return spec.Trial{
		Target: t.Target, World: t.World, Nodes: t.Nodes, Settings: t.Settings, ValueSize: t.ValueSize,
		Timeouts: harness.Timeouts{Start: t.Timeouts.Start, Ready: t.Timeouts.Ready},
	}.Command("")
}

// age returns the disks that an aging trial has saved, and why it has ended.
func (p *Pool) age(trial spec.Trial, until int) (agedDisks, error) {
	key := agingKey{clusterOf(trial), until}
	p.mu.Lock()
	if p.aged[key] == nil {
		p.aged[key] = sync.OnceValues(func() (agedDisks, error) { return p.runAging(trial, until) })
	}
	once := p.aged[key]
	p.mu.Unlock()
	return once()
}

func (p *Pool) runAging(trial spec.Trial, until int) (agedDisks, error) {
	dir, err := claimed.Temp("", "rashomon-aged-") // the run directories may be in memory, which is too small
	if err != nil {
		return agedDisks{}, err
	}
	p.mu.Lock()
	p.dirs = append(p.dirs, dir)
	p.mu.Unlock()
	outcome := p.Send(order{Trial: trial, Aging: aging.Plan{Disks: dir.Path, Ages: true, Until: until}})
	outcome.Discard()
	entries, err := os.ReadDir(dir.Path)
	var disks agedDisks
	_ = textfile.ReadJSON(filepath.Join(dir.Path, aging.StartsFile), &disks.starts) // the outcome says why there is none
	for _, entry := range entries {
		if writes, err := strconv.Atoi(entry.Name()); err == nil {
			disks = agedDisks{filepath.Join(dir.Path, entry.Name()), writes, append(disks.starts, aging.Start{Writes: writes})}
		}
	}
	return disks, cmp.Or(outcome.Err, err, errors.New("the worker saved no disks"))
}

// Close is like [pool.Pool.Close], and removes the aged disks.
func (p *Pool) Close() error {
	err := p.Pool.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, dir := range p.dirs {
		err = errors.Join(err, dir.Remove())
	}
	return err
}

// CanAge returns an error unless the trial's nodes can be aged.
func CanAge(t harness.Trial) error {
	if !IsVirtual(cmp.Or(t.World, t.Target.World)) || !programs.UsesPackages(t.Target) {
		return aging.ErrUnsupported
	}
	return nil
}

// agingTrial returns the trial that ages the cluster of t. It depends only on what clusterOf describes.
func agingTrial(ctx context.Context, t harness.Trial) (harness.Trial, error) {
	if err := CanAge(t); err != nil {
		return t, err
	}
	workload := AgingWorkload(ctx, t)
	if workload == nil {
		return t, errors.New("aging needs a client that supports the register or the kv workload")
	}
	return harness.Trial{
		Target: t.Target, World: t.World, Nodes: t.Nodes, Settings: t.Settings, ValueSize: t.ValueSize,
		Timeouts: harness.Timeouts{Start: t.Timeouts.Start, Ready: t.Timeouts.Ready},
		Workload: workload, Seed: 1, Concurrency: 48, Rate: 4 * float64(aging.Step.Writes(t.ValueSize)),
		Quiet: time.Millisecond, Timeout: 2 * time.Second, SyncTime: 200 * time.Microsecond,
	}, nil
}

// AgingWorkload returns the workload that ages the trial's cluster, or nil if its clients support none.
func AgingWorkload(ctx context.Context, t harness.Trial) harness.Workload {
	onlyWrites := workloads.Register{Keys: 100, KeyLife: time.Minute, ReadPercent: -1, CompareAndSetPercent: -1}
	for _, workload := range []harness.Workload{onlyWrites, &workloads.KV{}} {
		if lack, _ := harness.Serves(ctx, t.Target, workload); lack == nil && harness.CheckValueSize(ctx, t.Target, workload, t.ValueSize) == nil {
			return workload
		}
	}
	return nil
}
