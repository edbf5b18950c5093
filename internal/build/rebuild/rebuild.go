// Package rebuild has the Go toolchain build the running program again, for another
// platform or with another runtime; and servers of published modules, in any version.
package rebuild

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
)

// Module is the path of this module.
const Module = "github.com/rashomon-io/rashomon"

// Command has all built-in targets.
const Command = Module + "/cmd/rashomon"

// StartedIn is where this program was started: of a test, the directory of its package. Set
// it before the working directory changes.
var StartedIn = "."

// A Program is a package that the Go toolchain can build.
type Program struct {
	Path string // as it is imported, or the absolute path of its only source file
	In   string // a directory of the module that has it, or requires it
	Test bool   // the binary is that of its tests
}

// A Kind is what a program is built for.
type Kind struct {
	Purpose      string // such as "for containers"
	GOOS, GOARCH string
	Flags        []string // of go build
	Go           string   // path of the go command; empty means the one in PATH
	Env          []string // additional environment variables for the go command
}

// Own is the package of the running binary. The command takes the place of this module's own.
func Own(ctx context.Context, command string) (Program, error) {
	info, known := debug.ReadBuildInfo()
	if !known || info.Main.Path == Module {
		root, err := Sources(ctx)
		return Program{Path: command, In: root}, err
	}
	program, err := ownOf(info.Path)
	program.Test = program.Test || testing.Testing() // the path of a main package's test has no suffix
	return program, err
}

// ownOf is Own, of a binary that says that it was built from that.
func ownOf(built string) (Program, error) {
	if built == "" || built == "command-line-arguments" {
		return Program{}, errors.New("it was built from a list of files, not a package (use go run . instead)")
	}
	path, test := strings.CutSuffix(built, ".test")
	return Program{path, StartedIn, test}, nil
}

// builds are what this process has built, by the names of the files: it does so once.
var builds = struct {
	sync.Mutex
	paths map[string]string
}{paths: map[string]string{}}

// Build builds the program, into the user's cache, and returns its path. For one executable it
// does so once: the toolchain takes a second to find that there is nothing to do. Who changes the
// sources has another executable. Progress is told if that takes seconds; it may be nil.
//
// If p is the running program, it keeps its -tags, its -ldflags, and variables such as GOEXPERIMENT and
// CGO_CFLAGS. The kind's -ldflags=VALUE is added to those. The toolchain records no -ldflags for a
// binary that was built with -trimpath, so then only those in GOFLAGS apply.
func (p Program) Build(ctx context.Context, kind Kind, progress func(string)) (string, error) {
	builds.Lock()
	defer builds.Unlock()
	var settings []debug.BuildSetting
	if info, known := debug.ReadBuildInfo(); known && (p.Path == strings.TrimSuffix(info.Path, ".test") || p.Test && p.Path == ".") {
		settings = info.Settings
	}
	kind = kind.inherit(settings)
	// Another checkout of the module may build at the same time.
	which := fnv.New64a()
	fmt.Fprintf(which, "%s %s %v %q", p.Path, p.In, p.Test, kind.Flags)
	name := fmt.Sprintf("rashomon-%s-%s-%x", kind.GOOS, kind.GOARCH, which.Sum64())
	if path := builds.paths[name]; path != "" {
		return path, nil
	}
	defer live.Step(progress, "building "+p.Path+" "+kind.Purpose+" with the Go toolchain")()
	dir, err := Cache()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	unlock, err := gocommand.Lock(ctx, path+".lock")
	if err != nil {
		return "", p.failed(ctx, err)
	}
	defer unlock()
	if last, _ := os.ReadFile(path + pairSuffix); len(last) > 0 && string(last) == pair(path) {
		if builds.paths[name], err = pin(path); err == nil {
			return builds.paths[name], nil
		}
	}
	dir = cmp.Or(gocommand.Env(ctx, "GOTMPDIR"), dir)
	removeAbandoned(dir)
	work, err := os.MkdirTemp(dir, name+workInfix)
	if err != nil {
		return "", err
	}
	defer gocommand.RemoveWork(work)
	if err := p.compile(ctx, kind, path, work); err != nil {
		return "", err
	}
	if builds.paths[name], err = pin(path); err != nil {
		return "", err
	}
	usercache.Trim(filepath.Dir(path))
	return builds.paths[name], os.WriteFile(path+pairSuffix, []byte(pair(path)), 0o644)
}

// pin returns a second name for a built program, which stays valid when the next build replaces the file. It removes the
// earlier builds that no process uses.
func pin(path string) (string, error) {
	var stat unix.Stat_t
	if err := cmp.Or(usercache.Hold(path), unix.Stat(path, &stat)); err != nil {
		return "", err
	}
	earlier, _ := filepath.Glob(path + "-*")
	for _, other := range earlier {
		usercache.Remove(other)
	}
	pinned := fmt.Sprintf("%s-%016x", path, stat.Ino)
	if err := os.Link(path, pinned); err != nil && !errors.Is(err, os.ErrExist) {
		return path, nil // the file system has no hard links
	}
	return pinned, nil
}

