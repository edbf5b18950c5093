// Package starting brings up the cluster of a trial: it starts the nodes stage by stage, and waits until they serve.
package starting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/programs"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// awaitHealth returns nil once every node passes the health check of its role.
func (s *Starter) awaitHealth(ctx context.Context) error {
	for _, health := range s.Health {
		healthy := func(_ context.Context, c cluster.Cluster) error {
			ctx, cancel := context.WithTimeout(ctx, recovery.HealthTimeout)
			defer cancel()
			return concurrently.Each(health.Nodes, func(node cluster.Node) error { return health.Check(ctx, c, node) })
		}
		if err := s.pollReady(ctx, Stage{What: health.What, Ready: healthy}); err != nil {
			return s.startError(ctx, err)
		}
	}
	return nil
}

// A Stage is nodes that are started together, and what is then waited for.
type Stage struct {
	Nodes []cluster.Node
	What  string                                       // ready is, for who reads errors
	Ready func(context.Context, cluster.Cluster) error // nil: for nothing
}

// ErrNotReady is wrapped by the error of a cluster that has not become ready in time.
var ErrNotReady = errors.New("not ready")

const (
	firstReadyTimeout = 500 * time.Millisecond // for the whole cluster
	maxReadyTimeout   = 10 * time.Second       // per node
	// followersStayUp is how long no node may exit after only the leader has answered. A follower that has failed to join
	// may still accept connections while it shuts down, and a container's exit is reported late.
	followersStayUp = time.Second
)

// A Starter brings up one cluster.
type Starter struct {
	Name   string // of the target
	Stages []Stage
	Health []HealthCheck
	Ports  []string
	// LeaderOnly means that the readiness checks get no answer from the other nodes.
	LeaderOnly bool
	// Bootstrap and Prepare are those of the target, and nil if they are not due. PreparesFirst means that Prepare is the last
	// part of the readiness check, so nodes may still be restarted during it.
	Bootstrap     func(context.Context, cluster.Cluster, io.Writer) error
	Prepare       func(context.Context, cluster.Cluster) error
	PreparesFirst bool
	// Fits returns an error if the target's clients cannot run the workload.
	Fits       func(context.Context) error
	HarmsDisks func(context.Context) bool

	// Dir is the run directory as the user knows it, and Files its name inside the world. Errors do not name a Temporary one.
	Dir, Files string
	Temporary  bool
	Limits     limits.Limits
	Progress   io.Writer
	// ListenAdvice says what to do if no simulated node listens on a port, which is "" for the main one.
	ListenAdvice func(port string) string

	Members  *membership.Cluster
	Programs *programs.Programs
	Watch    *exits.Watch
	Guard    *guard.Guard
	Waiting  *Wait

	// Took is set to the time until the cluster served.
	Took time.Duration

	portWatch *portWatch
}

// A HealthCheck is that of the nodes of one role.
type HealthCheck struct {
	What  string // names the check in errors
	Nodes []cluster.Node
	Check func(context.Context, cluster.Cluster, cluster.Node) error
}

// Start brings up every node, waits until the target serves, and prepares it.
func (s *Starter) Start(ctx context.Context) error {
	began := time.Now()
	tooLate := fmt.Errorf("%w within %s", ErrNotReady, s.Limits.Describe("Start", s.Limits.Start))
	starting, cancel := context.WithTimeoutCause(ctx, s.Limits.Start, tooLate)
	defer cancel()
	if err := s.Fits(ctx); err != nil { // as far as Open needs no node
		return err
	}
	s.portWatch = watchPorts(starting, s.Members.Cluster, func(problem string) { s.Waiting.Logf("%s", problem) })
	defer s.portWatch.stop()
	s.Watch.AllowRestarts(starting)
	defer func() {
		cancel()
		s.Watch.StopRestarts()
	}()
	for i, stage := range s.Stages {
		if err := s.startNodes(starting, stage.Nodes); err != nil {
			return err
		}
		bootstraps := s.Bootstrap != nil && i == len(s.Stages)-1
		if err := s.awaitReady(starting, stage, bootstraps); err != nil {
			return s.startError(starting, err)
		}
	}
	if accompanied, ok := cluster.As[worlds.Accompanied](s.Members.Cluster); ok {
		if err := accompanied.AwaitCompanions(starting); err != nil {
			return fmt.Errorf("start the auxiliary services of %s: %w", s.Name, err)
		}
	}
	if s.PreparesFirst {
		if err := s.unlessExited(starting, s.prepare); err != nil {
			return s.startError(starting, err)
		}
	}
	if err := s.awaitAllUp(starting); err != nil {
		return s.startError(starting, err)
	}
	if err := s.Watch.Begin(); err != nil {
		return fmt.Errorf("start %s: %w", s.Name, err)
	}
	s.Took = time.Since(began)
	if !s.PreparesFirst {
		if err := s.prepare(starting); err != nil {
			return fmt.Errorf("prepare %s: %w", s.Name, err)
		}
	}
	if err := s.awaitHealth(starting); err != nil {
		return err
	}
	if err := s.settle(ctx); err != nil {
		return err
	}
	return s.Fits(ctx)
}

