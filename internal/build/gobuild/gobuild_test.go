package gobuild

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// isolate gives the test its own cache of programs, but keeps the go command's.
func isolate(t *testing.T) {
	output, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOCACHE", strings.TrimSpace(string(output)))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	newInvocation()
}

// newInvocation forgets what this process has built.
func newInvocation() {
	clear(built.paths)
	opened.Store(nil)
}

func write(t *testing.T, dir string, files map[string]string) string {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func printing(text string) string {
	return fmt.Sprintf("package main\nfunc main() { print(%q) }\n", text)
}

func output(t *testing.T, program cluster.Program) string {
	t.Helper()
	path, err := Executable(t.Context(), program, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := exec.Command(path).CombinedOutput()
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEditsReachOnlyNewInvocations(t *testing.T) {
	testtier.Full(t, "builds programs")
	isolate(t)
	dir := write(t, t.TempDir(), map[string]string{"go.mod": "module example.com/store\n", "main.go": printing("old")})
	program := cluster.Program{Package: dir}
	if got := output(t, program); got != "old" {
		t.Fatalf("first build prints %q", got)
	}
	_, first, _ := strings.Cut(Environment()[0], "=")
	write(t, dir, map[string]string{"main.go": printing("new")})
	newInvocation()
	if got := output(t, program); got != "new" {
		t.Errorf("a new invocation prints %q", got)
	}
	newInvocation()
	t.Setenv(invocationVariable, first)
	t.Setenv("PATH", "") // A worker needs no go command.
	if got := output(t, program); got != "old" {
		t.Errorf("a worker of the first invocation prints %q", got)
	}
}

func TestWorkersShareWhatOneOfThemBuilt(t *testing.T) {
	testtier.Full(t, "builds programs")
	isolate(t)
	if err := Share(); err != nil {
		t.Fatal(err)
	}
	name, value, _ := strings.Cut(Environment()[0], "=")
	t.Setenv(name, value)
	dir := write(t, t.TempDir(), map[string]string{"go.mod": "module example.com/store\n"})
	for _, text := range []string{"old", "new"} {
		write(t, dir, map[string]string{"main.go": printing(text)})
		newInvocation()
		if got := output(t, cluster.Program{Package: dir}); got != "old" {
			t.Errorf("the worker that started with the %s source prints %q", text, got)
		}
	}
}

func TestImportPathAndFlags(t *testing.T) {
	testtier.Full(t, "builds programs")
	isolate(t)
	dir := write(t, t.TempDir(), map[string]string{
		"go.mod":         "module example.com/store\n",
		"cmd/a/plain.go": "//go:build !debug\n" + printing("plain"),
		"cmd/a/debug.go": "//go:build debug\n" + printing("debug"),
	})
	for want, program := range map[string]cluster.Program{
		"plain": {Package: "example.com/store/cmd/a", BuildFlags: []string{"-C", dir}},
		"debug": {Package: "./cmd/a", BuildFlags: []string{"-C=" + dir, "-tags", "debug"}},
	} {
		if got := output(t, program); got != want {
			t.Errorf("%+v prints %q, want %q", program, got, want)
		}
	}
}

func TestErrors(t *testing.T) {
	testtier.Full(t, "builds programs")
	isolate(t)
	dir := write(t, t.TempDir(), map[string]string{
		"go.mod":         "module example.com/store\n",
		"lib/lib.go":     "package lib\n",
		"broken/main.go": "package main\nfunc main() {\none()\ntwo()\n}\n",
	})
	for pkg, want := range map[string]string{
		"./lib":            "not a main package",
		"./missing":        "does not exist",
		"./broken":         "undefined: one\n\t./main.go:4:1: undefined: two",
		"./broken/main.go": "name the directory",
		"broken":           "write ./broken",
		"./...":            "expected one package",
	} {
		_, err := Executable(t.Context(), cluster.Program{Package: pkg, BuildFlags: []string{"-C", dir}}, false, nil)
		if _, ok := errors.AsType[*Error](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", pkg, err, want)
		}
	}
}

// publish adds a module to a proxy directory.
func publish(t *testing.T, proxy, module, version string, files map[string]string) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range files {
		file, err := w.Create(module + "@" + version + "/" + name)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(file, text)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(proxy, module, "@v"), map[string]string{
		"list": version, version + ".mod": files["go.mod"], version + ".zip": archive.String(), version + ".info": fmt.Sprintf(`{"Version":%q}`, version),
	})
}

func TestVersionWithReplaceDirectives(t *testing.T) {
	testtier.Full(t, "builds programs")
	isolate(t)
	proxy := t.TempDir()
	for name, value := range map[string]string{"GOPROXY": "file://" + proxy, "GOSUMDB": "off", "GOMODCACHE": t.TempDir(), "GOFLAGS": "-modcacherw"} {
		t.Setenv(name, value)
	}
	publish(t, proxy, "example.com/api", "v1.0.0", map[string]string{"go.mod": "module example.com/api\n", "a.go": "package api\nconst Name = `api`\n"})
	publish(t, proxy, "example.com/fork", "v1.1.0", map[string]string{"go.mod": "module example.com/raft\n", "a.go": "package raft\nconst Name = `fork`\n"})
	publish(t, proxy, "example.com/server/v3", "v3.0.1", map[string]string{
		"go.mod": `module example.com/server/v3
go 1.22
godebug panicnil=1
require example.com/api v1.0.0
require example.com/raft v1.0.0
replace example.com/api => ../api
replace example.com/raft => example.com/fork v1.1.0
retract v3.0.0
`,
		"cmd/d/main.go": `package main
import ("example.com/api"; "example.com/raft")
func main() { defer func() { print(api.Name, " ", raft.Name, " ", recover() == nil) }(); panic(nil) }
`})
	for _, version := range []string{"v3.0.1", "latest"} {
		if got := output(t, cluster.Program{Package: "example.com/server/v3/cmd/d@" + version}); got != "api fork true" {
			t.Errorf("%s prints %q", version, got)
		}
	}
	_, err := Executable(t.Context(), cluster.Program{Package: "example.com/server/v3/cmd/e@v3.0.1"}, false, nil)
	if err == nil || !strings.Contains(err.Error(), "has no package") {
		t.Errorf("missing package: got %v", err)
	}
}

func TestName(t *testing.T) {
	dir := write(t, t.TempDir(), map[string]string{"go.mod": "// A comment.\nmodule example.com/store/v2\n"})
	for pkg, want := range map[string]string{
		"github.com/nats-io/nats-server/v2@v2.12.1": "nats-server",
		"example.com/api/v1":                        "v1",
		dir:                                         "store",
		dir + "/cmd/ctl/":                           "ctl",
		".":                                         "gobuild",
	} {
		if got := Name(pkg); got != want {
			t.Errorf("Name(%q) = %q, want %q", pkg, got, want)
		}
	}
}

func TestSimulationFlags(t *testing.T) {
	for _, test := range []struct{ goflags, flags, want string }{
		{"", "", "-tags=netgo,osusergo"},
		{"-mod=mod '-tags=a z'", "", "-tags=a,netgo,osusergo,z"},
		{"-tags=a", "--tags b,netgo", "-tags=b,netgo,osusergo"},
		{"-race", "-race=false", "-tags=netgo,osusergo"},
		{"-race", "", "does not support -race"},
		{"", "-overlay x.json", "does not support -overlay"},
	} {
		flags, err := simulationFlags(test.goflags, strings.Fields(test.flags))
		if !slices.Contains(flags, test.want) && (err == nil || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%+v: got %q, %v", test, flags, err)
		}
	}
}

func TestTrimKeepsRecentAndHeldDirectories(t *testing.T) {
	parent := t.TempDir()
	for i := range keptWorkspaces + 3 {
		dir := filepath.Join(parent, fmt.Sprint(i))
		err := os.Mkdir(dir, 0o755)
		if i == 0 {
			err = usercache.Hold(dir)
		}
		if err := errors.Join(err, os.Chtimes(dir, time.Time{}, time.Unix(int64(1000+i), 0))); err != nil {
			t.Fatal(err)
		}
	}
	trim(parent, keptWorkspaces)
	for i := range keptWorkspaces + 3 {
		if _, err := os.Stat(filepath.Join(parent, fmt.Sprint(i))); (err != nil) != (i == 1 || i == 2) {
			t.Errorf("directory %d: %v", i, err)
		}
	}
}
