package rebuild

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
)

// A Published is a server that is the program of a published module.
type Published struct {
	Name    string // the program's, such as "nats-server"
	Module  string // such as "github.com/nats-io/nats-server/v2"
	Version string // of the module, such as "2.12.1"
	// Main is the source of a main package that runs it; empty if the module's root is one.
	Main string
}

func (p Published) String() string { return p.Name + " " + p.Version }

// Path is where Build puts the program.
func (p Published) Path(goos, goarch string) string {
	cache, _ := os.UserCacheDir() // of which Build says that there is none
	return filepath.Join(cache, "rashomon", fmt.Sprintf("%s-%s-%s-%s", p.Name, p.Version, goos, goarch))
}

// Build builds the program, static, into the user's cache, unless it is there. Modules come
// from where the user's toolchain gets them. Progress may be nil.
func (p Published) Build(ctx context.Context, goos, goarch string, progress func(string)) (path string, err error) {
	if _, err := Cache(); err != nil {
		return "", err
	}
	path = p.Path(goos, goarch)
	if usercache.Hold(path) == nil {
		return path, nil
	}
	defer live.Step(progress, fmt.Sprintf("building %s with the Go toolchain", p))()
	unlock, err := gocommand.Lock(ctx, path+".lock")
	if err == nil {
		defer unlock()
		err = p.compile(ctx, goos, goarch, path)
	}
	switch {
	case ctx.Err() != nil:
		return "", fmt.Errorf("interrupted while building %s: %w", p, context.Cause(ctx))
	case errors.Is(err, exec.ErrNotFound):
		return "", fmt.Errorf("building %s requires the Go toolchain; install Go or add go to PATH", p)
	case err != nil:
		return "", fmt.Errorf("build %s: %w", p, err)
	}
	usercache.Trim(filepath.Dir(path))
	return path, usercache.Hold(path)
}

// compile builds in a module of its own, which requires the server's. The lock must be held.
func (p Published) compile(ctx context.Context, goos, goarch, path string) error {
	if _, err := os.Stat(path); err == nil { // another process has built it
		return nil
	}
	work := path + ".work" // what is there was left by a harness that was killed
	if err := errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o755)); err != nil {
		return err
	}
	defer gocommand.RemoveWork(work)
	err := os.WriteFile(filepath.Join(work, "go.mod"), []byte("module server\n"), 0o644)
	what := p.Module
	if p.Main != "" {
		what = "."
		err = cmp.Or(err, os.WriteFile(filepath.Join(work, "main.go"), []byte(p.Main), 0o644))
	}
	if err != nil {
		return err
	}
	env := append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch, "GOTMPDIR="+work, "GOWORK=off")
	if err := toolchain(ctx, "go", env, "get", "-C", work, p.Module+"@v"+p.Version); err != nil {
		return err
	}
	built := filepath.Join(work, "server")
	if err := toolchain(ctx, "go", env, "build", "-C", work, "-mod=mod", "-buildvcs=false", "-ldflags=-s -w", "-o", built, what); err != nil {
		return err
	}
	return os.Rename(built, path)
}
