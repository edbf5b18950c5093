package docker

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// stableAfter is how long a restarted companion must run before the trial stops waiting for it.
	stableAfter = 5 * time.Second
	// settlePoll is how often begin looks for services that are being restarted.
	settlePoll = 50 * time.Millisecond
)

// restartPause returns the pause before the nth restart. It doubles from 0.1 to 3.2 seconds.
func restartPause(n int) time.Duration { return 100 * time.Millisecond << min(n-1, 5) }

func afterRestarts(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (start %d, the last allowed)", n+1)
}

// report prints a line of progress.
func (c *containers) report(format string, args ...any) {
	c.reporting.Lock()
	defer c.reporting.Unlock()
	if c.spec.Progress != nil {
		c.spec.Progress(fmt.Sprintf(format, args...))
	}
}

// restarting records that a companion has failed and will be restarted for the nth time.
func (c *company) restarting(name, failure string, n int) {
	c.mu.Lock()
	c.unsettled[name] = failure
	begun := c.begun
	c.mu.Unlock()
	if n == 1 || begun {
		c.report("auxiliary service %s %s; restarting it", name, failure)
	}
}

// settle records that a service is no longer being restarted.
func (c *company) settle(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.unsettled, name)
}

// nodeExited restarts a node that fails while the cluster starts, typically because a service that it
// needs is not up yet. It passes every other exit on to Spec.Exited.
func (c *company) nodeExited(name cluster.Node, status string) {
	c.mu.Lock()
	n := c.restarts[name] + 1
	restart := !c.begun && c.life.Err() == nil && status != lifecycle.Status(0) && n <= c.spec.Services.Restarts[name]
	if restart {
		c.restarts[name], c.unsettled[name] = n, "exited: "+status
	}
	c.mu.Unlock()
	if !restart {
		if c.spec.Exited != nil {
			c.spec.Exited(name, status)
		}
		return
	}
	if n == 1 {
		c.report("%s exited during startup: %s; restarting it", name, status)
	}
	c.running.Go(func() { // Start waits until this call has returned.
		if !concurrently.Sleep(c.life, restartPause(n)) {
			return
		}
		if err := c.Start(c.life, name); err != nil {
			c.lose(name, "failed to restart: "+err.Error())
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.restarts[name] == n { // It has not failed again already.
			delete(c.unsettled, name)
		}
	})
}

// begin waits until no service is being restarted, and ends the startup.
func (c *company) begin(ctx context.Context) error {
	for {
		c.mu.Lock()
		pending := slices.Sorted(maps.Keys(c.unsettled))
		c.begun = c.begun || len(pending) == 0
		c.mu.Unlock()
		if len(pending) == 0 || c.life.Err() != nil {
			return context.Cause(c.life)
		}
		if !concurrently.Sleep(ctx, settlePoll) {
			return fmt.Errorf("%s keeps failing: %w%s", pending[0], context.Cause(ctx), c.lastFailure(pending[0]))
		}
	}
}
