package failedrun

import (
	"cmp"
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/inputs"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// finishBudget is how long a replay may go on after its debugger has left, which usually kills the process that it debugs.
const finishBudget = time.Minute

// Debug replays a simulated run until a node is about to run at the given time or later, and calls attach, which must
// attach a debugger to the process. When that has returned, Debug reports whether the replay has had the recorded history.
func (r *Run) Debug(node string, at time.Duration, attach func(inspect.Stopped) error) (same bool, err error) {
	c, err := r.Case()
	if err != nil {
		return false, err
	}
	binary, err := r.debuggable(c)
	if err != nil {
		return false, err
	}
	ctx, progress := r.ctx, r.options.Progress
	dir, err := os.MkdirTemp("", "rashomon-debug-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir) // It is temporary.
	// In a debugger, Ctrl-C stops the program, and must not end the replay.
	replaying, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	replayers, err := start(replaying, binary, c.Run.Manifest, progress, math.MaxInt64)
	if err != nil {
		return false, err
	}
	defer replayers.close()
	ended := make(chan error, 1)
	go func() {
		outcome, err := replayers.replayExactly(c, inspect.Plan{Stop: &inspect.Stop{Node: node, At: at, Dir: dir, Debugger: os.Getpid()}})
		outcome.Discard()
		ended <- err
	}()
	hide := replayers.progress.Time(fmt.Sprintf("replaying up to %.3f s", at.Seconds()), "%.0f s so far …")
	stopped, err := awaitStop(ctx, dir, ended)
	hide()
	if errors.Is(err, errNeverStopped) {
		return false, fmt.Errorf("%s does not run at %.3f s or later; choose an earlier time", node, at.Seconds())
	} else if err == nil {
		err = attach(stopped)
	}
	if err = errors.Join(err, os.RemoveAll(dir)); err != nil { // the removal releases a replay that still waits
		return false, err
	}
	select {
	case err := <-ended:
		return err == nil, nil
	case <-ctx.Done():
		return false, context.Cause(ctx)
	case <-time.After(finishBudget):
		return false, nil
	}
}

// debuggable returns the worker with which a debugger can read the most. Nodes that are Go packages are built without
// optimizations, if they still repeat the case then. They allocate differently, which changes some runs.
func (r *Run) debuggable(c *Case) (pool.Binary, error) {
	if err := r.Build(); err != nil {
		return pool.Binary{}, err
	}
	binary, progress := r.options.Worker, r.options.Progress
	hasPackages := slices.ContainsFunc([]string{codecoverage.File, sites.File}, func(name string) bool { // only those record their code
		_, err := os.Stat(filepath.Join(r.Dir, history.LogsDir, name))
		return err == nil
	})
	if _, err := os.Stat(filepath.Join(r.Dir, history.LogsDir, inputs.File)); err == nil && !hasPackages {
		return binary, errors.New("a debugger can attach only to nodes that are Go packages or functions, because the simulation itself traces other programs")
	}
	if _, ofTest := r.Test(); !hasPackages && ofTest {
		return binary, nil
	} else if !hasPackages {
		return worker.WithSymbols(r.ctx, binary, progress)
	}
	changed := binary
	changed.Env = append(slices.Clip(binary.Env), gobuild.UnoptimizedVariable+"=yes")
	replayers, err := start(r.ctx, changed, r.Manifest, progress, math.MaxInt64)
	if err != nil {
		return binary, err
	}
	defer replayers.close()
	hide := replayers.progress.Time("building the nodes without optimizations", "%.0f s so far …")
	outcome, err := replayers.replayExactly(c, inspect.Plan{})
	hide()
	outcome.Discard()
	if errors.Is(err, ErrDiffers) {
		fmt.Fprintln(progress, "the run does not repeat without optimizations, so some variables and lines are not available")
		return binary, nil
	}
	return changed, err
}

var errNeverStopped = errors.New("the replay has ended")

func awaitStop(ctx context.Context, dir string, ended <-chan error) (inspect.Stopped, error) {
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for {
		if stopped, ok := inspect.ReadStopped(dir); ok {
			return stopped, nil
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			return inspect.Stopped{}, context.Cause(ctx)
		case err := <-ended:
			return inspect.Stopped{}, cmp.Or(err, errNeverStopped)
		}
	}
}

// A PathRule says where the sources are that an executable names by a prefix.
type PathRule struct{ Prefix, Dir string }

// PathRules locates the modules of a simulated program, which is built with -trimpath. Longer prefixes come first.
func PathRules(executable string) (rules []PathRule) {
	info, err := buildinfo.ReadFile(executable)
	if err != nil {
		return nil
	}
	dirs := codecoverage.SourceDirs(executable)
	packages := slices.Sorted(maps.Keys(dirs))
	for _, module := range append(info.Deps, &info.Main) {
		prefix := module.Path
		if module.Version != "" && module.Version != "(devel)" {
			prefix += "@" + module.Version
		}
		for _, pkg := range packages {
			rest, inModule := strings.CutPrefix(pkg+"/", module.Path+"/")
			if root, found := strings.CutSuffix(dirs[pkg]+"/", "/"+rest); inModule && found {
				rules = append(rules, PathRule{prefix, root})
				break
			}
		}
	}
	slices.SortStableFunc(rules, func(a, b PathRule) int { return len(b.Prefix) - len(a.Prefix) })
	return rules
}
