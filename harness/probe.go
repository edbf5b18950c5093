package harness

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
)

// NodeState is what a [Probe] reports about one node.
type NodeState = history.NodeState

// A Probe reads the state of one replica. The trial checks, as far as the reported fields allow,
// that
//
//   - equal applied indices have equal hashes, on all nodes and at all times;
//   - a node's term never decreases;
//   - no two nodes lead in the same term;
//   - after the final operations, every running member applies what any other has applied.
//     A node may take any time as long as it makes progress within each recovery timeout.
//
// The verdict is unknown if a running member's probe does not answer at the end.
type Probe struct {
	// Read returns the node's own state, without asking other nodes. It is called concurrently
	// for different nodes, also during faults, when errors are expected. Network faults do not
	// affect the Cluster's addresses. If Read is nil, the target has no probe.
	Read func(context.Context, cluster.Cluster, cluster.Node) (NodeState, error)
	// Interval is the time between samples; the default is 500 ms. A node is also sampled
	// right after each restart.
	Interval time.Duration
	// DurableTerm promises that a node reports a term only after syncing it to disk. The term
	// must then not decrease over a restart either, unless a fault damaged the node's files.
	DurableTerm bool
	// MaxLag is how many entries a replica of an idle cluster may stay behind. Set it if
	// followers learn of a commit only with a later write.
	MaxLag uint64
}

const (
	defaultProbeInterval = 500 * time.Millisecond
	minProbeTimeout      = 2 * time.Second
	maxProbeText         = 100 // bytes of a hash or a group's name; longer ones are hashed
)

func (p Probe) validate() error {
	if p.Interval != 0 && p.Interval < time.Millisecond {
		return fmt.Errorf("trial: invalid probe interval %v (want at least 1ms)", p.Interval)
	}
	return nil
}

// newSampler returns nil if the target has no probe.
func (r *run) newSampler() *probing.Sampler {
	if r.Target.Probe.Read == nil {
		return nil
	}
	timeout := r.probeTimeout()
	calling := map[cluster.Node]chan struct{}{} // holds a value during a call; leader queries probe too
	for _, node := range slices.Concat(r.cluster.Nodes(), r.members.spares) {
		calling[node] = make(chan struct{}, 1)
	}
	read := func(ctx context.Context, node cluster.Node) (NodeState, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		select {
		case calling[node] <- struct{}{}:
			defer func() { <-calling[node] }()
		case <-ctx.Done():
			return NodeState{}, ctx.Err()
		}
		state, err := within(ctx, r, "the target's Probe", func(ctx context.Context) (NodeState, error) {
			return r.Target.Probe.Read(ctx, r.cluster, node)
		})
		state.Hash, state.Group = storable(state.Hash), storable(state.Group)
		return state, err
	}
	return &probing.Sampler{
		Read: read, Running: r.isRunningMember, Now: func() time.Duration { return r.recorder.Now() },
		Interval: cmp.Or(r.Target.Probe.Interval, defaultProbeInterval),
	}
}

func (r *run) probeTimeout() time.Duration {
	return max(minProbeTimeout, r.Timeout, r.Timeouts.Leader)
}

// storable replaces text that is long or not valid UTF-8 with its hash.
func storable(text string) string {
	if clip := history.CommandText(text); len(text) <= maxProbeText && clip == text {
		return text
	}
	return fmt.Sprintf("sha256:%.16x", sha256.Sum256([]byte(text)))
}

func (r *run) isRunningMember(node cluster.Node) bool {
	return slices.Contains(r.cluster.Nodes(), node) && r.cluster.State(node) == cluster.Running
}

// startSampling samples the nodes, including those that join later, until stop is called.
func (r *run) startSampling(ctx context.Context) (stop func()) {
	if r.sampler == nil {
		return func() {}
	}
	return r.sampler.Start(ctx, slices.Concat(r.cluster.Nodes(), r.members.spares))
}

// A restartNotifier reports restarts to the sampler.
type restartNotifier struct {
	cluster.Injector
	sampler *probing.Sampler
}

func (n restartNotifier) Start(ctx context.Context, node cluster.Node) error {
	n.sampler.Restarting(node)
	defer n.sampler.Started(node)
	return n.Injector.Start(ctx, node)
}

