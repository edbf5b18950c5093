package patch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// supported names the Go releases whose sources the edits are tested against. They are the keys of hashMatches.
const supported = "Go 1.26 and 1.27"

// An UnsupportedError means that the simulation does not support the selected Go toolchain, and that no other
// installed one can take its place.
type UnsupportedError struct {
	version string
	misfit  error // of an edit; nil if the release is unknown
}

// Reason is the error without its advice.
func (e *UnsupportedError) Reason() string {
	if e.misfit != nil {
		return fmt.Sprintf("the simulation cannot patch the runtime of %s (%v)", e.version, e.misfit)
	}
	return fmt.Sprintf("the simulation supports %s, but not %s", supported, e.version)
}

func (e *UnsupportedError) Error() string {
	return e.Reason() + "; use a world that runs in real time, upgrade Rashomon, or select a supported release with GOTOOLCHAIN"
}

// goEnv is the part of the output of go env that locates a toolchain.
type goEnv struct {
	GOROOT, GOVERSION, GOMODCACHE string
	// replaces is the version of the selected toolchain, if this is another one.
	replaces string
}

// chosen has the results of toolchainFor.
var chosen struct {
	sync.Mutex
	byKey        map[string]goEnv
	substitution string
}

// Check returns an [*UnsupportedError] if no toolchain can build the module in dir for the simulation. Another error
// means that the go command does not work there.
func Check(ctx context.Context, dir string) error {
	_, err := toolchainFor(ctx, dir)
	return err
}

// Substitution returns a sentence if this process has chosen another toolchain than the selected one, or else "".
func Substitution() string {
	chosen.Lock()
	defer chosen.Unlock()
	return chosen.substitution
}

// toolchainFor returns the toolchain that is selected in dir or, if the simulation does not support that one, the newest
// installed one that it supports and that the module accepts. It downloads no other toolchain.
func toolchainFor(ctx context.Context, dir string) (goEnv, error) {
	absolute, _ := filepath.Abs(dir) // The go command reports a bad directory.
	key := strings.Join([]string{absolute, os.Getenv("PATH"), os.Getenv("GOTOOLCHAIN"), os.Getenv("GOMODCACHE")}, "\n")
	chosen.Lock()
	defer chosen.Unlock()
	if env, found := chosen.byKey[key]; found {
		return env, nil
	}
	env, err := selectedIn(ctx, dir)
	if err != nil {
		return env, err
	}
	if unsupported := env.check(); unsupported != nil {
		other, found := env.substitute(ctx, dir)
		if !found {
			return env, unsupported
		}
		env = other
		chosen.substitution = fmt.Sprintf("using %s for the simulation, which does not support %s", env.GOVERSION, env.replaces)
	}
	if chosen.byKey == nil {
		chosen.byKey = map[string]goEnv{}
	}
	chosen.byKey[key] = env
	return env, nil
}

// selectedIn returns the toolchain that the go command selects in dir.
func selectedIn(ctx context.Context, dir string) (goEnv, error) {
	env, err := askGo(ctx, "go", dir, nil)
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return env, fmt.Errorf("%w (install Go, or use a release archive, which needs no toolchain)", err)
	case err != nil:
		return env, fmt.Errorf("find the Go toolchain: go env: %w", err)
	}
	return env, nil
}

// askGo runs go env with some further variables.
func askGo(ctx context.Context, goCommand, dir string, variables []string) (env goEnv, err error) {
	output, err := runGo(ctx, goCommand, dir, variables, "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE")
	if err == nil {
		err = json.Unmarshal(output, &env)
	}
	return env, err
}

func runGo(ctx context.Context, goCommand, dir string, variables []string, args ...string) ([]byte, error) {
	command := exec.CommandContext(ctx, goCommand, args...)
	command.Dir = dir
	command.Env = append(command.Environ(), variables...)
	output, err := command.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, bytes.TrimSpace(exit.Stderr))
	}
	return output, err
}

// release returns the version without the experiments that may follow it.
func (env goEnv) release() string {
	release, _, _ := strings.Cut(env.GOVERSION, " ")
	return release
}

// check returns an error unless the release is known and all edits fit it. Edits that fit another release may not be
// enough for it, and its seeds would silently stop repeating.
func (env goEnv) check() *UnsupportedError {
	if hashMatches[version.Lang(env.release())] == nil {
		return &UnsupportedError{version: env.GOVERSION}
	}
	_, err := env.harnessFiles()
	if err == nil {
		err = apply(map[string]string{}, programEdits, env.GOROOT)
	}
	if err != nil {
		return &UnsupportedError{version: env.GOVERSION, misfit: err}
	}
	return nil
}

// substitute returns the newest supported toolchain that can build the module in dir.
func (env goEnv) substitute(ctx context.Context, dir string) (newest goEnv, found bool) {
	itself := []string{"GOTOOLCHAIN=local", "GOROOT="}
	for _, goCommand := range env.installed() {
		other, err := askGo(ctx, goCommand, dir, itself)
		if err != nil || found && version.Compare(other.release(), newest.release()) <= 0 || other.check() != nil {
			continue
		}
		// This fails if go.mod or go.work requires a newer release.
		if _, err := runGo(ctx, goCommand, dir, itself, "list", "-m"); err == nil {
			other.replaces = env.GOVERSION
			newest, found = other, true
		}
	}
	return newest, found
}

// installed lists the go commands in PATH, and those of the toolchains that the go command has downloaded.
func (env goEnv) installed() (commands []string) {
	patterns := []string{filepath.Join(env.GOMODCACHE, "golang.org", "toolchain@*."+runtime.GOOS+"-"+runtime.GOARCH, "bin", "go")}
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		if filepath.IsAbs(dir) {
			patterns = append(patterns, filepath.Join(dir, "go"), filepath.Join(dir, "go1.*"))
		}
	}
	for _, pattern := range patterns {
		matches, _ := filepath.Glob(pattern) // A directory whose name is not a valid pattern is left out.
		commands = append(commands, matches...)
	}
	slices.Sort(commands)
	return slices.Compact(commands)
}
