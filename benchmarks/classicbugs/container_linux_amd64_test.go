package classicbugs

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func mustRun(t *testing.T, stdin []byte, args ...string) string {
	t.Helper()
	command := exec.Command(args[0], args[1:]...)
	command.Stdin = bytes.NewReader(stdin)
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v:\n%s", args[:2], err, output)
	}
	return strings.TrimSpace(string(output))
}

// emptyImage returns an image that has only the links into /usr. With the host's /usr, it stands for an image with gcc.
func emptyImage(t *testing.T) string {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1777})
	for _, name := range []string{"bin", "lib", "lib64"} {
		err = errors.Join(err, w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: "usr/" + name}))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	image := mustRun(t, archive.Bytes(), "docker", "import", "-")
	t.Cleanup(func() { mustRun(t, nil, "docker", "rmi", image) })
	return image
}

// linkedCache returns a build cache to which any user can add, and that has the host's entries.
func linkedCache(t *testing.T, host string) string {
	dir, err := os.MkdirTemp(filepath.Dir(host), "rashomon-test-") // Links need the same file system.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	err = fs.WalkDir(os.DirFS(host), ".", func(name string, entry fs.DirEntry, err error) error {
		switch copied := filepath.Join(dir, name); {
		case err != nil || !entry.IsDir() && filepath.Dir(name) == ".": // such as trim.txt
		case entry.IsDir():
			return errors.Join(os.MkdirAll(copied, 0o700), os.Chmod(copied, 0o777))
		default:
			_ = os.Link(filepath.Join(host, name), copied) // the container compiles what is missing
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Dev containers and GitLab CI have gcc, Docker's default seccomp profile, and often no root.
func TestHuntInDefaultContainer(t *testing.T) {
	testtier.Full(t, "hunts in a container")
	if err := exec.CommandContext(t.Context(), "docker", "info").Run(); err != nil {
		testtier.Missing(t, "Docker: ", err)
	}
	paths := strings.Split(mustRun(t, nil, "go", "env", "GOROOT", "GOCACHE"), "\n")
	store, err := filepath.Abs("../../examples/files")
	if err != nil {
		t.Fatal(err)
	}
	const script = `set -e
		mkdir /tmp/store && cd /tmp/store && cp -r /src/gostore /src/gostore.yaml . && go mod init example.com/store
		hunt() { /rashomon hunt gostore.yaml --seed 1 --seeds 1 --nodes 3 --duration 3s --rate 50 --nemesis kill; }
		hunt
		echo '== cgo'
		printf 'package main\n// int one(void) { return 1; }\nimport "C"\nvar _ = C.one()\n' >gostore/c.go
		hunt`
	args := []string{"docker", "run", "--rm", "--network=none", "--user=1000:1000", "--env=HOME=/tmp", "--env=GOCACHE=/cache", "--env=PATH=/go/bin:/usr/bin"}
	for inside, outside := range map[string]string{"/usr:ro": "/usr", "/go:ro": paths[0], "/src:ro": store, "/rashomon:ro": buildCommand(t), "/cache": linkedCache(t, paths[1])} {
		args = append(args, fmt.Sprintf("--volume=%s:%s", outside, inside))
	}
	output := mustRun(t, nil, append(args, emptyImage(t), "sh", "-c", script)...)
	pure, cgo, _ := strings.Cut(strings.Join(strings.Fields(output), " "), "== cgo")
	if !strings.Contains(pure, "PASS: ") || strings.Contains(pure, "seccomp") || !strings.Contains(cgo, "PASS: ") || !strings.Contains(cgo, "--security-opt seccomp=unconfined") {
		t.Errorf("want two passes, of which the second names the Docker option:\n%s", output)
	}
}
