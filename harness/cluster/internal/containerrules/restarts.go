package containerrules

import (
	"cmp"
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
	// optionalRestarts is how many restarts in a row of an optional companion the trial waits for.
	optionalRestarts = 10
	// settlePoll is how often begin looks for services that are being restarted.
	settlePoll = 50 * time.Millisecond
)

func afterRestarts(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (start %d, the last allowed)", n+1)
}

// accompany runs a companion, once it may, for as long as its restart policy says.
func (s *Startup) accompany(name string) {
	if s.Await(s.life, name) != nil { // which has been reported
		return
	}
	defer s.settle(name)
	inRow := 0
	for start := 1; ; start++ {
		began := time.Now()
		failure, exited := s.runCompanion(name, start)
		ran := time.Since(began)
		if ran >= runpolicy.Stable {
			inRow = 0
		}
		inRow++
		if failure == "" {
			first := s.reach(milestone{name, cluster.Completed})
			if !s.restartsAfterSuccess(name) {
				return
			}
			if first && s.isJob(name, ran) {
				s.world.Report("auxiliary service %s has completed like a job, and is not restarted; Docker would repeat it", name)
				return
			}
		} else if !exited || start > s.spec.Services.Restarts[name] {
			s.abandon(name, failure+afterRestarts(start-1))
			return
		}
		s.restarting(name, cmp.Or(failure, "exited: "+lifecycle.Status(0)), inRow)
		if !concurrently.Sleep(s.life, runpolicy.Backoff(inRow)) {
			return
		}
	}
}

func (s *Startup) runCompanion(name string, start int) (failure string, exited bool) {
	var stable *time.Timer
	failure, exited = s.world.RunCompanion(s.life, name, start, func() {
		s.Started(name)
		stable = time.AfterFunc(stableAfter, func() { s.settle(name) })
	})
	if stable != nil {
		stable.Stop()
	}
	return failure, exited
}

// restartsAfterSuccess reports whether a companion is restarted after the exit status 0.
func (s *Startup) restartsAfterSuccess(name string) bool {
	policy, _ := runpolicy.ParseRestart(s.spec.Services.Companions[name].Restart) // An invalid one restarts nothing.
	return policy.OnSuccess
}

// isJob reports whether a companion that has completed may have set up data, which a second run would reset.
func (s *Startup) isJob(name string, ran time.Duration) bool {
	return s.awaited(name, cluster.Completed) || ran < stableAfter && !s.Healthy(name)
}

// restarting records that a companion has exited and will be restarted for the nth time in a row.
func (s *Startup) restarting(name, exit string, n int) {
	givenUp := s.spec.Services.Optional[name] && n > optionalRestarts
	if givenUp {
		s.abandon(name, exit)
	}
	if givenUp || s.hasReached(milestone{name, cluster.Completed}) {
		s.settle(name)
	} else {
		s.mu.Lock()
		s.unsettled[name] = exit
		s.mu.Unlock()
	}
	if n == 1 {
		s.world.Report("auxiliary service %s %s; restarting it", name, exit)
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
		s.lastExit[name] = status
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

// RestartsOf returns how often NodeExited has restarted a node, and the status of the last such exit.
func (s *Startup) RestartsOf(name cluster.Node) (n int, status string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.restarts[name], s.lastExit[name]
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
