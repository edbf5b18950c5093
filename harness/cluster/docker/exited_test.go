package docker

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// Every end is told once, at once, with all that the node has said in its log; one
// that the harness brought about is not.
func TestExitedIsTold(t *testing.T) {
	logs := t.TempDir()
	var mu sync.Mutex
	var told []string
	arrived := make(chan bool, 10)
	c := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo, Logs: logs, Exited: func(node cluster.Node, status string) {
		defer func() { arrived <- true }()
		text, err := os.ReadFile(filepath.Join(logs, node, "stderr.log"))
		mu.Lock()
		defer mu.Unlock()
		told = append(told, node+": "+status)
		if strings.HasPrefix(status, "exit") && (err != nil || strings.Count(string(text), "out of luck\n") != len(told)) {
			t.Errorf("told %q, and the log has only %v\n%s", told, err, text)
		}
	}})
	live := func() {
		t.Helper()
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
	}
	awaitTold := func() {
		t.Helper()
		select {
		case <-arrived:
		case <-time.After(time.Minute):
			t.Fatal("nobody was told")
		}
	}
	for range 3 { // restarted as soon as it can be
		live()
		request(c.Address("n1"), "exit 3", time.Minute)
		eventually.Holds(t, "exited", func() bool { return c.State("n1") == cluster.Exited })
		live()
		awaitTold()
		must(t, c.Kill(t.Context(), "n1")) // is not told
	}
	live()
	_, err := c.engine.api.ContainerKill(t.Context(), c.nodes["n1"].target, client.ContainerKillOptions{Signal: "SIGKILL"})
	must(t, err)
	awaitTold()
	live()
	must(t, c.Close())
	mu.Lock()
	defer mu.Unlock()
	want := []string{"n1: exit status 3", "n1: exit status 3", "n1: exit status 3", "n1: signal: killed"}
	if !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
}

func TestExitForWantOfMemoryIsTold(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	told := make(chan string, 1)
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo, Exited: func(_ cluster.Node, status string) { told <- status }})
	const limit = 64 << 20 // bytes
	_, err := c.engine.api.ContainerUpdate(t.Context(), c.nodes["n1"].target, client.ContainerUpdateOptions{
		Resources: &container.Resources{Memory: limit, MemorySwap: limit},
	})
	if err != nil {
		t.Skip(err) // no memory controller
	}
	for try := 1; ; try++ { // a busy engine may hear of the end before it hears of the reason
		request(c.Address("n1"), "devour", time.Minute)
		select {
		case status := <-told:
			if status == "signal: killed, out of memory" {
				return
			}
			if status != "signal: killed" || try == 20 {
				t.Fatalf("told %q", status)
			}
		case <-time.After(time.Minute):
			t.Fatal("nobody was told")
		}
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
	}
}

// What comes before a target and fails says so: the target has not crashed.
func TestATargetThatHasNotBegun(t *testing.T) {
	for _, before := range []string{"gate", "disk"} {
		said, err := exec.Command(os.Args[0], before).CombinedOutput() // without a target
		if err == nil || !strings.HasPrefix(string(said), lifecycle.NotBegun) {
			t.Errorf("%s: %v, %q, want it to begin with %q", before, err, said, lifecycle.NotBegun)
		}
	}
}
