package docker

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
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
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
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
	buildSidecarOffline(t, "go mod vendor")
}

// The user's module selects another golang.org/x/sync than this one does.
func TestSidecarBuildsWithTheUsersVersions(t *testing.T) {
	testtier.Nightly(t, "compiles this module with another dependency")
	buildSidecarOffline(t, `cp -R "$(go list -m -f '{{.Dir}}' golang.org/x/sync)" sync && chmod -R u+w sync
		go mod edit -replace golang.org/x/sync=./sync`, "=>\t./sync")
}

// buildSidecarOffline has a user's module build the sidecar without a proxy, after the setup has changed that module.
// The sidecar's build information must contain the wanted texts. The module's path lets it import internal packages.
func buildSidecarOffline(t *testing.T, setup string, want ...string) {
	if runtime.GOOS != "linux" {
		t.Skip("XDG_CACHE_HOME moves the cache only on Linux")
	}
	root, err := rebuild.Sources(t.Context())
	must(t, err)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(vendoredUser), 0o666))
	shell := exec.CommandContext(t.Context(), "sh", "-ec", `
		cp "$ROOT/go.mod" "$ROOT/go.sum" . && chmod u+w go.mod go.sum
		go mod edit -module "$MODULE/user" -require "$MODULE@v0.0.0" -replace "$MODULE=$ROOT"
		`+setup+`
		go build -o user .
		GOCACHE=$(go env GOCACHE) XDG_CACHE_HOME=$PWD/cache GOPROXY=off ./user
		cache/rashomon/rashomon-linux-*[0-9a-f] 2>&1 | grep "usage: sidecar"
		go version -m cache/rashomon/rashomon-linux-*[0-9a-f]`)
	shell.Dir, shell.Env = dir, append(os.Environ(), "ROOT="+root, "MODULE="+rebuild.Module, "GOFLAGS=", "GOWORK=off", "CGO_ENABLED=0")
	output, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	for _, text := range want {
		if !strings.Contains(string(output), text) {
			t.Errorf("want %q in\n%s", text, output)
		}
	}
}
