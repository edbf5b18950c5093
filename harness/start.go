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
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A starter brings up the cluster of a trial.
type starter struct {
	trial   *trialPlan
	files   string // the run directory
	members *membership.Cluster
	guard   *guard.Guard
	watch   *watch
	clients *clients
	ports   *portWatch
	waiting *startWait
	traced  func() bool   // whether the simulation traces the nodes, which makes each check expensive
	took    time.Duration // until the cluster served

	embedded func() bool // whether a node is a Program.Main
}

// start brings up every node, waits until the target serves, and prepares it.
func (s *starter) start(ctx context.Context) error {
	if s.trial.Age > 0 {
		return s.resume(ctx)
	}
	began := time.Now()
	starting, cancel := context.WithTimeoutCause(ctx, s.trial.startTimeout(), fmt.Errorf("%w within %s", errNotReady, s.trial.describeTimeout("Start", s.trial.startTimeout())))
	defer cancel()
	if err := s.clients.fits(ctx); err != nil { // as far as Open needs no node
		return err
	}
	if n := s.trial.Target.StartRestarts; n < -1 || n > MaxStartRestarts {
		return fmt.Errorf("start %s: invalid StartRestarts %d (want at most %d, or -1 for none)", s.trial.Target, n, MaxStartRestarts)
	}
	s.ports = watchPorts(starting, s.members.Cluster, func(problem string) { s.trial.tell("%s", problem) })
	defer s.ports.stop()
	s.watch.restarts.allow(starting)
	defer func() {
		cancel()
		s.watch.restarts.stop()
	}()
	for i, stage := range s.trial.layout.stages {
		if err := s.startNodes(starting, stage.nodes); err != nil {
			return err
		}
		bootstraps := s.trial.Target.Bootstrap != nil && !s.trial.isShared() && i == len(s.trial.layout.stages)-1
		if err := s.awaitReady(starting, stage, bootstraps); err != nil {
			return s.startError(starting, err)
		}
	}
	if accompanied, ok := cluster.As[worlds.Accompanied](s.members.Cluster); ok {
		if err := accompanied.AwaitCompanions(starting); err != nil {
			return fmt.Errorf("start the auxiliary services of %s: %w", s.trial.Target, err)
		}
	}
	preparesFirst := caller.TraitsOf(&s.trial.Target).PrepareChecksReadiness
	if preparesFirst {
		if err := s.unlessExited(starting, s.prepare); err != nil {
			return s.startError(starting, err)
		}
	}
	for !s.watch.restarts.settled() {
		if err := s.awaitReady(starting, s.trial.layout.stages[len(s.trial.layout.stages)-1], false); err != nil {
			return s.startError(starting, err)
		}
	}
	if err := s.watch.begin(); err != nil {
		return fmt.Errorf("start %s: %w", s.trial.Target, err)
	}
	s.took = time.Since(began)
	if !preparesFirst {
		if err := s.prepare(starting); err != nil {
			return fmt.Errorf("prepare %s: %w", s.trial.Target, err)
		}
	}
	if err := s.awaitHealth(starting); err != nil {
		return err
	}
	if err := s.settle(ctx); err != nil {
		return err
	}
	return s.clients.fits(ctx)
}

// startError returns the error of a cluster that has not become ready.
func (s *starter) startError(starting context.Context, err error) error {
	if timeout := context.Cause(starting); errors.Is(timeout, errNotReady) {
		err = s.watch.explainPolicies(s.watch.restarts.explain(err, timeout))
	}
	if problem := s.ports.stop(); problem != "" && errors.Is(err, errNotReady) {
		err = fmt.Errorf("%s: %w", problem, err)
	} else if errors.Is(err, errNotReady) && s.trial.isVirtual() {
		err = fmt.Errorf("%w%s", err, listening.ClosedAdvice(context.WithoutCancel(starting), s.members, s.trial.Target.Ports, s.trial.listenAdvice(s.embedded())))
	}
	logs := filepath.Join(s.trial.Dir, history.LogsDir)
	clientLogs, _ := filepath.Glob(filepath.Join(logs, "client-*.log"))
	if !s.trial.args.Temporary && (len(clientLogs) > 0 || !logsIn(s.trial.Dir).Empty()) {
		err = fmt.Errorf("%w; see %s", err, logs)
	}
	return fmt.Errorf("start %s: %w", s.trial.Target, err)
}

