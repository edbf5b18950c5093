package docker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/moby/moby/client"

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
// only if another waits for it. An attempt that outlasts the Patience is still awaited.
func (c *company) check(name string, id func() string, check cluster.Check) {
	if len(check.Command) == 0 {
		var err error
		check, err = c.engine.imageCheck(c.life, id(), check)
		if errors.Is(err, errNoCheck) && !c.awaitedHealthy(name) {
			c.reach(milestone{name, checked})
			return
		}
		if err != nil {
			c.lose(name, "cannot become healthy: "+err.Error())
			return
		}
	}
	_, isCompanion := c.spec.Services.Companions[name]
	awaited := c.awaitedHealthy(name)
	for began := time.Now(); !c.hasReached(milestone{name, cluster.Completed}); {
		err := c.engine.execute(c.life, id(), check.Command, max(check.Timeout, checkTimeout))
		c.mu.Lock()
		c.unhealthy[name] = err
		begun := c.begun
		c.mu.Unlock()
		switch overdue := time.Since(began) >= check.Patience; {
		case err == nil:
			c.reach(milestone{name, cluster.Healthy})
			c.reach(milestone{name, checked})
			return
		case overdue && awaited:
			c.lose(name, fmt.Sprintf("is not healthy after %v: %v", check.Patience, err))
			return
		case overdue && begun && !isCompanion:
			return
		}
		if !concurrently.Sleep(c.life, min(max(time.Since(began)/10, minCheckPause), maxCheckPause)) {
			return
		}
	}
}

// awaitedHealthy reports whether some service starts only when the named one is healthy.
func (c *company) awaitedHealthy(name string) bool {
	for _, after := range c.spec.Services.After {
		if after[name] == cluster.Healthy {
			return true
		}
	}
	return false
}

// imageCheck returns the HEALTHCHECK that a container has from its image, with the timing of overrides.
func (e *engine) imageCheck(ctx context.Context, id string, overrides cluster.Check) (cluster.Check, error) {
	inspected, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return cluster.Check{}, err
	}
	config := inspected.Container.Config
	if config == nil || config.Healthcheck == nil || len(config.Healthcheck.Test) < 2 {
		return cluster.Check{}, errNoCheck
	}
	health := config.Healthcheck
	interval, retries := cmp.Or(overrides.Interval, health.Interval, checkInterval), cmp.Or(overrides.Retries, health.Retries, checkRetries)
	check := cluster.Check{
		Command: health.Test[1:], Timeout: cmp.Or(overrides.Timeout, health.Timeout),
		Patience: cmp.Or(overrides.StartPeriod, health.StartPeriod) + interval*time.Duration(retries),
	}
	if health.Test[0] == "CMD-SHELL" {
		check.Command = slices.Concat([]string{"/bin/sh", "-c"}, check.Command)
	}
	return check, nil
}

// execute runs a command in a container. If it fails, the error has the start of its output.
func (e *engine) execute(ctx context.Context, id string, command []string, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var output bytes.Buffer
	status, err := e.exec(ctx, id, command, &output, &output)
	if err == nil && status != 0 {
		err = fmt.Errorf("%q: exit status %d: %.200s", command, status, bytes.TrimSpace(output.Bytes()))
	}
	return err
}