// Signal may end a process that the node's own supervisor then restarts.
func (n restartNotifier) Signal(ctx context.Context, node cluster.Node, process string, signal syscall.Signal) error {
	n.sampler.Restarting(node)
	defer n.sampler.Restarting(node)
	return n.Injector.Signal(ctx, node, process, signal)
}

// awaitCatchUp waits until the members of the idle cluster have caught up. It uses the probe,
// or the replicated log if no probe reports an applied index. It returns nil without either.
func (r *run) awaitCatchUp(ctx context.Context) *history.CatchUp {
	wait := probing.Wait{
		Members: slices.DeleteFunc(r.cluster.Nodes(), r.members.mayEnd), Running: r.isRunningMember, Now: r.recorder.Now,
		MaxLag: r.Target.Probe.MaxLag, Timeout: r.recoveryTimeout(),
		Limit: r.atMost(probing.MaxTimeouts*r.recoveryTimeout(), closeReserve+checkReserve),
	}
	var samples []history.Sample
	if r.sampler != nil {
		samples = r.sampler.Samples()
	}
	hasIndex := slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Applied > 0 })
	hasLog := r.Target.ReplicatedLog.Read != nil && !r.isShared()
	var outcome *history.CatchUp
	if r.sampler != nil {
		probed := wait
		probed.Read = r.appliedPosition
		if len(samples) == 0 { // waiting will not mend a probe that has never answered
			probed.Limit = 0
		}
		outcome = new(probed.Run(ctx))
	}
	if hasLog && !hasIndex && (outcome == nil || len(outcome.Behind) == 0) {
		wait.Read = r.storedPosition
		outcome = new(wait.Run(ctx))
		outcome.FromLog = true
	}
	if outcome != nil {
		for i, lag := range outcome.Behind {
			outcome.Behind[i].Error = fmt.Sprintf("%.500s", lag.Error)
		}
	}
	return outcome
}

func (r *run) appliedPosition(ctx context.Context, node cluster.Node) (probing.Position, error) {
	state, err := r.sampler.Sample(ctx, node)
	return probing.Position{Group: state.Group, Index: state.Applied, Required: state.Applied, Hash: state.Hash}, err
}

func (r *run) storedPosition(ctx context.Context, node cluster.Node) (probing.Position, error) {
	steps, err := r.readLog(ctx, node)
	if err != nil && len(steps) > 0 { // the node may have been writing
		steps, err = r.readLog(ctx, node)
	}
	return probing.StoredPosition(steps, err == nil), nil
}

// writeProbes records the samples, the outcome of awaitCatchUp and the assertions in the logs.
func (r *run) writeProbes(catchUp *history.CatchUp) error {
	probes := history.Probes{CatchUp: catchUp, MemberViews: r.memberViews}
	if r.sampler != nil {
		probes.Probed, probes.DurableTerm, probes.Samples = true, r.Target.Probe.DurableTerm, r.sampler.Samples()
	}
	probes.Assertions, probes.AssertionErrors = r.findAssertions()
	if catchUp == nil && len(probes.Assertions)+len(probes.AssertionErrors) == 0 {
		return nil
	}
	return history.WriteProbes(r.files, &probes)
}

// findAssertions scans the nodes' output, and the log files that have been collected.
func (r *run) findAssertions() (found []history.Assertion, reasons []string) {
	tally := assertions.NewTally(r.Target.Sometimes)
	for _, node := range r.members.all() {
		for _, name := range []string{"stderr.log", "stdout.log", "data"} {
			err := filepath.WalkDir(filepath.Join(r.files, history.LogsDir, node, name), func(path string, entry fs.DirEntry, err error) error {
				if err != nil || !entry.Type().IsRegular() {
					return err
				}
				file, err := os.Open(path) //nolint:gosec // The run directory is the harness's own.
				if err != nil {
					return err
				}
				return errors.Join(tally.Scan(node, io.LimitReader(file, logs.Limit)), file.Close())
			})
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				tally.AddError(err.Error())
			}
		}
	}
	return tally.Result()
}
