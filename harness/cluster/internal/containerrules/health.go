package containerrules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// The pause between two health checks grows with the time since the first, because each starts a process.
	minCheckPause = 200 * time.Millisecond
	maxCheckPause = 3 * time.Second
	// checkTimeout, checkInterval and checkRetries are Docker's defaults.
	checkTimeout  = 30 * time.Second
	checkInterval = 30 * time.Second
	checkRetries  = 3
)

// checked is the stage of a service that is healthy, or has turned out to have no health check.
const checked cluster.Stage = "checked"

var errNoCheck = errors.New("neither the service nor its image has a health check; add one, or use the condition service_started")

// check repeats a health check until it succeeds. As under Compose, a service that stays unhealthy fails
// only if another waits for it. An attempt that outlasts the Patience is still awaited, and so are the Retries.
func (s *Startup) check(name string, check cluster.Check) {
	if len(check.Command) == 0 {
		var err error
		check, err = s.imageCheck(name, check)
		if errors.Is(err, errNoCheck) && !s.awaited(name, cluster.Healthy) {
			s.reach(milestone{name, checked})
			return
		}
		if err != nil {
			s.abandon(name, "cannot become healthy: "+err.Error())
			return
		}
	}
	_, isCompanion := s.spec.Services.Companions[name]
	awaited := s.awaited(name, cluster.Healthy)
	failures := newStreak(check)
	for began := time.Now(); !s.hasReached(milestone{name, cluster.Completed}) && !s.hasReached(milestone{name, abandoned}); {
		attempt, cancel := context.WithTimeout(s.life, max(check.Timeout, checkTimeout))
		start := time.Since(began)
		err := s.world.Execute(attempt, name, check.Command)
		cancel()
		s.mu.Lock()
		s.unhealthy[name] = err
		begun := s.begun
		s.mu.Unlock()
		failures.add(start, time.Since(began))
		switch overdue := time.Since(began) >= check.Patience && failures.count >= check.Retries; {
		case err == nil:
			s.reach(milestone{name, cluster.Healthy})
			s.reach(milestone{name, checked})
			return
		case overdue && awaited:
			s.abandon(name, fmt.Sprintf("is not healthy after %s: %v", describeLimit(check), err))
			return
		case overdue && begun && !isCompanion:
			return
		}
		if !concurrently.Sleep(s.life, min(max(time.Since(began)/10, minCheckPause), maxCheckPause)) {
			return
		}
	}
}

// awaited reports whether some service starts only when the named one has reached a stage.
func (s *Startup) awaited(name string, stage cluster.Stage) bool {
	for _, after := range s.spec.Services.After {
		if after[name] == stage {
			return true
		}
	}
	return false
}

// imageCheck returns the HEALTHCHECK of a service's image, with the timing of overrides.
func (s *Startup) imageCheck(name string, overrides cluster.Check) (cluster.Check, error) {
	image, err := s.world.ImageCheck(s.life, name)
	if err != nil || len(image.Command) == 0 {
		return cluster.Check{}, cmp.Or(err, errNoCheck)
	}
	interval, retries := cmp.Or(overrides.Interval, image.Interval, checkInterval), cmp.Or(overrides.Retries, image.Retries, checkRetries)
	startPeriod := cmp.Or(overrides.StartPeriod, image.StartPeriod)
	return cluster.Check{
		Command: image.Command, Timeout: cmp.Or(overrides.Timeout, image.Timeout),
		Patience: startPeriod + interval*time.Duration(retries), StartPeriod: startPeriod, Interval: interval, Retries: retries,
	}, nil
}

// Healthy reports whether the health check of a node or companion has succeeded.
func (s *Startup) Healthy(name string) bool { return s.hasReached(milestone{name, cluster.Healthy}) }