// prepare calls Target.Prepare, if there is one.
func (s *starter) prepare(ctx context.Context) error {
	if s.trial.Target.Prepare == nil {
		return nil
	}
	return s.guard.Do(ctx, "the target's Prepare", func(ctx context.Context) error { return s.trial.Target.Prepare(ctx, s.members) })
}

// settle makes durable what the nodes have written. Many a system writes its first files
// without a sync, and a real one is seldom as young as this when its power fails.
func (s *starter) settle(ctx context.Context) error {
	if !s.trial.harmsDisks(ctx) {
		return nil
	}
	for _, node := range s.members.Nodes() {
		if err := s.members.HarmDisk(ctx, node, cluster.Synced); err != nil {
			return err
		}
	}
	return nil
}

// startNodes starts those nodes at once.
func (s *starter) startNodes(ctx context.Context, nodes []cluster.Node) error {
	errs := make(chan error, len(nodes))
	for _, node := range nodes {
		go func() { errs <- s.members.Start(ctx, node) }()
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
		return fmt.Errorf("start %s: %w", s.trial.Target, first)
	}
	return fmt.Errorf("start %s: %w (and %s)", s.trial.Target, first, plural.Count(failed-1, "more node"))
}

// awaitReady returns nil when the stage is ready, after bootstrapping the cluster if that is due.
func (s *starter) awaitReady(ctx context.Context, stage stage, bootstraps bool) error {
	if stage.ready == nil && !bootstraps {
		return nil
	}
	return s.unlessExited(ctx, func(ctx context.Context) (err error) {
		if bootstraps {
			err = s.bootstrap(ctx)
		}
		if err == nil && stage.ready != nil {
			err = s.pollReady(ctx, stage)
		}
		return err
	})
}

// unlessExited calls await, and interrupts it with an error if a node exits and is not restarted.
func (s *starter) unlessExited(ctx context.Context, await func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ready := make(chan error, 1)
	go func() { ready <- await(ctx) }()
	select {
	case err := <-ready:
		return err
	case exit := <-s.watch.early:
		cancel()
		<-ready
		return exit
	}
}

// pollReady repeats the stage's readiness check until it succeeds or ctx ends. Unless the user has set
// the ready timeout, a check that uses up its time gets twice as much on the next attempt.
func (s *starter) pollReady(ctx context.Context, stage stage) error {
	const minPause, maxPause = 20 * time.Millisecond, 500 * time.Millisecond
	first := time.Now()
	retry := time.NewTicker(minPause)
	defer retry.Stop()
	progress := time.NewTicker(progressEvery)
	defer progress.Stop()
	nodes := time.Duration(s.trial.Nodes)
	timeout, longest := cmp.Or(nodes*s.trial.Timeouts.Ready, firstReadyTimeout), nodes*cmp.Or(s.trial.Timeouts.Ready, maxReadyTimeout)
	var last error
	for {
		began, allowed := time.Now(), timeout
		err := s.guard.Do(ctx, stage.what, func(ctx context.Context) error {
			attempt, cancel := context.WithTimeout(ctx, allowed)
			defer cancel()
			return stage.ready(attempt, s.members)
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
			err = fmt.Errorf("%w; the readiness check exceeded %s", err, s.trial.describeTimeout("Ready", longest/nodes))
		}
		last = err
		s.waiting.failed(err)
		if s.traced() {
			retry.Reset(min(max(time.Since(first)/4, minPause), maxPause))
		}
		select {
		case <-retry.C:
		case <-progress.C:
			s.waiting.report(err, 0) // Errors may also alternate.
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
	return ctx.Err() != nil && (errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx)))
}
