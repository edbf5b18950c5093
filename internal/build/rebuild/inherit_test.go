package rebuild

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestInherit(t *testing.T) {
	for _, test := range []struct {
		settings string
		kind     Kind
		flags    []string
	}{
		{"", Kind{}, []string{"-ldflags= -s -w"}},
		{"-tags=a,b;-race=true;-ldflags=all=-X 'a.b=c d'", Kind{Flags: []string{"-v"}}, []string{"-ldflags=all=-X 'a.b=c d' -s -w", "-tags=a,b", "-v"}},
		{"-ldflags=-w -X a.b=c", Kind{Flags: []string{"-ldflags=-w=false"}}, []string{"-ldflags=-w -X a.b=c -w=false"}},
		{"-ldflags=-linkmode external;CGO_ENABLED=1", Kind{}, []string{"-ldflags=-linkmode external -s -w -linkmode=internal"}},
		{"-ldflags=-linkmode external", Kind{Env: []string{"CGO_ENABLED=1"}}, []string{"-ldflags=-linkmode external -s -w"}},
		{"-trimpath=true", Kind{}, nil},
	} {
		settings := []debug.BuildSetting{{Key: "GOEXPERIMENT", Value: "jsonv2"}, {Key: "GOOS", Value: "darwin"}}
		for setting := range strings.SplitSeq(test.settings, ";") {
			key, value, _ := strings.Cut(setting, "=")
			settings = append(settings, debug.BuildSetting{Key: key, Value: value})
		}
		test.kind.GOOS = "linux"
		got := test.kind.inherit(settings)
		env := (&exec.Cmd{Env: got.Env}).Environ()
		if !slices.Equal(got.Flags, test.flags) || !slices.Contains(env, "GOEXPERIMENT=jsonv2") || !slices.Contains(env, "GOOS=linux") ||
			slices.Contains(env, "CGO_ENABLED=0") != (test.kind.Env == nil) {
			t.Errorf("%s: got %q and %q, want %q", test.settings, got.Flags, env, test.flags)
		}
	}
}

const rebuilding = `//go:build tagged

package main

import (
	"context"
	"os"
	"runtime"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

var version string

func main() {
	if os.Args[0] == "again" {
		println("rebuilt", version)
		return
	}
	program, _ := rebuild.Own(context.Background(), "")
	path, err := program.Build(context.Background(), rebuild.Kind{GOOS: runtime.GOOS, GOARCH: runtime.GOARCH, Flags: []string{"-ldflags=-s=false -w=false"}}, nil)
	if err == nil {
		err = syscall.Exec(path, []string{"again"}, nil)
	}
	panic(err)
}
`

func TestRebuildKeepsSettings(t *testing.T) {
	testtier.Nightly(t, "builds a program several times")
	root, err := Sources(t.Context())
	must(t, err)
	t.Setenv("GOCACHE", goCache(t))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(rebuilding), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "main_test.go"), []byte("package main\nimport \"testing\"\nfunc TestAgain(*testing.T) { main() }\n"), 0o600))
	const user = Module + "/m" // which may import this package
	for _, test := range []struct{ script, want string }{
		{`cp "$ROOT/go.mod" "$ROOT/go.sum" . && chmod u+w go.* && go mod edit -module ` + user + ` -require ` + Module + `@v0.0.0 -replace ` + Module + `="$ROOT"`, ""},
		{`go run -tags tagged -ldflags "-s -w -X 'main.version=a b'" .`, "rebuilt a b"},
		{`go test -tags tagged -ldflags "-X ` + user + `.version=c" -v .`, "rebuilt c"},
		{`GOFLAGS="$GOFLAGS -ldflags=-X=main.version=d" go run -trimpath -tags tagged .`, "rebuilt d"},
		{`go build -tags tagged && ! GOTMPDIR=$PWD/missing ./m`, "/missing"},
	} {
		shell := exec.CommandContext(t.Context(), "sh", "-c", test.script)
		shell.Dir, shell.Env = dir, append(os.Environ(), "ROOT="+root, "GOFLAGS=-mod=mod", "GOWORK=off")
		if output, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(output), test.want) {
			t.Fatalf("%s: %v, want %q in\n%s", test.script, err, test.want, output)
		}
	}
}
