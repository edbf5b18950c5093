package programs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestIdentifyExecutable(t *testing.T) {
	testtier.Full(t, "hashes the test binary")
	dir, script := t.TempDir(), []byte("#!/bin/sh\nexit 1\n")
	path := filepath.Join(dir, "store")
	if err := os.WriteFile(path, script, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	if got, want := identifyExecutable("store"), (history.Software{Program: path, Digest: fmt.Sprintf("sha256:%x", sha256.Sum256(script))}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if _, err := exec.LookPath("dpkg-query"); err == nil {
		if got := identifyExecutable("dpkg-query").Version; !strings.HasPrefix(got, "dpkg 1.") {
			t.Errorf("got the version %q for a program of the package dpkg", got)
		}
	}
}
