package rebuild

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"

	"github.com/rashomon-io/rashomon/internal/base/gocommand"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// processes are those that have a text in their environment.
func processes(text string) (found []string) {
	all, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range all {
		if environment, _ := os.ReadFile(path); strings.Contains(string(environment), text) {
			found = append(found, path)
		}
	}
	return found
}

// Who runs the command elsewhere than in its checkout has it built all the same.
func TestSources(t *testing.T) {
	here, err := listed(t.Context())
	must(t, err)
	t.Chdir(t.TempDir())
	there, err := Sources(t.Context())
	must(t, err)
	for _, root := range []string{here, there} {
		if _, err := os.Stat(filepath.Join(root, "cmd", "rashomon", "main.go")); err != nil {
			t.Error(err)
		}
	}
	if root, err := listed(t.Context()); err == nil || !strings.Contains(err.Error(), "release archive") || strings.Contains(err.Error(), "CGO_ENABLED") {
		t.Errorf("outside of any module, the sources are %s, %v", root, err)
	}
}

// Whoever interrupts a build is told so, and nothing of it is left. That holds for
// one who waits for another's build, too.
func TestInterruptedBuild(t *testing.T) {
	testtier.Full(t, "starts builds")
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	t.Setenv("GOCACHE", filepath.Join(cache, "go"))
	root, err := Sources(t.Context())
	must(t, err)
	program := Program{Path: Module + "/harness/cluster/docker/sidecar", In: root}
	interrupted := func(what string, under func() bool) {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		failed := make(chan error, 1)
		go func() {
			_, err := program.Build(ctx, Kind{GOOS: "linux", GOARCH: "riscv64"}, nil)
			failed <- err
		}()
		eventually.Holds(t, what, under)
		cancel()
		err := <-failed
		if !errors.Is(err, context.Canceled) || !strings.HasPrefix(err.Error(), "interrupted while building github.com/rashomon-io/rashomon/harness/cluster/docker/sidecar:") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: error %v", what, err)
		}
	}
	interrupted("the toolchain compiles", func() bool { return len(processes(cache)) > 1 })
	eventually.Holds(t, "no process is left", func() bool { return len(processes(cache)) == 0 })
	left, err := filepath.Glob(filepath.Join(cache, "rashomon", "*"))
	must(t, err)
	if len(left) != 1 || !strings.HasSuffix(left[0], ".lock") {
		t.Fatalf("there is left %q, want the lock", left)
	}
	unlock, err := gocommand.Lock(t.Context(), left[0])
	must(t, err)
	defer unlock()
	waiting := time.Now()
	interrupted("it waits", func() bool { return time.Since(waiting) > 3*gocommand.LockEvery })
}

// The toolchain is not asked again for the same executable, unless another one has built the
// program meanwhile.
func TestBuildsOnceForAnExecutable(t *testing.T) {
	testtier.Full(t, "builds a program")
	t.Setenv("GOCACHE", goCache(t))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	root, err := Sources(t.Context())
	must(t, err)
	program := Program{Path: Module + "/harness/cluster/docker/sidecar", In: root}
	build := func() (string, error) {
		clear(builds.paths) // as another process has it
		return program.Build(t.Context(), Kind{GOOS: runtime.GOOS, GOARCH: runtime.GOARCH}, nil)
	}
	path, err := build()
	must(t, err)
	t.Setenv("PATH", "")
	if again, err := build(); again != path || err != nil {
		t.Errorf("again: %s, %v, want %s", again, err, path)
	}
	must(t, os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
	if _, err := build(); !errors.Is(err, exec.ErrNotFound) {
		t.Errorf("after another's build: %v, want that there is no toolchain", err)
	}
}

// goCache is where the toolchain keeps what it compiles.
func goCache(t *testing.T) string {
	t.Helper()
	answer, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	must(t, err)
	return strings.TrimSpace(string(answer))
}

func TestComplaint(t *testing.T) {
	for output, want := range map[string]string{
		"go: downloading example.com/a v1.0.0\n# example.com/b\nb.go:1:2: no luck\nb.go:3:4: either\n": "b.go:1:2: no luck",
		"": "no error message",
	} {
		if got := complaint([]byte(output)); got != want {
			t.Errorf("%q: %q, want %q", output, got, want)
		}
	}
}

// What is built again is the package of the running binary, or of its tests.
func TestOwn(t *testing.T) {
	for built, want := range map[string]Program{
		"example.com/store/cmd/stored": {"example.com/store/cmd/stored", StartedIn, false},
		"example.com/store.test":       {"example.com/store", StartedIn, true},
	} {
		if got, err := ownOf(built); got != want || err != nil {
			t.Errorf("%s: %v, %v, want %v", built, got, err, want)
		}
	}
	if _, err := ownOf("command-line-arguments"); err == nil || !strings.Contains(err.Error(), "go run .") {
		t.Errorf("files without a package: %v", err)
	}
	if of, err := Own(t.Context(), Command); of.Path != Command || err != nil {
		t.Errorf("this module's own tests: %v, %v", of, err)
	}
}
