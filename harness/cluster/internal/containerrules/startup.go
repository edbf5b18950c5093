// Package containerrules has the rules that the docker world and the simulation share: the order in which nodes and
// companions start, their health checks and restarts, and what an image's configuration means for a node.
package containerrules

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
)

// A World runs the programs of a [Startup].
type World struct {
	// StartNode starts a node that has failed during the startup.
	StartNode func(context.Context, cluster.Node) error
	// RunCompanion runs a companion until it exits or ctx ends, and calls started once it runs. Start counts from 1.
	// It returns how the run failed, if it did, and whether the program ran and exited.
	RunCompanion func(ctx context.Context, name string, start int, started func()) (failure string, exited bool)
	// Execute runs a health check beside a node or a companion.
	Execute func(ctx context.Context, name string, command []string) error
	// ImageCheck returns the HEALTHCHECK of a service's image, without a Patience. It has no Command if there is none.
	ImageCheck func(ctx context.Context, name string) (cluster.Check, error)
	// Report prints a line of progress.
	Report func(format string, args ...any)
}

// A Startup runs the companions of a cluster, and knows which services wait for which.
type Startup struct {
	spec    cluster.Spec
	world   World
	life    context.Context // until the first failure, or Dismiss
	end     context.CancelCauseFunc
	running sync.WaitGroup // companions and Checks

	mu      sync.Mutex
	reached map[milestone]chan struct{} // closed when it is
	// unsettled has the last failure of each service that is being restarted.
	unsettled map[string]string
	unhealthy map[string]error // the last failure of each Check
	restarts  map[cluster.Node]int
	lastExit  map[cluster.Node]string // the status before the last of those restarts
	begun     bool                    // the cluster has started, so nodes are no longer restarted or checked
}

// A milestone is what others wait for.
type milestone struct {
	name  string // of a node or companion
	stage cluster.Stage
}

// NewStartup returns a Startup in which nothing has started.
func NewStartup(spec cluster.Spec, world World) *Startup {
	s := &Startup{
		spec: spec, world: world, reached: map[milestone]chan struct{}{},
		unsettled: map[string]string{}, unhealthy: map[string]error{}, restarts: map[cluster.Node]int{},
		lastExit: map[cluster.Node]string{},
	}
	s.life, s.end = context.WithCancelCause(context.Background())
	return s
}

// at returns what is closed when the milestone is reached.
func (s *Startup) at(m milestone) chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reached[m] == nil {
		s.reached[m] = make(chan struct{})
	}
	return s.reached[m]
}

func (s *Startup) hasReached(m milestone) bool {
	select {
	case <-s.at(m):
		return true
	default:
		return false
	}
}

// reach wakes those that wait for the milestone, and reports whether it is new.
func (s *Startup) reach(m milestone) bool {
	reached := s.at(m)
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-reached:
		return false
	default:
		close(reached)
		return true
	}
}

// StartCompanions starts each companion as soon as it may.
func (s *Startup) StartCompanions() {
	for _, name := range slices.Sorted(maps.Keys(s.spec.Services.Companions)) {
		s.running.Go(func() { s.accompany(name) })
	}
}

// abandoned is the stage of an optional service that has failed.
const abandoned cluster.Stage = "abandoned"

// abandon ends the waits for a service that has failed, and the cluster too unless the service is optional.
func (s *Startup) abandon(name, how string) {
	if !s.spec.Services.Optional[name] {
		s.lose(name, how)
	} else if s.life.Err() == nil && s.reach(milestone{name, abandoned}) {
		s.world.Report("optional service %s %s; going on without it", name, how)
	}
}

// lose reports the first failure of a companion or of a node's Check, unless the cluster is closed.
func (s *Startup) lose(name, how string) {
	if s.life.Err() != nil {
		return
	}
	if s.spec.Lost != nil {
		s.spec.Lost(name, how)
	}
	s.end(fmt.Errorf("%s %s", name, how))
}

// Started records that a node or companion has started. After its first start, that begins its health check.
func (s *Startup) Started(name string) {
	check, is := s.spec.Services.Checks[name]
	if s.reach(milestone{name, cluster.Started}) && is {
		s.running.Go(func() { s.check(name, check) })
	}
}

// Await returns nil once a node or companion may start.
func (s *Startup) Await(ctx context.Context, name string) error {
	after := s.spec.Services.After[name]
	for _, other := range slices.Sorted(maps.Keys(after)) {
		if err := s.AwaitStage(ctx, other, after[other]); err != nil {
			return err
		}
	}
	return nil
}

// AwaitCompanions implements that of cluster.Accompanied.
func (s *Startup) AwaitCompanions(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(s.spec.Services.Companions)) {
		stage := cluster.Started
		if _, is := s.spec.Services.Checks[name]; is {
			stage = checked
		}
		if err := s.AwaitStage(ctx, name, stage); err != nil {
			return err
		}
	}
	return s.begin(ctx)
}

// AwaitStage returns nil once a node or companion has reached a stage.
func (s *Startup) AwaitStage(ctx context.Context, name string, stage cluster.Stage) error {
	m := milestone{name, stage}
	var completed chan struct{} // A job that has completed cannot become healthy, and need not.
	if m.stage == cluster.Healthy || m.stage == checked {
		completed = s.at(milestone{m.name, cluster.Completed})
	}
	select {
	case <-s.at(m):
		return nil
	case <-s.at(milestone{name, abandoned}):
		return nil
	case <-completed:
		return nil
	case <-s.life.Done():
		return context.Cause(s.life)
	case <-ctx.Done():
		if m.stage == checked {
			m.stage = cluster.Healthy
		}
		return fmt.Errorf("%s is not %s yet: %w%s", m.name, m.stage, context.Cause(ctx), s.LastFailure(m.name))
	}
}

// LastFailure returns the end of an error message about a service that has not come up.
func (s *Startup) LastFailure(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if failure := s.unsettled[name]; failure != "" {
		return fmt.Sprintf("; it last %s; see %s", failure, filepath.Join(s.spec.Logs, name))
	}
	if err := s.unhealthy[name]; err != nil {
		return fmt.Sprintf("; last health check: %v", err)
	}
	return ""
}

// Dismiss stops the companions and the checks. No failure is reported afterwards.
func (s *Startup) Dismiss() { s.end(lifecycle.ErrClosed) }

// Wait returns when they have ended.
func (s *Startup) Wait() { s.running.Wait() }
