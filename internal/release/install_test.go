package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// These tests install the command in the two documented ways. They share the build cache and the
// module cache with other builds, because compiling the dependencies again would take minutes.

func TestArchive(t *testing.T) {
	testtier.Nightly(t, "builds a release archive")
	const version = "v1.2.3-rc.1"
	out := t.TempDir()
	must(t, release(t.Context(), options{version: version, platforms: []platform{{runtime.GOOS, runtime.GOARCH}}, out: out}, t.Output()))

	name := fmt.Sprintf("rashomon-%s-%s-%s", version, runtime.GOOS, runtime.GOARCH)
	want := fmt.Sprintf("%x  %s.tar.gz\n", sha256.Sum256([]byte(read(t, out, name+".tar.gz"))), name)
	if got := read(t, out, checksumsFile); got != want {
		t.Errorf("%s has %q, want %q", checksumsFile, got, want)
	}
	run(t, out, nil, "tar", "xzf", name+".tar.gz")
	if read(t, out, name, "LICENSE") != read(t, "../../LICENSE") {
		t.Error("the archive has another LICENSE")
	}
	// Without a go command, the binary cannot build anything from the sources on this machine.
	checkInstalled(t, filepath.Join(out, name, "rashomon"), version, []string{"PATH=" + t.TempDir()})
	if worldrules.Host.SimulatesPackages() {
		t.Run("go target file", func(t *testing.T) { checkGoTargetFile(t, filepath.Join(out, name, "rashomon")) })
	}
}

// checkGoTargetFile simulates a target file whose nodes are a Go package. It uses the archive's binary,
// because no other test builds the command with the whole overlay.
func checkGoTargetFile(t *testing.T, binary string) {
	file, err := filepath.Abs("../../examples/files/gostore.yaml")
	must(t, err)
	dir := t.TempDir()
	trial := []string{"--nemesis=powerloss:all", "--interval=1s", "--nodes=3", "--rate=50", "--duration=5s", "--seed=1"}
	run(t, dir, nil, binary, append([]string{"run", file, "--dir=correct"}, trial...)...)
	for _, args := range [][]string{
		append([]string{"run", file + ":sync=false", "--dir=broken"}, trial...),
		{"run", "--replay=broken", "--dir=replayed"},
	} {
		command := exec.CommandContext(t.Context(), binary, args...)
		command.Dir = dir
		if output, err := command.CombinedOutput(); command.ProcessState.ExitCode() != 1 {
			t.Fatalf("%s: %v, want a violation\n%s", command, err, output)
		}
	}
	for _, name := range []string{"history.jsonl", "nemesis.jsonl"} {
		if read(t, dir, "broken", name) != read(t, dir, "replayed", name) {
			t.Errorf("the replay has another %s", name)
		}
	}
}

func TestGoInstall(t *testing.T) {
	testtier.Nightly(t, "installs the command from a git repository")
	if _, err := exec.LookPath("git"); err != nil {
		testtier.Missing(t, err)
	}
	version := fmt.Sprintf("v0.0.1-test.%d", time.Now().UnixNano())
	repository, bin := t.TempDir(), t.TempDir()
	config := filepath.Join(t.TempDir(), "gitconfig")
	must(t, os.WriteFile(config, fmt.Appendf(nil, gitConfig, repository, rebuild.Module), 0o644))
	env := []string{"GIT_CONFIG_GLOBAL=" + config, "GIT_CONFIG_NOSYSTEM=1"}

	root, err := rebuild.Sources(t.Context())
	must(t, err)
	run(t, repository, env, "git", "init")
	run(t, repository, env, "git", "--work-tree", root, "add", "--all")
	run(t, repository, env, "git", "commit", "--message", "Copy the working tree")
	run(t, repository, env, "git", "tag", version)

	// Dependencies come from the module cache, and this module from the repository.
	run(t, root, nil, "go", "mod", "download")
	modules := goEnv(t, "GOMODCACHE")
	t.Cleanup(func() { removeFromModuleCache(t, modules, version) })
	env = append(env, "GOPROXY=file://"+filepath.Join(modules, "cache", "download"), "GONOPROXY="+rebuild.Module, "GONOSUMDB=*")
	// This module is compiled twice from a new directory, which is faster without optimization.
	env = append(env, "GOFLAGS=-modcacherw '-gcflags="+rebuild.Module+"/...=-N -l -dwarf=false'")
	run(t, bin, append(env, "GOBIN="+bin, "CGO_ENABLED=0"), "go", "install", "-ldflags=-s -w", rebuild.Command+"@"+version)

	// The binary must fetch its sources again after "go clean -modcache".
	must(t, os.RemoveAll(filepath.Join(modules, rebuild.Module+"@"+version)))
	checkInstalled(t, filepath.Join(bin, "rashomon"), version, env)
}

