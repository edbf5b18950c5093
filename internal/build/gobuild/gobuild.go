// Package gobuild builds the Go package of a [cluster.Program].
//
// Each invocation of rashomon or go test runs the go command once per package, so it always sees
// the current sources. Its worker processes are given [Environment] and use the same binaries,
// even if the sources change meanwhile.
//
// Binaries are kept in the user's cache directory, named by their contents. Beyond those in use,
// only the 20 most recently used are kept.
package gobuild

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/build/patch"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// An Error reports that a package cannot be built. Its text may have several lines.
type Error struct {
	Package string
	Err     error
}

func (e *Error) Error() string { return fmt.Sprintf("cannot build %s: %v", e.Package, e.Err) }

func (e *Error) Unwrap() error { return e.Err }

// A build is one package with everything that decides how it is compiled.
type build struct {
	source
	flags     []string // the user's, without -C
	simulated bool
	// containerArch, if not empty, asks for a static Linux binary of that GOARCH.
	containerArch string
}

// UnoptimizedVariable, if not empty, turns off optimizations in simulated programs, except in the standard library.
const UnoptimizedVariable = "RASHOMON_UNOPTIMIZED"

// architecture is the GOARCH of the binaries. Only a test changes it.
var architecture = runtime.GOARCH

// built holds the executables that this process has built or looked up, by key.
var built = struct {
	sync.Mutex
	paths map[string]string
}{paths: map[string]string{}}

// Executable builds program.Package and returns the absolute path of the binary, whose base name
// is the package's [Name]. A simulated binary has the patched runtime. Further calls for the same
// package and flags return at once. If the build takes seconds, that is reported to progress, which
// may be nil.
//
// Relative directories and import paths are resolved in the working directory, or in DIR if
// program.BuildFlags starts with "-C DIR". Executable must not be called in a synctest bubble.
func Executable(ctx context.Context, program cluster.Program, simulated bool, progress func(string)) (path string, err error) {
	return build{simulated: simulated}.executable(ctx, program, progress)
}

// ForContainer is like [Executable], but builds a static binary for Linux on the architecture.
func ForContainer(ctx context.Context, program cluster.Program, goarch string, progress func(string)) (path string, err error) {
	return build{containerArch: goarch}.executable(ctx, program, progress)
}

func (b build) executable(ctx context.Context, program cluster.Program, progress func(string)) (path string, err error) {
	if b.source, b.flags, err = locate(program); err == nil {
		if b.simulated && os.Getenv(UnoptimizedVariable) != "" {
			b.flags = append([]string{"-gcflags=all=-N -l", "-gcflags=std="}, b.flags...)
		}
		path, err = b.once(ctx, progress)
	}
	switch {
	case err == nil:
		return path, nil
	case ctx.Err() != nil:
		return "", fmt.Errorf("interrupted while building %s: %w", program.Package, context.Cause(ctx))
	case errors.Is(err, exec.ErrNotFound):
		err = errors.New("the Go toolchain is required; install Go or add go to PATH")
	}
	return "", &Error{program.Package, err}
}

// All calls [Executable] for each program that has a Package, until one fails.
func All(ctx context.Context, programs []cluster.Program, simulated bool, progress func(string)) error {
	for _, program := range programs {
		if program.Package == "" {
			continue
		}
		if _, err := Executable(ctx, program, simulated, progress); err != nil {
			return err
		}
	}
	return nil
}

// once returns the invocation's binary, and builds it if no process of the invocation has.
func (b build) once(ctx context.Context, progress func(string)) (string, error) {
	key := digest(fmt.Sprintf("%q %q %q %v%s", b.dir, b.pkg, b.flags, b.simulated, b.containerArch))
	built.Lock()
	defer built.Unlock()
	if path, ok := built.paths[key]; ok {
		return path, nil
	}
	disableTestCache()
	c, err := openCache()
	if err != nil {
		return "", err
	}
	path, ok := c.recorded(key)
	if !ok {
		if progress != nil {
			defer live.To(oneline.Func(progress)).Time("building "+b.String(), "%.0f s so far …")()
		}
		path, err = c.add(ctx, key, b.name(), func(work, output string) error { return b.compile(ctx, work, output) })
		if err != nil {
			return "", err
		}
	}
	built.paths[key] = path
	return path, nil
}

