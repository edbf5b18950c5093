package patch

import (
	"go/version"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// copyEditedFiles returns a GOROOT in dir that has only the files that the overlay edits.
func copyEditedFiles(t *testing.T, dir string) string {
	env, err := toolchainFor(t.Context(), ".")
	must(t, err)
	goroot := filepath.Join(dir, "toolchain")
	for _, e := range slices.Concat(edits, processEdits, hashEdits, programEdits) {
		if e.file == "runtime/turns.go" {
			continue
		}
		text, err := os.ReadFile(filepath.Join(env.GOROOT, "src", e.file))
		must(t, err)
		path := filepath.Join(goroot, "src", e.file)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, text, 0o644))
	}
	return goroot
}

func TestToolchainInModuleCache(t *testing.T) {
	modules := t.TempDir()
	selected, err := toolchainFor(t.Context(), ".")
	must(t, err)
	env := goEnv{GOROOT: copyEditedFiles(t, modules), GOVERSION: selected.GOVERSION, GOMODCACHE: modules}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for range 2 { // the second call finds the link
		toolchain, err := env.prepare()
		must(t, err)
		overlay, err := os.ReadFile(strings.TrimPrefix(toolchain.Flags[0], "-overlay="))
		must(t, err)
		if strings.Contains(string(overlay), modules) {
			t.Errorf("the overlay replaces files in the module cache:\n%s", overlay)
		}
		if target, err := os.Readlink(strings.TrimPrefix(toolchain.Env[0], "GOROOT=")); target != env.GOROOT {
			t.Errorf("GOROOT links to %q, %v; want %q", target, err, env.GOROOT)
		}
	}
}

func TestEditThatDoesNotApply(t *testing.T) {
	selected, err := toolchainFor(t.Context(), ".")
	must(t, err)
	for _, file := range []string{"runtime/select.go", "net/lookup.go"} {
		env := goEnv{GOROOT: copyEditedFiles(t, t.TempDir()), GOVERSION: selected.GOVERSION}
		must(t, os.WriteFile(filepath.Join(env.GOROOT, "src", file), []byte("package empty\n"), 0o644))
		err := env.check()
		for _, want := range []string{"cannot patch the runtime of " + env.GOVERSION, "GOTOOLCHAIN", "src/" + file + ", found it 0 times"} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got error %v, want %q in it", err, want)
			}
		}
	}
}

// This is the first test to run for a new Go release. It reports every edit that does not fit, and compiles nothing.
func TestEditsApply(t *testing.T) {
	env, err := selectedIn(t.Context(), ".")
	must(t, err)
	t.Log(env.GOVERSION)
	if hashMatches[version.Lang(env.release())] == nil { // A fresh clone must pass its tests with next year's Go too.
		testtier.Nightly(t, "the simulation does not support this release yet")
	}
	check := func(files map[string]string, edits []edit) {
		for _, e := range edits {
			if err := apply(files, []edit{e}, env.GOROOT); err != nil {
				t.Error(err)
			}
		}
	}
	check(map[string]string{}, programEdits)
	files := map[string]string{"runtime/turns.go": turns}
	check(files, slices.Concat(edits, processEdits))
	if hashMatches[version.Lang(env.release())] == nil {
		t.Errorf("hashMatches has no entry for %s", env.release())
	}
	must(t, env.applyHashEdits(files))
}
