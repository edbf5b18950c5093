package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
)

// start brings up every node, waits until the target serves, and prepares it.
func (r *run) start(ctx context.Context) error {
	began := time.Now()
	starting, cancel := context.WithTimeoutCause(ctx, r.startTimeout(), fmt.Errorf("not ready within %s", r.describeTimeout("Start", r.startTimeout())))
	defer cancel()
	if err := r.clients.fits(ctx); err != nil { // as far as Open needs no node
		return err
	}
	if n := r.Target.StartRestarts; n < 0 || n > MaxStartRestarts {
		return fmt.Errorf("start %s: invalid StartRestarts %d (want 0 to %d)", r.Target, n, MaxStartRestarts)
	}
	r.restarts.allow(starting)
	defer func() {
		cancel()
		r.restarts.stop()
	}()
	for i, stage := range r.layout.stages {
		if err := r.startNodes(starting, stage.nodes); err != nil {
			return err
		}
		bootstraps := r.Target.Bootstrap != nil && !r.isShared() && i == len(r.layout.stages)-1
		if err := r.awaitReady(starting, stage, bootstraps); err != nil {
			return r.startError(err)
		}
	}
	if accompanied, ok := r.members.Cluster.(cluster.Accompanied); ok {
		if err := accompanied.AwaitCompanions(starting); err != nil {
			return fmt.Errorf("start the auxiliary services of %s: %w", r.Target, err)
		}
	}
	preparesFirst := r.Target.File != "" // Its Prepare completes the readiness check.
	if preparesFirst {
		if err := r.unlessExited(starting, r.prepare); err != nil {
			return r.startError(err)
		}
	}
	for !r.restarts.settled() {
		if err := r.awaitReady(starting, r.layout.stages[len(r.layout.stages)-1], false); err != nil {
			return r.startError(err)
		}
	}
	if err := r.watch.begin(); err != nil {
		return fmt.Errorf("start %s: %w", r.Target, err)
	}
	r.startup = time.Since(began)
	r.tell("ready after %.1f s", r.startup.Seconds())
	if !preparesFirst {
		if err := r.prepare(starting); err != nil {
			return fmt.Errorf("prepare %s: %w", r.Target, err)
		}
	}
	if err := r.settle(ctx); err != nil {
		return err
	}
	return r.clients.fits(ctx)
}

// startError returns the error of a cluster that has not become ready.
func (r *run) startError(err error) error {
	logs := filepath.Join(r.Dir, history.LogsDir)
	if clientLogs, _ := filepath.Glob(filepath.Join(logs, "client-*.log")); len(clientLogs) > 0 || !logsIn(r.Dir).Empty() {
		err = fmt.Errorf("%w; see %s", err, logs)
	}
	return fmt.Errorf("start %s: %w", r.Target, err)
}

// prepare calls Target.Prepare, if there is one.
func (r *run) prepare(ctx context.Context) error {
	if r.Target.Prepare == nil {
		return nil
	}
	return r.guard.Do(ctx, "the target's Prepare", func(ctx context.Context) error { return r.Target.Prepare(ctx, r.cluster) })
}

// settle makes durable what the nodes have written. Many a system writes its first files
// without a sync, and a real one is seldom as young as this when its power fails.
func (r *run) settle(ctx context.Context) error {
	if !r.harmsDisks(ctx) {
		return nil
	}
	for _, node := range r.cluster.Nodes() {
		if err := r.cluster.HarmDisk(ctx, node, cluster.Synced); err != nil {
			return err
		}
	}
	return nil
}

// startNodes starts those nodes at once.
func (r *run) startNodes(ctx context.Context, nodes []cluster.Node) error {
	errs := make(chan error, len(nodes))
	for _, node := range nodes {
		go func() { errs <- r.cluster.Start(ctx, node) }()
	}
	var first error // the others' are mostly the same
	failed := 0
	for range nodes {
		if err := <-errs; err != nil {
			first = cmp.Or(first, err)
			failed++
		}
	}
	switch failed {
	case 0:
		return nil
	case 1:
		return fmt.Errorf("start %s: %w", r.Target, first)
	case 2:
		return fmt.Errorf("start %s: %w (and 1 more node)", r.Target, first)
	}
	return fmt.Errorf("start %s: %w (and %d more nodes)", r.Target, first, failed-1)
}

// awaitReady returns nil when the stage is ready, after bootstrapping the cluster if that is due.
func (r *run) awaitReady(ctx context.Context, stage stage, bootstraps bool) error {
	if stage.ready == nil && !bootstraps {
		return nil
	}
	return r.unlessExited(ctx, func(ctx context.Context) (err error) {
		if bootstraps {
			err = r.bootstrap(ctx)
		}
		if err == nil && stage.ready != nil {
			err = r.pollReady(ctx, stage)
		}
		return err
	})
}

// unlessExited calls await, and interrupts it with an error if a node exits and is not restarted.
func (r *run) unlessExited(ctx context.Context, await func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ready := make(chan error, 1)
	go func() { ready <- await(ctx) }()
	select {
	case err := <-ready:
		return err
	case exit := <-r.watch.early:
		cancel()
		<-ready
		return exit
	}
}

// pollReady repeats the stage's readiness check until it succeeds or ctx ends. Unless the user has set
// the ready timeout, a check that uses up its time gets twice as much on the next attempt.
func (r *run) pollReady(ctx context.Context, stage stage) error {
	retry := time.NewTicker(20 * time.Millisecond)
	defer retry.Stop()
	progress := time.NewTicker(progressEvery)
	defer progress.Stop()
	waiting := live.To(r.Progress).Notice()
	defer waiting.Close()
	nodes := time.Duration(r.Nodes)
	timeout, longest := cmp.Or(nodes*r.Timeouts.Ready, firstReadyTimeout), nodes*cmp.Or(r.Timeouts.Ready, maxReadyTimeout)
	var last error
	for {
		began, allowed := time.Now(), timeout
		err := r.guard.Do(ctx, stage.what, func(ctx context.Context) error {
			attempt, cancel := context.WithTimeout(ctx, allowed)
			defer cancel()
			return stage.ready(attempt, r.cluster)
		})
		switch {
		case err == nil:
			return nil
		case last != nil && interrupted(ctx, err): // it says less than the attempt before
			<-ctx.Done()
			return fmt.Errorf("%w; last error: %w", context.Cause(ctx), last)
		case ctx.Err() != nil:
			return fmt.Errorf("%w; last error: %w", context.Cause(ctx), err)
		case time.Since(began) < timeout*4/5:
		case timeout < longest:
			timeout = min(2*timeout, longest)
		default:
			err = fmt.Errorf("%w; the readiness check exceeded %s", err, r.describeTimeout("Ready", longest/nodes))
		}
		last = err
		select {
		case <-retry.C:
		case <-progress.C:
			waiting.Set(fmt.Sprintf("%s: waiting for the cluster: %v", r.Target, err))
		case <-ctx.Done():
			return fmt.Errorf("%w; last error: %w", context.Cause(ctx), last)
		}
	}
}

// interrupted reports whether the end of ctx cut short the call that returned err. A socket that has the same
// deadline has an error of its own, and may time out just before ctx does.
func interrupted(ctx context.Context, err error) bool {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) && errors.Is(err, os.ErrDeadlineExceeded) {
		return true
	}
	return ctx.Err() != nil && errors.Is(err, ctx.Err())
}
