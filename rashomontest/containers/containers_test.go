package containers_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	_ "github.com/rashomon-io/rashomon/rashomontest/containers"
	"github.com/rashomon-io/rashomon/workloads"
)

// A client is the address of a node of examples/files/gostore.
type client string

func (c client) do(ctx context.Context, method, key, body string) (reply string, status int, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+string(c)+"/"+key, strings.NewReader(body))
	if err != nil {
		return "", 0, err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", 0, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusInternalServerError {
		err = fmt.Errorf("%s", response.Status)
	}
	return string(text), response.StatusCode, err
}

func (c client) Read(ctx context.Context, key string) (int64, bool, error) {
	reply, status, err := c.do(ctx, http.MethodGet, key, "")
	if err != nil || status == http.StatusNotFound {
		return 0, false, err
	}
	value, err := strconv.ParseInt(reply, 10, 64)
	return value, true, err
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, key, fmt.Sprint(value))
	return err
}

func (client) Close() error { return nil }

// This package has no TestMain.
func TestImage(t *testing.T) {
	testtier.RealTime(t, "runs containers")
	image := fmt.Sprint("rashomon-test-gostore:", os.Getpid())
	build := exec.CommandContext(t.Context(), "sh", "-c",
		`CGO_ENABLED=0 go build -o "$1/store" ../../examples/files/gostore && tar -C "$1" -c store | docker import -c 'ENTRYPOINT ["/store"]' - "$2"`, "sh", t.TempDir(), image)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() {
		if out, err := exec.Command("docker", "rmi", image).CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
	})
	target, err := rashomontest.System{
		Image: image, NoFailover: true,
		Args: func(n rashomontest.Node) []string {
			return []string{"-id", n.Name, "-listen", n.Listen, "-dir", n.Data, "-peers", n.JoinPeers(",", "%s=%s")}
		},
		Dial: func(_ context.Context, address string) (rashomontest.Client, error) { return client(address), nil },
	}.Target()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	trial := harness.Trial{Target: target, Workload: workloads.Register{}, Nemesis: nemesis.Kills("one"), Nodes: 3, Rate: 50, Duration: 4 * time.Second, Dir: dir}
	if _, result, err := harness.Run(t.Context(), trial); err != nil || result.AsClaimed != checker.AsClaimed {
		t.Fatalf("%s: %v", result.AsClaimed, err)
	}

	id, err := exec.CommandContext(t.Context(), "docker", "inspect", "--format", "{{.Id}}", image).Output()
	if err != nil {
		t.Fatal(err)
	}
	want := []history.Software{{Image: image, Digest: strings.TrimSpace(string(id))}}
	if manifest, err := history.ReadManifest(dir); err != nil || !slices.Equal(manifest.Software, want) {
		t.Errorf("the run records %+v, %v; want %+v", manifest.Software, err, want)
	}
}
