package rebuild

import (
	"archive/zip"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// publish has the toolchain get modules from a directory, in which there is one.
func publish(t *testing.T, module, version string, files map[string]string) {
	t.Helper()
	proxy := t.TempDir()
	dir := filepath.Join(proxy, module, "@v")
	must(t, os.MkdirAll(dir, 0o755))
	must(t, os.WriteFile(filepath.Join(dir, version+".info"), []byte(`{"Version":"`+version+`"}`), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, version+".mod"), []byte(files["go.mod"]), 0o644))
	packed, err := os.Create(filepath.Join(dir, version+".zip"))
	must(t, err)
	archive := zip.NewWriter(packed)
	for name, text := range files {
		file, err := archive.Create(module + "@" + version + "/" + name)
		must(t, err)
		_, err = file.Write([]byte(text))
		must(t, err)
	}
	must(t, errors.Join(archive.Close(), packed.Close()))
	t.Setenv("GOCACHE", goCache(t))
	t.Setenv("GOPROXY", "file://"+proxy)
	t.Setenv("GONOSUMDB", "*")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw")
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
}

// A published server is built once for each version, whether its module is a program or has a
// function for ours.
func TestPublished(t *testing.T) {
	testtier.Full(t, "builds a program")
	publish(t, "example.com/server", "v1.2.3", map[string]string{
		"go.mod":       "module example.com/server\n\ngo 1.24\n",
		"main.go":      "package main\n\nimport \"example.com/server/run\"\n\nfunc main() { run.Main(\"root\") }\n",
		"run/serve.go": "package run\n\nimport \"fmt\"\n\nfunc Main(who string) { fmt.Print(who) }\n",
	})
	root := Published{Name: "root", Module: "example.com/server", Version: "1.2.3"}
	ours := root
	ours.Name, ours.Main = "ours", "package main\n\nimport \"example.com/server/run\"\n\nfunc main() { run.Main(\"ours\") }\n"
	build := func(server Published) (string, error) {
		return server.Build(t.Context(), runtime.GOOS, runtime.GOARCH, nil)
	}
	for _, server := range []Published{root, ours} {
		path, err := build(server)
		must(t, err)
		if said, err := exec.CommandContext(t.Context(), path).Output(); string(said) != server.Name || err != nil {
			t.Errorf("%s says %q, %v", server, said, err)
		}
	}
	missing := root
	missing.Version = "1.2.4"
	if _, err := build(missing); err == nil || !strings.HasPrefix(err.Error(), "build root 1.2.4: ") || !strings.Contains(err.Error(), "example.com/server@v1.2.4") {
		t.Errorf("a version that there is not: %v", err)
	}
	t.Setenv("PATH", "")
	if _, err := build(root); err != nil {
		t.Errorf("again: %v", err)
	}
	if _, err := build(missing); err == nil || !strings.Contains(err.Error(), "install Go") {
		t.Errorf("without a toolchain: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := missing.Build(ctx, runtime.GOOS, runtime.GOARCH, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
	left, err := filepath.Glob(filepath.Join(os.Getenv("XDG_CACHE_HOME"), "rashomon", "*.work"))
	if len(left) > 0 || err != nil {
		t.Errorf("there is left %q, %v", left, err)
	}
}
