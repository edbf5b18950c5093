package harness

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// MaxStartRestarts is the limit of Target.StartRestarts.
const MaxStartRestarts = 100

// restartPause returns the pause before a node's nth restart. It doubles from 0.1 to 3.2 seconds.
func restartPause(n int) time.Duration { return 100 * time.Millisecond << min(n-1, 5) }

// startRestarts is the state of Target.StartRestarts. Nothing is restarted in its zero value.
type startRestarts struct {
	mu         sync.Mutex
	starting   context.Context // nil unless nodes may be restarted
	counts     map[cluster.Node]int
	lastExit   string        // why the node that exited last did so
	unverified bool          // a node has exited since the last call of settled
	pending    int           // restarts that have not been carried out yet
	done       chan struct{} // closed when pending drops to zero
}

// allow lets nodes be restarted until ctx ends or settled returns true.
func (s *startRestarts) allow(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.starting, s.counts = ctx, map[cluster.Node]int{}
}

// restartEarly restarts a node that has exited, and reports whether that is still allowed.
func (w *watch) restartEarly(node cluster.Node, status string) bool {
	s := &w.restarts
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx := s.starting
	if ctx == nil || ctx.Err() != nil || s.counts[node] >= w.trial.Target.StartRestarts {
		return false
	}
	s.counts[node]++
	n := s.counts[node]
	if s.pending++; s.pending == 1 {
		s.done = make(chan struct{})
	}
	s.unverified = true
	s.lastExit = fmt.Sprintf("%s (%s): %s", node, status, w.logs.Excerpt(node))
	w.excuse(node)
	w.trial.tell("%s exited during startup (%s); restart %d of at most %d", node, status, n, w.trial.Target.StartRestarts)
	go func() { // Start waits until the call that reports the exit has returned.
		if rest(ctx, restartPause(n)) {
			if err := w.members.Start(ctx, node); err != nil && ctx.Err() == nil {
				w.crashed(node, fmt.Sprintf("%s, and could not be restarted: %v", status, err))
			}
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.pending--; s.pending == 0 {
			close(s.done)
		}
	}()
	return true
}

// settled waits for pending restarts. It reports whether no node has exited since the previous call,
// and in that case allows no more restarts.
func (s *startRestarts) settled() bool {
	s.mu.Lock()
	settled, done := !s.unverified, s.done
	if s.unverified = false; settled {
		s.starting = nil
	}
	s.mu.Unlock()
	if done != nil {
		<-done
	}
	return settled
}

// explain adds the exits of restarted nodes to the error of a start that timed out. A refused
// connection only follows from those, so it is left out.
func (s *startRestarts) explain(err, timeout error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.counts) == 0 {
		return err
	}
	var exits []string
	for _, node := range slices.Sorted(maps.Keys(s.counts)) {
		exits = append(exits, fmt.Sprintf("%s exited %s", node, plural.Count(s.counts[node], "time")))
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		err = timeout
	}
	return fmt.Errorf("%w; %s; the last to exit was %s", err, plural.And(exits), s.lastExit)
}

// stop allows no more restarts, and waits for pending ones.
func (s *startRestarts) stop() {
	for !s.settled() {
	}
}
