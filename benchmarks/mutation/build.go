package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
)

// A builder compiles packages of this module with the edited libraries and the deterministic runtime.
type builder struct {
	dir       string // holds the binaries, and the go.mod file that selects the edited libraries
	toolchain overlay.Toolchain
}

func newBuilder(ctx context.Context) (builder, error) {
	modFile, err := os.ReadFile("go.mod")
	if _, missing := os.Stat("worker"); err != nil || missing != nil {
		return builder{}, fmt.Errorf("run this command in benchmarks/mutation, or use \"go run -C benchmarks/mutation .\"")
	}
	sums, err := os.ReadFile("go.sum")
	if err != nil {
		return builder{}, err
	}
	checkout, err := os.Getwd()
	if err != nil {
		return builder{}, err
	}
	cache, err := rebuild.Cache()
	if err != nil {
		return builder{}, err
	}
	cache = filepath.Join(cache, "mutation")
	b := builder{dir: filepath.Join(cache, fmt.Sprintf("build-%.8x", sha256.Sum256([]byte(checkout))))}
	if err := os.MkdirAll(b.dir, 0o755); err != nil {
		return b, err
	}
	for _, library := range libraries {
		dir, err := library.Copy(ctx, cache)
		if err != nil {
			return b, err
		}
		modFile = fmt.Appendf(modFile, "\nreplace %s => %q\n", library.Module, dir)
	}
	for name, text := range map[string][]byte{"go.mod": modFile, "go.sum": sums} {
		if err := os.WriteFile(filepath.Join(b.dir, name), text, 0o644); err != nil {
			return b, err
		}
	}
	b.toolchain, err = overlay.Prepare(ctx, ".")
	return b, err
}

// build runs "go verb args..." and returns the path of the resulting binary.
func (b builder) build(ctx context.Context, name, verb string, args ...string) (string, error) {
	binary := filepath.Join(b.dir, name)
	flags := []string{"-modfile", filepath.Join(b.dir, "go.mod"), "-buildvcs=false", "-ldflags=-s -w", "-o", binary}
	command := b.toolchain.Command(ctx, verb, append(flags, args...)...)
	command.Env = append(command.Env, "CGO_ENABLED=0", "GOWORK=off")
	if output, err := command.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", name, err, output)
	}
	return binary, nil
}