func (b build) String() string {
	if b.simulated {
		return b.name() + " for the simulation"
	}
	return b.name()
}

// compile writes the binary to output. Work is a directory that is kept for the next build.
func (b build) compile(ctx context.Context, work, output string) error {
	tmp := filepath.Join(work, "tmp")
	if err := os.MkdirAll(tmp, 0o755); err != nil {
		return err
	}
	defer gocommand.RemoveWork(tmp)
	g := goTool{path: "go", dir: b.dir, env: append(runenv.ForChildren(), "GOOS="+runtime.GOOS, "GOARCH="+architecture, "GOTMPDIR="+tmp)}
	if b.containerArch != "" {
		g.env = append(g.env, "GOOS=linux", "GOARCH="+b.containerArch, "CGO_ENABLED=0")
	}
	pkg, version, versioned := strings.Cut(b.pkg, "@")
	flags := b.flags
	if versioned {
		g.dir, g.env = filepath.Join(work, "module"), append(g.env, "GOWORK=off")
		if err := writeScratchModule(ctx, g, pkg, version); err != nil {
			return err
		}
		flags = append([]string{"-mod=mod", "-buildvcs=false"}, flags...)
	} else if err := b.check(); err != nil {
		return err
	}
	goflags, err := g.run(ctx, "env", "GOFLAGS")
	if err != nil {
		return err
	}
	flags = withAntithesis(string(goflags), flags)
	if b.simulated {
		if flags, err = simulationFlags(string(goflags), flags); err != nil {
			return err
		}
		toolchain, err := patch.ForProgram(ctx, g.dir)
		if err != nil {
			return err
		}
		g.path, g.env = toolchain.Go, slices.Concat(g.env, toolchain.Env, []string{"GOTOOLCHAIN=local"})
		flags = slices.Concat(toolchain.Flags, flags)
		packages, err := g.list(ctx, flags, pkg)
		if err == nil && onlySDKUsesCgo(packages) {
			g.env = append(g.env, "CGO_ENABLED=0")
			packages, err = g.list(ctx, flags, pkg)
		}
		if err == nil {
			flags, err = withCoverage(flags, packages, output)
		}
		if err != nil {
			return b.explain(err)
		}
	}
	if _, err := g.run(ctx, slices.Concat([]string{"build", "-o", output}, flags, []string{pkg})...); err != nil {
		return b.explain(err)
	}
	// For other packages than main, go build writes an archive.
	if info, err := os.Stat(output); err != nil || info.Mode()&0o100 == 0 {
		return errors.New("it is not a main package")
	}
	return nil
}

// disableTestCache keeps go test from caching the result of the running test, which depends on
// sources that are not compiled into it. Opening them would not be enough, because go test ignores
// files outside the test's module. It caches no result whose log of opened files is missing.
func disableTestCache() {
	if log := flag.Lookup("test.testlogfile"); log != nil && log.Value.String() != "" {
		os.Remove(log.Value.String())
	}
}

// A goTool runs the go command in one directory.
type goTool struct {
	path, dir string
	env       []string
}

// run returns the command's standard output, also if it fails. The error has its messages.
func (g goTool) run(ctx context.Context, args ...string) ([]byte, error) {
	command := gocommand.New(ctx, g.path, append(slices.Clip(g.env), "PWD="+g.dir), args...)
	var stderr bytes.Buffer
	command.Dir, command.Stderr = g.dir, &stderr
	output, err := command.Output()
	if _, ran := errors.AsType[*exec.ExitError](err); ran {
		err = errors.New(cmp.Or(messages(stderr.String()), "go "+args[0]+": "+err.Error()))
	}
	return output, err
}

// maxMessages is how many lines of the go command's output an error quotes.
const maxMessages = 12

// messages returns the first lines of the go command's output that describe a failure.
func messages(output string) string {
	var lines []string
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "go: downloading ") {
			lines = append(lines, fmt.Sprintf("%.500s", strings.TrimPrefix(line, "# ")))
		}
	}
	if more := len(lines) - maxMessages; more > 1 {
		lines = append(lines[:maxMessages], fmt.Sprintf("and %d more lines", more))
	}
	return strings.Join(lines, "\n\t")
}
