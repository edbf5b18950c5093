package docker

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// vendoredUser builds the sidecar as a program does that cannot run in containers itself.
const vendoredUser = `package main

import (
	"context"
	"log"
	"runtime"
	_ "unsafe"

	_ "github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
)

//go:linkname sidecar github.com/rashomon-io/rashomon/harness/cluster/docker.sidecar
func sidecar(context.Context) (rebuild.Program, error)

func main() {
	program, err := sidecar(context.Background())
	if err == nil {
		_, err = program.Build(context.Background(), rebuild.Kind{GOOS: "linux", GOARCH: runtime.GOARCH}, nil)
	}
	if err != nil {
		log.Fatal(err)
	}
}
`

func TestSidecarBuildsInAVendoringModule(t *testing.T) {
	testtier.Nightly(t, "vendors this module and compiles it")
	if runtime.GOOS != "linux" {
		t.Skip("XDG_CACHE_HOME moves the cache only on Linux")
	}
	root, err := rebuild.Sources(t.Context())
	must(t, err)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(vendoredUser), 0o666))
	shell := exec.CommandContext(t.Context(), "sh", "-ec", `
		cp "$ROOT/go.mod" "$ROOT/go.sum" . && chmod u+w go.mod go.sum
		go mod edit -module example.com/user -require "$MODULE@v0.0.0" -replace "$MODULE=$ROOT"
		go mod vendor
		go build -o user .
		GOCACHE=$(go env GOCACHE) XDG_CACHE_HOME=$PWD/cache GOPROXY=off ./user
		cache/rashomon/rashomon-linux-*[0-9a-f] 2>&1 | grep "usage: sidecar"`)
	shell.Dir, shell.Env = dir, append(os.Environ(), "ROOT="+root, "MODULE="+rebuild.Module, "GOFLAGS=", "GOWORK=off", "CGO_ENABLED=0")
	if output, err := shell.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
