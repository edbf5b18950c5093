package docker

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"

	_ "github.com/rashomon-io/rashomon/harness/cluster/docker/agent" // for the sidecar, so that "go mod vendor" copies it
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

//go:embed sidecar/main.go
var sidecarSource []byte

// sidecar returns the program that runs beside nodes. If possible, it is built in the user's module, from a copy of
// its source. That needs only the versions that the module has already downloaded or vendored, which may not be
// those of this module's go.mod.
func sidecar(ctx context.Context) (rebuild.Program, error) {
	if module := userModule(ctx); module != "" {
		path, err := writeSidecarSource()
		return rebuild.Program{Path: path, In: module}, err
	}
	root, err := rebuild.Sources(ctx)
	return rebuild.Program{Path: rebuild.Module + "/harness/cluster/docker/sidecar", In: root}, err
}

// userModule returns a directory of another module that has the sources of this package and all that the sidecar
// imports, or "".
func userModule(ctx context.Context) string {
	_, file, _, _ := runtime.Caller(0) // relative if built with -trimpath
	if module, _, vendored := strings.Cut(file, "/vendor/"+rebuild.Module+"/"); vendored && filepath.IsAbs(file) {
		return module
	}
	if info, known := debug.ReadBuildInfo(); known && info.Main.Path == rebuild.Module {
		return ""
	}
	list := exec.CommandContext(ctx, "go", "list", "-C", rebuild.StartedIn, "-f", "{{if not .DepsErrors}}{{.Dir}}{{end}}", rebuild.Module+"/harness/cluster/docker/agent")
	list.Env = append(os.Environ(), "GOPROXY=off", "GOOS=linux", "CGO_ENABLED=0")
	output, err := list.Output()
	agentDir := strings.TrimSpace(string(output))
	otherSources := filepath.IsAbs(file) && filepath.Dir(agentDir) != filepath.Dir(file)
	if err != nil || agentDir == "" || otherSources {
		return ""
	}
	return rebuild.StartedIn
}

// writeSidecarSource writes the sidecar's source to the user's cache, and returns its path.
func writeSidecarSource() (string, error) {
	dir, err := rebuild.Cache()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, fmt.Sprintf("sidecar-%.8x.go", sha256.Sum256(sidecarSource)))
	return path, textfile.Replace(path, sidecarSource, 0o600) // another process may be compiling it
}
