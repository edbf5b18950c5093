// These tests are compiled with the README's, examples/containers/etcd_test.go, and use its client.
package store_test

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
	"github.com/testcontainers/testcontainers-go"
)

func docker(t *testing.T, args ...string) string {
	t.Helper()
	command := exec.CommandContext(context.WithoutCancel(t.Context()), "docker", args...)
	command.Stderr = t.Output()
	output, err := command.Output()
	if err != nil {
		t.Fatalf("docker %q: %v", args, err)
	}
	return strings.TrimSpace(string(output))
}

// fixture returns the README's image after a shell script and Dockerfile instructions. A trial runs its test
// again in another process, and finds the image there.
func fixture(t *testing.T, tag, script string, changes ...string) string {
	t.Helper()
	name := "fixture:" + tag
	if exec.Command("docker", "image", "inspect", name).Run() == nil {
		return name
	}
	base, err := os.ReadFile("/image-name")
	if err != nil {
		t.Fatal(err)
	}
	docker(t, "run", "--name", tag, strings.TrimSpace(string(base)), "sh", "-ec", script)
	defer docker(t, "rm", tag)
	commit := []string{"commit"}
	for _, change := range changes {
		commit = append(commit, "--change", change)
	}
	docker(t, append(commit, tag, name)...)
	return name
}

// runAfter runs a short trial of one etcd node, which starts only if a shell script succeeds.
func runAfter(t *testing.T, image, faults, script string, options ...testcontainers.ContainerCustomizer) {
	const serve = "\nexec etcd --log-level error --data-dir /data/db/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://n1:2379"
	system := rashomontest.System{Name: "etcd", Dial: dialEtcd, Nodes: 1, NoFailover: true, Faults: faults, Duration: 4 * time.Second}
	system.Containers = containers.Nodes(func(rashomontest.Node) []testcontainers.ContainerCustomizer {
		return append([]testcontainers.ContainerCustomizer{
			testcontainers.WithImage(image), testcontainers.WithExposedPorts("2379/tcp"), testcontainers.WithCmd("sh", "-exc", script+serve),
		}, options...)
	})
	rashomontest.Run(t, system)
}

// A node finds its host name, the image's data directory and its files as with docker run, with and without disk faults.
func TestImage(t *testing.T) {
	const owned = "mkdir -p /data/db; echo image >/data/db/initial; chown -R 7:8 /data; chmod 750 /data /data/db"
	const intact = `test $(hostname) = n1
		test $(stat -c %u:%g:%a /data) = 7:8:750
		test $(stat -c %u:%g:%a /data/db) = 7:8:750
		chmod 750 /data
		grep image /data/db/initial
		grep given /data/db/key`
	for _, faults := range []string{"none", "powerloss"} {
		for name, volume := range map[string]string{"owned": "/data", "nested": "/data/db"} {
			t.Run(name+"-"+faults, func(t *testing.T) {
				file := testcontainers.ContainerFile{Reader: strings.NewReader("given\n"), ContainerFilePath: "/data/db/key", FileMode: 0o644}
				runAfter(t, fixture(t, name, owned, "USER 7:8", "VOLUME "+volume), faults, intact, testcontainers.WithFiles(file))
			})
		}
		t.Run("missing-"+faults, func(t *testing.T) {
			runAfter(t, fixture(t, "missing", "true", "USER 7:8"), faults, "touch /data/file")
		})
	}
}