// inherit returns k with all its flags and variables, given the settings of the binary that is built again.
func (k Kind) inherit(settings []debug.BuildSetting) Kind {
	var flags, env []string
	own, added, hidden := "", "-s -w", false // symbols take long to link
	for _, s := range settings {
		switch {
		case s.Key == "-tags":
			flags = append(flags, "-tags="+s.Value)
		case s.Key == "-ldflags":
			own = s.Value
		case s.Key == "-trimpath":
			hidden = true
		case strings.HasPrefix(s.Key, "GO"), strings.HasPrefix(s.Key, "CGO_"):
			env = append(env, s.Key+"="+s.Value)
		}
	}
	for _, flag := range k.Flags {
		if value, found := strings.CutPrefix(flag, "-ldflags="); found {
			added = value
		} else {
			flags = append(flags, flag)
		}
	}
	k.Env = slices.Concat(env, []string{"CGO_ENABLED=0", "GOOS=" + k.GOOS, "GOARCH=" + k.GOARCH}, k.Env)
	if strings.Contains(own, "-linkmode") && !slices.Contains(k.Env[len(env):], "CGO_ENABLED=1") {
		added += " -linkmode=internal"
	}
	if !hidden { // or else it would replace the one in GOFLAGS
		flags = slices.Insert(flags, 0, "-ldflags="+own+" "+added)
	}
	k.Flags = flags
	return k
}

// workInfix is in the names of directories in which the toolchain builds.
const workInfix = ".work-"

// removeAbandoned removes what harnesses left that were killed as they built. No build takes a day.
func removeAbandoned(dir string) {
	left, _ := filepath.Glob(filepath.Join(dir, "rashomon-*"+workInfix+"*"))
	for _, work := range left {
		if info, err := os.Stat(work); err == nil && time.Since(info.ModTime()) > 24*time.Hour {
			os.RemoveAll(work)
		}
	}
}

// pairSuffix is of the file that has the pair of a program and the executable that built it.
const pairSuffix = ".pair"

// pair tells a program and the running executable from all others, by when they were written.
// It is empty if one of them is gone.
func pair(program string) string {
	var files strings.Builder
	executable, _ := os.Executable()
	for _, path := range []string{executable, program} {
		info, err := os.Stat(path)
		if err != nil {
			return ""
		}
		fmt.Fprintln(&files, path, info.Size(), info.ModTime().UnixNano())
	}
	return files.String()
}

// staticFlags override those in GOFLAGS that need cgo or a dynamic linker.
var staticFlags = []string{"-race=false", "-msan=false", "-asan=false", "-linkshared=false", "-buildmode=default"}

func (p Program) compile(ctx context.Context, kind Kind, path, work string) error {
	args := []string{"build", "-C", p.In}
	if p.Test {
		args = []string{"test", "-C", p.In, "-c"}
	}
	env := append(os.Environ(), "GOTMPDIR="+work)
	if strings.HasPrefix(p.Path, Module+"/") {
		// These sources are a module of their own, whatever module or workspace this
		// program is of: what it requires for itself is not what they need.
		args, env = append(args, "-mod=readonly"), append(env, "GOWORK=off")
	}
	if !slices.Contains((&exec.Cmd{Env: kind.Env}).Environ(), "CGO_ENABLED=1") {
		args = append(args, staticFlags...)
	}
	args = append(append(args, kind.Flags...), "-buildvcs=false", "-o", path, p.Path)
	if err := toolchain(ctx, cmp.Or(kind.Go, "go"), append(env, kind.Env...), args...); err != nil {
		return p.failed(ctx, fmt.Errorf("go %s %s: %w", args[0], p.Path, err))
	}
	return nil
}

// toolchain runs the Go toolchain. Its error has the first line that says what is wrong.
func toolchain(ctx context.Context, goCommand string, env []string, args ...string) error {
	output, err := gocommand.New(ctx, goCommand, env, args...).CombinedOutput()
	if _, ran := errors.AsType[*exec.ExitError](err); ran {
		return fmt.Errorf("%w: %s", err, complaint(output))
	}
	return err
}

// failed returns why the program was not built: err, unless ctx has ended.
func (p Program) failed(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted while building %s: %w", p.Path, context.Cause(ctx))
	}
	return err
}

// Cache is this module's directory in the user's cache. It exists.
func Cache() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	if _, err := usercache.Limit(); err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "rashomon")
	return dir, os.MkdirAll(dir, 0o755)
}

// complaint is the first line of a toolchain's output that says what is wrong.
func complaint(output []byte) string {
	for line := range strings.Lines(string(output)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "# ") && !strings.HasPrefix(line, "go: downloading ") {
			return line
		}
	}
	return "no error message"
}

// Sources returns the root of the sources that this program was built from: a
// checkout, or a directory in the module cache. If the program does not know, the
// toolchain does: by the version that go install recorded, or in a module that requires them.
func Sources(ctx context.Context) (string, error) {
	_, file, _, _ := runtime.Caller(0) // relative if built with -trimpath
	root := filepath.Join(file, "../../../..")
	if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil && filepath.IsAbs(root) {
		return root, nil
	}
	if info, known := debug.ReadBuildInfo(); known && info.Main.Path == Module && info.Main.Sum != "" {
		return downloaded(ctx, info.Main.Version)
	}
	return listed(ctx)
}

// downloaded returns the directory of a version of this module in the module cache, and
// downloads it if necessary.
func downloaded(ctx context.Context, version string) (string, error) {
	download := exec.CommandContext(ctx, "go", "mod", "download", "-json", Module+"@"+version)
	download.Dir = "/" // outside the user's module, whose go.sum must not change
	output, err := download.Output()
	var module struct{ Dir, Error string }
	if json.Unmarshal(output, &module) == nil && module.Error != "" {
		err = errors.New(module.Error)
	}
	if err != nil {
		return "", fmt.Errorf("download the sources of %s@%s: %w", Module, version, err)
	}
	return module.Dir, nil
}

// listed returns the root of the sources that the working directory's module uses.
func listed(ctx context.Context) (string, error) {
	output, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", Module).Output()
	root := string(bytes.TrimSpace(output))
	if err != nil || root == "" {
		return "", fmt.Errorf("cannot find the sources of %s (install Go and run this inside a module that requires it, or use a release archive, which needs neither)", Module)
	}
	return root, nil
}
