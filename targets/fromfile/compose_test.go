package fromfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// composeDir writes compose.yaml and other files, given as pairs of name and content, to a new directory.
func composeDir(t *testing.T, compose string, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(append(files, "compose.yaml", compose), 2) {
		name := filepath.Join(dir, pair[0])
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(pair[1]), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// composeTarget loads a target file with those keys. Its client is a program unless they name another.
func composeTarget(t *testing.T, keys, compose string, files ...string) (harness.Target, error) {
	t.Helper()
	if !strings.Contains(keys, "client:") {
		keys += "\nclient: [ask]"
	}
	return Target(filepath.Join(composeDir(t, compose, append(files, "store.yaml", "name: store\ncompose: compose.yaml\n"+keys)...), "store.yaml"))
}

func checkEqual[T any](t *testing.T, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v; want %q", err, want)
	}
}

func TestRedirectsToComposeAddresses(t *testing.T) {
	target, err := composeTarget(t, "nodes: [a, b]\nclient: {read: {redis: [GET, '{{.Key}}']}}", `services:
  a: {image: redis, expose: [6379]}
  b: {image: redis, container_name: second, ports: ["7002:6380"]}`)
	if err != nil {
		t.Fatal(err)
	}
	peers := map[cluster.Node]string{"n1": "10.0.0.1:6379", "n2": "10.0.0.2:6380"}
	for node, address := range peers {
		target.Program(cluster.Place{World: "docker", Node: node, Listen: address, Peers: peers})
	}
	client, err := target.Open(t.Context(), fleet{t: t, addresses: []string{
		serveRedis(t, func(key string, _ bool) string { return "-MOVED 1 " + key }),
		serveRedis(t, func(string, bool) string { return ":2" }),
	}}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for address, want := range map[string]string{"b:6380": "ok [2]", "second:6380": "ok [2]", "localhost:7002": "ok [2]", "localhost:7003": "fail"} {
		if got := outcomeOf(t, client.(workloads.AnyClient), history.Read, address); got != want {
			t.Errorf("redirect to %s: %s, want %s", address, got, want)
		}
	}
}
