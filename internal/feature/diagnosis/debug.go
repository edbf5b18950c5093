package diagnosis

import (
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/world/codecoverage"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// finishBudget is how long a replay may go on after its debugger has left, which usually kills the process that it debugs.
const finishBudget = time.Minute

// Debug replays a simulated case until a node is about to run at the given time or later, and calls attach, which must
// attach a debugger to the process. When that has returned, Debug reports whether the replay has had the recorded history.
func Debug(ctx context.Context, binary pool.Binary, c *Case, node string, at time.Duration, progress io.Writer, attach func(inspect.Stopped) error) (same bool, err error) {
	dir, err := os.MkdirTemp("", "rashomon-debug-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // It is temporary.
	// In a debugger, Ctrl-C stops the program, and must not end the replay.
	replaying, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	r, err := start(replaying, binary, c.Run.Manifest, progress, math.MaxInt64)
	if err != nil {
		return false, err
	}
	defer r.Close()
	ended := make(chan error, 1)
	go func() {
		outcome, err := r.replayExactly(c, inspect.Plan{Stop: &inspect.Stop{Node: node, At: at, Dir: dir, Debugger: os.Getpid()}})
		outcome.Discard()
		ended <- err
	}()
	hide := r.progress.Time(fmt.Sprintf("replaying up to %.3f s", at.Seconds()), "%.0f s so far …")
	stopped, err := awaitStop(ctx, dir, ended)
	if hide(); errors.Is(err, errNeverStopped) {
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
	case <-time.After(finishBudget):
		return false, nil
	}
}

// Unoptimized returns a worker whose nodes are built for a debugger, if those are Go packages that still repeat the case.
// They allocate differently, which changes some runs. Otherwise it returns the given worker and the reason.
func Unoptimized(ctx context.Context, binary pool.Binary, c *Case, progress io.Writer) (pool.Binary, error) {
	changed := binary
	changed.Env = append(slices.Clip(binary.Env), gobuild.UnoptimizedVariable+"=yes")
	r, err := start(ctx, changed, c.Run.Manifest, progress, math.MaxInt64)
	if err != nil {
		return binary, err
	}
	defer r.Close()
	defer r.progress.Time("building the nodes without optimizations", "%.0f s so far …")()
	outcome, err := r.replayExactly(c, inspect.Plan{})
	if err != nil {
		return binary, err
	}
	outcome.Discard()
	return changed, nil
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
			if err == nil {
				err = errNeverStopped
			}
			return inspect.Stopped{}, err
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
