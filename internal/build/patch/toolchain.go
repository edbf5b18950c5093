// Package patch edits the sources of Go's runtime and standard library for deterministic simulation,
// and writes them as an overlay for the go command. docs/maintainers/simulation-internals.md describes the edits,
// and how to port them to a new Go release.
package patch

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

//go:embed _runtime/turns.go
var turns string

// A Toolchain is a go command with an overlay. See overlay.Toolchain.
type Toolchain struct {
	Go    string
	Env   []string
	Flags []string
}

// ForHarness writes the overlay of the process that runs a trial, for the toolchain that is selected in dir or one that
// takes its place.
func ForHarness(ctx context.Context, dir string) (Toolchain, error) {
	selected, err := toolchainFor(ctx, dir)
	if err != nil {
		return Toolchain{}, err
	}
	return selected.prepare()
}

// inModuleCache reports whether the go command downloaded this toolchain. Like the go command's
// own check, it compares paths without resolving symbolic links.
func (env goEnv) inModuleCache() bool {
	relative, err := filepath.Rel(env.GOMODCACHE, env.GOROOT)
	return err == nil && filepath.IsLocal(relative)
}

func (env goEnv) prepare() (Toolchain, error) {
	files, err := env.harnessFiles()
	if err != nil {
		return Toolchain{}, err
	}
	return env.install(files)
}

// install writes the files of an overlay to the cache.
func (env goEnv) install(files map[string]string) (Toolchain, error) {
	cache, err := rebuild.Cache()
	if err != nil {
		return Toolchain{}, err
	}
	// Another release of this module, or another copy of the toolchain, may build at the same time.
	hash := fnv.New32a()
	if err := json.NewEncoder(hash).Encode([]any{env.GOROOT, files}); err != nil {
		return Toolchain{}, err
	}
	dir := filepath.Join(cache, fmt.Sprintf("%s-%x", env.GOVERSION, hash.Sum32()))
	if err := cmp.Or(os.MkdirAll(dir, 0o755), usercache.Hold(dir)); err != nil {
		return Toolchain{}, err
	}
	goroot := env.GOROOT
	if env.inModuleCache() {
		// The go command refuses to overlay files in the module cache, but accepts another path to them.
		goroot = filepath.Join(dir, "goroot")
		if err := os.Symlink(env.GOROOT, goroot); err != nil && !errors.Is(err, fs.ErrExist) {
			return Toolchain{}, err
		}
	}
	flags, err := write(files, goroot, dir)
	if err != nil {
		return Toolchain{}, err
	}
	// The go command in PATH would reset GOROOT when it switches to the selected toolchain.
	toolchain := Toolchain{Go: filepath.Join(goroot, "bin", "go"), Env: []string{"GOROOT=" + goroot}, Flags: flags}
	if env.replaces != "" {
		toolchain.Env = append(toolchain.Env, "GOTOOLCHAIN=local")
	}
	return toolchain, nil
}

// harnessFiles returns the overlay of the process that runs a trial, by the names of the toolchain's sources.
func (env goEnv) harnessFiles() (map[string]string, error) {
	files := map[string]string{"runtime/turns.go": turns}
	if err := apply(files, slices.Concat(edits, processEdits), env.GOROOT); err != nil {
		return nil, err
	}
	if err := env.applyHashEdits(files); err != nil {
		return nil, err
	}
	return files, addFiles(files, processFiles, "_std")
}

// apply makes the edits in files, to which it adds the toolchain's sources as needed.
func apply(files map[string]string, edits []edit, goroot string) error {
	for _, e := range edits {
		if err := load(files, e.file, goroot); err != nil {
			return err
		}
		if n := strings.Count(files[e.file], e.old); n != 1 {
			return fmt.Errorf("expected %q once in src/%s, found it %d times", strings.TrimSpace(e.old), e.file, n)
		}
		files[e.file] = strings.Replace(files[e.file], e.old, e.new, 1)
	}
	return nil
}

// load adds one of the toolchain's sources to files, unless it is there.
func load(files map[string]string, name, goroot string) error {
	if _, loaded := files[name]; loaded {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(goroot, "src", name))
	files[name] = string(text)
	return err
}

// write writes the files into the directory, and returns the flags that have them take the
// place of the toolchain's own.
func write(files map[string]string, goroot, dir string) ([]string, error) {
	replace, named := map[string]string{}, map[string]string{}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		here := filepath.Join(dir, strings.ReplaceAll(file, "/", "-"))
		if err := replaceFile(here, files[file]); err != nil {
			return nil, err
		}
		replace[filepath.Join(goroot, "src", file)] = here
		// As the compiler names files of the toolchain: else what it exports would differ.
		named[path.Dir(file)] += here + "=>$GOROOT/src/" + file + ";"
	}
	list, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return nil, err
	}
	overlay := filepath.Join(dir, "overlay.json")
	flags := []string{"-overlay=" + overlay}
	for _, of := range []string{"runtime", "crypto/internal/sysrand"} {
		flags = append(flags, fmt.Sprintf("-gcflags=%s='-trimpath=%s'", of, named[of]))
	}
	return flags, replaceFile(overlay, string(list))
}

// replaceFile writes a file that others may be reading, if it is not so already.
func replaceFile(name, text string) error {
	if old, err := os.ReadFile(name); err == nil && string(old) == text {
		return nil
	}
	return textfile.Replace(name, []byte(text), 0o600)
}
