package patch

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/fakego"
)

func moduleRequiring(t *testing.T, release string) (dir string) {
	dir = t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/store\n\ngo "+release+"\n"), 0o644))
	return dir
}

func wantUnsupported(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[*UnsupportedError](err); !ok || !strings.Contains(err.Error(), supported+", but not "+fakego.Version) {
		t.Errorf("got error %v, want one that names the releases", err)
	}
}

// All edits fit the imitation, which does not make it supported.
func TestUnknownReleaseIsRefused(t *testing.T) {
	fake := fakego.Install(t)
	t.Setenv("PATH", fake)
	dir := moduleRequiring(t, "1.22")
	wantUnsupported(t, Check(t.Context(), dir))
	_, err := ForHarness(t.Context(), dir)
	wantUnsupported(t, err)
}

func TestInstalledReleaseTakesItsPlace(t *testing.T) {
	testtier.Full(t, "runs the go command")
	want, err := toolchainFor(t.Context(), ".")
	must(t, err)
	genuine := filepath.Join(want.GOROOT, "bin")
	for place, install := range map[string]func(t *testing.T, fake string){
		"later in PATH": func(t *testing.T, fake string) { t.Setenv("PATH", fake+":"+genuine) },
		"under its version": func(t *testing.T, fake string) {
			must(t, os.Symlink(filepath.Join(genuine, "go"), filepath.Join(fake, want.release())))
		},
		"in the module cache": func(t *testing.T, fake string) {
			must(t, os.Mkdir(filepath.Join(fake, "golang.org"), 0o755))
			name := "toolchain@v0.0.1-" + want.release() + "." + runtime.GOOS + "-" + runtime.GOARCH
			must(t, os.Symlink(want.GOROOT, filepath.Join(fake, "golang.org", name)))
		},
	} {
		t.Run(place, func(t *testing.T) {
			fake := fakego.Install(t)
			t.Setenv("PATH", fake)
			t.Setenv("XDG_CACHE_HOME", t.TempDir())
			install(t, fake)
			toolchain, err := ForHarness(t.Context(), moduleRequiring(t, "1.22"))
			must(t, err)
			if !strings.Contains(toolchain.Flags[0], want.GOVERSION) || !slices.Contains(toolchain.Env, "GOTOOLCHAIN=local") {
				t.Errorf("got %+v, want %s, which must not switch to another", toolchain, want.GOVERSION)
			}
			if got := Substitution(); !strings.Contains(got, "using "+want.GOVERSION) || !strings.Contains(got, fakego.Version) {
				t.Errorf("the note is %q", got)
			}
			wantUnsupported(t, Check(t.Context(), moduleRequiring(t, "1.99")))
		})
	}
}