// awaitAllUp repeats the last readiness check for as long as nodes exit and are restarted.
func (s *Starter) awaitAllUp(ctx context.Context) error {
	for {
		if s.LeaderOnly && s.Watch.Nodes > 1 {
			concurrently.Sleep(ctx, followersStayUp)
		}
		if s.Watch.Settled() {
			return nil
		}
		if err := s.awaitReady(ctx, s.Stages[len(s.Stages)-1], false); err != nil {
			return err
		}
	}
}

// startError returns the error of a cluster that has not become ready.
func (s *Starter) startError(starting context.Context, err error) error {
	if timeout := context.Cause(starting); errors.Is(timeout, ErrNotReady) {
		err = s.Watch.ExplainTimeout(err, timeout)
	}
	if problem := s.portWatch.stop(); problem != "" && errors.Is(err, ErrNotReady) {
		err = fmt.Errorf("%s: %w", problem, err)
	} else if errors.Is(err, ErrNotReady) && s.Limits.Virtual {
		err = fmt.Errorf("%w%s", err, listening.ClosedAdvice(context.WithoutCancel(starting), s.Members, s.Ports, s.ListenAdvice))
	}
	logs := filepath.Join(s.Dir, history.LogsDir)
	clientLogs, _ := filepath.Glob(filepath.Join(logs, "client-*.log"))
	if !s.Temporary && (len(clientLogs) > 0 || !logwatch.In(s.Dir).Empty()) {
		err = fmt.Errorf("%w; see %s", err, logs)
	}
	return fmt.Errorf("start %s: %w", s.Name, err)
}

// prepare calls Prepare, if there is one.
func (s *Starter) prepare(ctx context.Context) error {
	if s.Prepare == nil {
		return nil
	}
	return s.Guard.Do(ctx, "the target's Prepare", func(ctx context.Context) error { return s.Prepare(ctx, s.Members) })
}

// settle makes durable what the nodes have written. Many a system writes its first files
// without a sync, and a real one is seldom as young as this when its power fails.
func (s *Starter) settle(ctx context.Context) error {
	if !s.HarmsDisks(ctx) {
		return nil
	}
	for _, node := range s.Members.Nodes() {
		if err := s.Members.HarmDisk(ctx, node, cluster.Synced); err != nil {
			return err
		}
	}
	return nil
}

// startNodes starts those nodes at once.
func (s *Starter) startNodes(ctx context.Context, nodes []cluster.Node) error {
	errs := make(chan error, len(nodes))
	for _, node := range nodes {
		go func() { errs <- s.Members.Start(ctx, node) }()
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
		return fmt.Errorf("start %s: %w", s.Name, first)
	}
	return fmt.Errorf("start %s: %w (and %s)", s.Name, first, plural.Count(failed-1, "more node"))
}

// awaitReady returns nil when the stage is ready, after bootstrapping the cluster if that is due.
func (s *Starter) awaitReady(ctx context.Context, stage Stage, bootstraps bool) error {
	if stage.Ready == nil && !bootstraps {
		return nil
	}
	return s.unlessExited(ctx, func(ctx context.Context) (err error) {
		if bootstraps {
			err = s.bootstrap(ctx)
		}
		if err == nil && stage.Ready != nil {
			err = s.pollReady(ctx, stage)
		}
		return err
	})
}

// unlessExited calls await, and interrupts it with an error if a node exits and is not restarted.
func (s *Starter) unlessExited(ctx context.Context, await func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ready := make(chan error, 1)
	go func() { ready <- await(ctx) }()
	select {
	case err := <-ready:
		return err
	case exit := <-s.Watch.Early():
		cancel()
		<-ready
		return exit
	}
}

// pollReady repeats the stage's readiness check until it succeeds or ctx ends. Unless the user has set
// the ready timeout, a check that uses up its time gets twice as much on the next attempt.
func (s *Starter) pollReady(ctx context.Context, stage Stage) error {
	const minPause, maxPause = 20 * time.Millisecond, 500 * time.Millisecond
	first := time.Now()
	retry := time.NewTicker(minPause)
	defer retry.Stop()
	progress := time.NewTicker(limits.Silence)
	defer progress.Stop()
	nodes := time.Duration(s.Watch.Nodes)
	timeout, longest := cmp.Or(nodes*s.Limits.Requested.Ready, firstReadyTimeout), nodes*cmp.Or(s.Limits.Requested.Ready, maxReadyTimeout)
	var last error
	for {
		began, allowed := time.Now(), timeout
		err := s.Guard.Do(ctx, stage.What, func(ctx context.Context) error {
			attempt, cancel := context.WithTimeout(ctx, allowed)
			defer cancel()
			return stage.Ready(attempt, s.Members)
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
			err = fmt.Errorf("%w; the readiness check exceeded %s", err, s.Limits.Describe("Ready", longest/nodes))
		}
		last = err
		s.Waiting.Failed(err)
		if s.Programs.Traced() {
			retry.Reset(min(max(time.Since(first)/4, minPause), maxPause))
		}
		select {
		case <-retry.C:
		case <-progress.C:
			s.Waiting.report(err, 0) // Errors may also alternate.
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