// gitConfig redirects this module's URL to a local repository, and allows no other kind of URL.
const gitConfig = `[url "file://%s"]
	insteadOf = https://%s
[protocol]
	allow = never
[protocol "file"]
	allow = always
[user]
	name = test
	email = test@example.com
`

// removeFromModuleCache removes a version of this module, and the clone that it came from.
func removeFromModuleCache(t *testing.T, modules, version string) {
	downloads := filepath.Join(modules, "cache", "download", rebuild.Module, "@v")
	paths, err := filepath.Glob(filepath.Join(downloads, version+".*"))
	must(t, err)
	clone := filepath.Join(modules, "cache", "vcs", fmt.Sprintf("%x", sha256.Sum256([]byte("git3:https://"+rebuild.Module))))
	// The go command writes the list of versions again when it needs it.
	for _, path := range append(paths, filepath.Join(downloads, "list"), clone, clone+".info", clone+".lock", filepath.Join(modules, rebuild.Module+"@"+version)) {
		must(t, os.RemoveAll(path))
	}
}

// checkInstalled runs an installed binary outside the checkout, with env added to its environment.
func checkInstalled(t *testing.T, binary, version string, env []string) {
	dir := t.TempDir()
	env = append(env, "GOCACHE="+goEnv(t, "GOCACHE"), "XDG_CACHE_HOME="+t.TempDir())
	if got := run(t, dir, env, binary, "version"); !strings.HasPrefix(got, "rashomon "+version+" ") {
		t.Errorf("version printed %q, want %s", got, version)
	}
	t.Run("sim", func(t *testing.T) {
		for _, name := range []string{"a", "b"} {
			output := run(t, dir, env, binary, "run", "raft", "--world=sim", "--nemesis=pause", "--seed=7", "--duration=5s", "--dir="+name)
			if strings.Contains(output, "not deterministic") {
				t.Fatal(output)
			}
		}
		if read(t, dir, "a", "history.jsonl") != read(t, dir, "b", "history.jsonl") {
			t.Error("one seed gave two histories")
		}
		if faults := read(t, dir, "a", "nemesis.jsonl"); !strings.Contains(faults, `"pause"`) || strings.Contains(faults, "skipped") {
			t.Errorf("want pauses that are not skipped, got:\n%s", faults)
		}
	})
	t.Run("docker", func(t *testing.T) {
		if err := docker.Contact(t.Context()); err != nil {
			testtier.Missing(t, err)
		}
		// The cache directory has the lock that keeps this run from pruning the images of other tests.
		cache, err := os.UserCacheDir()
		must(t, err)
		run(t, dir, append(env, "XDG_CACHE_HOME="+cache), binary, "run", "raft", "--world=docker", "--nodes=1", "--nemesis=none",
			"--warmup=500ms", "--duration=1s", "--recovery=500ms", "--timeout=5s", "--dir=docker")
		if !strings.Contains(read(t, dir, "docker", "history.jsonl"), `"ok"`) {
			t.Error("no operation succeeded")
		}
	})
}

// run runs a command, which must succeed, and returns its output.
func run(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), name, args...)
	command.Dir, command.Env = dir, append(os.Environ(), env...)
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, output)
	}
	return string(output)
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	return strings.TrimSpace(run(t, ".", nil, "go", "env", name))
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(text)
}
