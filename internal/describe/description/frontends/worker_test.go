package frontends

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/compose"
	"github.com/rashomon-io/rashomon/workloads"
)

// A storeClient is the address of a node of examples/files/gostore.
type storeClient string

func (c storeClient) do(ctx context.Context, method, key, body string) (reply string, found bool, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+string(c)+"/"+key, strings.NewReader(body))
	if err != nil {
		return "", false, err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", false, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode >= http.StatusInternalServerError {
		return "", false, fmt.Errorf("%s", response.Status)
	}
	text, err := io.ReadAll(response.Body)
	return string(text), response.StatusCode != http.StatusNotFound, err
}

func (c storeClient) Read(ctx context.Context, key string) (int64, bool, error) {
	reply, found, err := c.do(ctx, http.MethodGet, key, "")
	if err != nil || !found {
		return 0, false, err
	}
	value, err := strconv.ParseInt(reply, 10, 64)
	return value, true, err
}

func (c storeClient) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, key, fmt.Sprint(value))
	return err
}

func (storeClient) Close() error { return nil }

// buildStore returns an image of examples/files/gostore with those instructions of a Dockerfile.
func buildStore(t *testing.T, name string, instructions ...string) string {
	t.Helper()
	dir := t.TempDir()
	image := fmt.Sprintf("rashomon-test-%s:%d", name, os.Getpid())
	const script = `dir=$1 image=$2; shift 2
		CGO_ENABLED=0 go build -o "$dir/store" ../../../../examples/files/gostore &&
		tar -C "$dir" -c store | docker import -c 'ENTRYPOINT ["/store"]' "$@" - "$image"`
	args := []string{"-c", script, "sh", dir, image}
	for _, instruction := range instructions {
		args = append(args, "-c", instruction)
	}
	if out, err := exec.CommandContext(t.Context(), "sh", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("docker", "rmi", image).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
	})
	return image
}

// The Compose file lists no port for the dependency, which is found at the one that its image exposes, nor for the worker,
// whose image exposes none and which cannot be reached.
func TestComposeWorkerWithoutPortRunsFromGo(t *testing.T) {
	testtier.RealTime(t, "runs containers")
	services := fmt.Sprintf(`services:
  db: {image: %q, command: [-listen, "0.0.0.0:5432"]}
  api: {image: %[2]q, command: [-listen, "0.0.0.0:8080", -peers, "n1=127.0.0.1:8080"]}
  worker: {image: %[2]q, command: [-listen, "127.0.0.1:0"]}`, buildStore(t, "db", "EXPOSE 5432"), buildStore(t, "api"))
	file := filepath.Join(t.TempDir(), "compose.yaml")
	if err := os.WriteFile(file, []byte(services), 0o600); err != nil {
		t.Fatal(err)
	}
	target, err := system{
		Compose: compose.File(file, "db", "api:8080", "worker"),
		Roles:   roles{{Name: "db", Nodes: 1, Dependency: true}, {Name: "api", Nodes: 1, Serves: true}, {Name: "worker", Nodes: 1}},
		Dial:    func(_ context.Context, address string) (rashomontest.Client, error) { return storeClient(address), nil },
	}.Target()
	if err != nil {
		t.Fatal(err)
	}
	rashomontest.Run(t, harness.Trial{
		Target: target, Workload: workloads.Register{}, Nemesis: nemesis.Kills("n3"),
		Rate: 50, Duration: 4 * time.Second, Dir: t.TempDir(),
	})
}
