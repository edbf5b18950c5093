package containerrules

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

const (
	// stableAfter is how long a restarted companion must run before the trial stops waiting for it.
	stableAfter = 5 * time.Second
	// settlePoll is how often begin looks for services that are being restarted.
	settlePoll = 50 * time.Millisecond
)

func afterRestarts(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (start %d, the last allowed)", n+1)
}

// restarting records that a companion has failed and will be restarted for the nth time.
func (s *Startup) restarting(name, failure string, n int) {
	s.mu.Lock()
	s.unsettled[name] = failure
	begun := s.begun
	s.mu.Unlock()
	if n == 1 || begun {
		s.world.Report("auxiliary service %s %s; restarting it", name, failure)
	}
}

// settle records that a service is no longer being restarted.
func (s *Startup) settle(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.unsettled, name)
}

// NodeExited restarts a node that fails while the cluster starts, typically because a service that it
// needs is not up yet. It passes every other exit on to Spec.Exited.
func (s *Startup) NodeExited(name cluster.Node, status string) {
	s.mu.Lock()
	n := s.restarts[name] + 1
	restart := !s.begun && s.life.Err() == nil && status != lifecycle.Status(0) && n <= s.spec.Services.Restarts[name]
	if restart {
		s.restarts[name], s.unsettled[name] = n, "exited: "+status
	}
	s.mu.Unlock()
	if !restart {
		if s.spec.Exited != nil {
			s.spec.Exited(name, status)
		}
		return
	}
	if n == 1 {
		s.world.Report("%s exited during startup: %s; restarting it", name, status)
	}
	s.running.Go(func() { // Start waits until this call has returned.
		if !concurrently.Sleep(s.life, runpolicy.Backoff(n)) {
			return
		}
		if err := s.world.StartNode(s.life, name); err != nil {
			s.lose(name, "failed to restart: "+err.Error())
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.restarts[name] == n { // It has not failed again already.
			delete(s.unsettled, name)
		}
	})
}

// begin waits until no service is being restarted, and ends the startup.
func (s *Startup) begin(ctx context.Context) error {
	for {
		s.mu.Lock()
		pending := slices.Sorted(maps.Keys(s.unsettled))
		s.begun = s.begun || len(pending) == 0
		s.mu.Unlock()
		if len(pending) == 0 || s.life.Err() != nil {
			return context.Cause(s.life)
		}
		if !concurrently.Sleep(ctx, settlePoll) {
			return fmt.Errorf("%s keeps failing: %w%s", pending[0], context.Cause(ctx), s.LastFailure(pending[0]))
		}
	}
}
