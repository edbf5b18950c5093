// Package fakego lets tests imitate a Go release that the simulation does not know.
package fakego

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/shellwords"
)

// Version is what the imitation calls itself.
const Version = "go1.99.0"

// Install returns a directory with a go command that runs the real one, but reports [Version] and an empty module cache
// when it is asked where its sources are.
func Install(t testing.TB) (dir string) {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	goroot := strings.TrimSpace(string(output))
	dir = t.TempDir()
	answer := fmt.Sprintf(`{"GOROOT": %q, "GOVERSION": %q, "GOMODCACHE": %q}`, goroot, Version, dir)
	script := "#!/bin/sh\n" +
		`[ "$*" = "env -json GOROOT GOVERSION GOMODCACHE" ] || exec ` + shellwords.Join([]string{filepath.Join(goroot, "bin", "go")}) + ` "$@"` + "\n" +
		shellwords.Join([]string{"echo", answer}) + "\n"
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}
