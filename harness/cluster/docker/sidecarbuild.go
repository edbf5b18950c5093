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
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

//go:embed sidecar/main.go
var sidecarSource []byte

// sidecar returns the program that runs beside nodes. A module that vendors this one has neither its
// go.mod nor the sidecar's package. It does have all that the sidecar imports, so the sidecar is then
// built in that module, from a copy of its source.
func sidecar(ctx context.Context) (rebuild.Program, error) {
	if module := vendoringModule(ctx); module != "" {
		path, err := writeSidecarSource()
		return rebuild.Program{Path: path, In: module}, err
	}
	root, err := rebuild.Sources(ctx)
	return rebuild.Program{Path: rebuild.Module + "/harness/cluster/docker/sidecar", In: root}, err
}

// vendoringModule returns the directory from whose vendor directory this package was built, or "".
func vendoringModule(ctx context.Context) string {
	_, file, _, _ := runtime.Caller(0)
	if !filepath.IsAbs(file) { // it was built with -trimpath, so ask the module in which it runs
		list := exec.CommandContext(ctx, "go", "list", "-C", rebuild.StartedIn, "-find", "-f", "{{.Dir}}", rebuild.Module+"/harness/cluster/docker")
		list.Env = append(os.Environ(), "GOPROXY=off")
		dir, _ := list.Output() // an error means that no module vendors it
		file = string(dir)
	}
	if module, _, vendored := strings.Cut(file, "/vendor/"+rebuild.Module+"/"); vendored {
		return module
	}
	return ""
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
