// Package antithesis runs a test suite that was written for Antithesis as the drivers of a trial.
package antithesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/commands"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// Dir has a directory for each test template, in any container.
const Dir = "/opt/antithesis/test/v1"

// DefaultTimeout limits a command.
const DefaultTimeout = 5 * time.Minute

// A Suite is the test commands in the containers of a cluster.
type Suite struct {
	Services cluster.Services
	Timeout  time.Duration
	Role     string // of the nodes that run the workload, if any
}

// containers returns the names of the nodes and companions.
func (s Suite) containers(c cluster.Cluster) []string {
	return slices.Concat(c.Nodes(), slices.Sorted(maps.Keys(s.Services.Companions)))
}

var setupComplete = regexp.MustCompile(`"antithesis_setup"\s*:\s*\{(?s:.*?)"status"\s*:\s*"complete"`)

// Ready returns nil once a container has said that the set-up is complete.
func (s Suite) Ready(ctx context.Context, c cluster.Cluster) error {
	complete, err := hasReported(ctx, c, s.containers(c), setupComplete.Match)
	if err == nil && !complete {
		return errors.New("no container has reported that the set-up is complete (antithesis_setup)")
	}
	return err
}

// hasReported reports whether the SDK in one of the containers has written a line that matches.
func hasReported(ctx context.Context, c cluster.Cluster, containers []string, matches func([]byte) bool) (bool, error) {
	host, err := commands.HostOf(c)
	if err != nil {
		return false, err
	}
	env := runenv.Of(c)
	if env == nil {
		return false, errors.New("an Antithesis suite needs a trial")
	}
	if err := host.CollectAssertions(ctx); err != nil {
		return false, err
	}
	for _, name := range containers {
		for _, file := range logs.AntithesisFiles(filepath.Join(env.Logs, name)) {
			output, err := os.ReadFile(file)
			if err != nil {
				return false, err
			}
			if slices.ContainsFunc(bytes.Split(output, []byte("\n")), matches) {
				return true, nil
			}
		}
	}
	return false, nil
}

// Plan is a [drivers.Source]. It chooses one template, and a way to run that. Without any, the entry points are the workload.
func (s Suite) Plan(ctx context.Context, c cluster.Cluster, random *rand.Rand) (drivers.Plan, error) {
	host, err := commands.HostOf(c)
	if err != nil {
		return drivers.Plan{}, err
	}
	all := templates{}
	for _, container := range s.containers(c) {
		files, err := host.Executables(ctx, container, Dir)
		if err != nil {
			return drivers.Plan{}, fmt.Errorf("list the test commands of %s: %w", container, err)
		}
		for _, file := range files {
			all.add(file, s.driver(host, container, file, slices.Contains(c.Nodes(), container)))
		}
	}
	plan := s.entryPointPlan(c)
	if len(all) > 0 {
		plan, err = all.plan(random)
	}
	plan.Health = map[cluster.Node]func(context.Context) error{}
	for _, node := range c.Nodes() {
		if check := s.Services.Checks[node].Command; len(check) > 0 {
			plan.Health[node] = func(ctx context.Context) error { return runHealthCheck(ctx, host, node, check) }
		}
	}
	return plan, err
}

// driver returns the driver that runs a file below Dir.
func (s Suite) driver(host commands.Host, container, file string, onNode bool) drivers.Driver {
	run := func(ctx context.Context, call drivers.Call) error {
		err := host.RunIn(ctx, container, commands.Command{Args: []string{path.Join(Dir, file)}, Env: call.Env()}, call.Output)
		if code := drivers.ExitCode(err); onNode && err != nil && (code < 0 || code == commands.Killed || call.Cluster.State(container) != cluster.Running) {
			return drivers.Interrupted{Err: err}
		}
		return drivers.OfCommand(err)
	}
	return drivers.Driver{Name: file, Run: run, Timeout: s.Timeout, Checks: true, Contained: true}
}

func runHealthCheck(ctx context.Context, host commands.Host, node cluster.Node, check []string) error {
	if err := host.RunIn(ctx, node, commands.Command{Args: check}, io.Discard); err != nil {
		return fmt.Errorf("its health check (%s) failed: %w", strings.Join(check, " "), err)
	}
	return nil
}
