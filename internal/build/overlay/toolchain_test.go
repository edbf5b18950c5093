package overlay

import (
	"debug/buildinfo"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// otherToolchain is a supported Go release other than the installed one. The go command downloads
// it into the module cache.
const otherToolchain = "go1.27.3"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRepeatsWithOtherToolchain(t *testing.T) {
	testtier.Nightly(t, "builds a program with "+otherToolchain)
	t.Setenv("GOTOOLCHAIN", otherToolchain)
	info, err := buildinfo.ReadFile(checkRepeats(t))
	must(t, err)
	if info.GoVersion != otherToolchain {
		t.Errorf("built with %s, want %s", info.GoVersion, otherToolchain)
	}
	checkSimTests(t)
}

// The toolchain line of the user's go.mod decides, and not the toolchain that built this test.
func TestModuleSelectsToolchain(t *testing.T) {
	testtier.Nightly(t, "builds a program with "+otherToolchain)
	t.Setenv("GOTOOLCHAIN", "go1.27.0+auto")
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module user\n\ngo 1.27.0\n\ntoolchain "+otherToolchain+"\n"), 0o644))
	// Only the overlay's runtime has this function.
	must(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(`package main

import (
	"runtime"
	_ "unsafe"
)

//go:linkname bubbled runtime.bubbled
func bubbled() bool

func main() { print(runtime.Version(), " ", bubbled()) }
`), 0o644))
	toolchain, err := Prepare(t.Context(), dir)
	must(t, err)
	run := toolchain.Command(t.Context(), "run", ".")
	run.Dir, run.Env = dir, append(run.Env, "CGO_ENABLED=0")
	if output, err := run.CombinedOutput(); err != nil || string(output) != otherToolchain+" false" {
		t.Errorf("got %q, %v", output, err)
	}
}

func TestUnusableToolchain(t *testing.T) {
	for _, test := range []struct{ variable, value, want string }{
		{"PATH", "", "install Go, or use a release archive"},
		{"GOTOOLCHAIN", "nonsense", `invalid GOTOOLCHAIN "nonsense"`},
	} {
		t.Run(test.variable, func(t *testing.T) {
			t.Setenv(test.variable, test.value)
			if _, err := Prepare(t.Context(), "."); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got error %v, want %q in it", err, test.want)
			}
		})
	}
}
