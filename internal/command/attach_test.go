package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/attach"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// staging starts three nodes by hand, and writes the file that describes them.
func staging(t *testing.T, dir string) (file string, c attach.Cluster) {
	signal := func(name string) []string {
		return []string{"sh", "-c", "kill -s " + name + ` $(cat "$0")`, filepath.Join(dir, "{name}.pid")}
	}
	c = attach.Cluster{
		Name: "staging", Prefix: "trial/", Kill: signal("KILL"), Pause: signal("STOP"), Resume: signal("CONT"),
		Start: []string{"sh", "-c", `"$0" node mystore "$1" >/dev/null 2>&1 & echo $! > "$2"`, os.Args[0], "{address}", filepath.Join(dir, "{name}.pid")},
	}
	fill := func(word string, node attach.Node) string {
		return strings.NewReplacer("{name}", node.Name, "{address}", node.Address).Replace(word)
	}
	// Its nodes never start: it holds ports, so that nobody has them while ours are down.
	holder, err := process.World().Build(t.Context(), cluster.Spec{
		Nodes: cluster.Names(3), Program: func(cluster.Place) cluster.Program { return cluster.Program{} }, Logs: t.TempDir(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { holder.Close() })
	for i, name := range holder.Nodes() {
		node := attach.Node{Name: fmt.Sprintf("db%d", i+1), Address: holder.Address(name)}
		c.Nodes = append(c.Nodes, node)
		run := func(command []string) error {
			var words []string
			for _, word := range command {
				words = append(words, fill(word, node))
			}
			return exec.Command(words[0], words[1:]...).Run()
		}
		if err := run(c.Start); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = run(c.Kill) })
	}
	text, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(dir, "staging.json")
	if err := os.WriteFile(file, text, 0o666); err != nil {
		t.Fatal(err)
	}
	return file, c
}

// allAnswer waits until every node is there and answers.
func allAnswer(t *testing.T, c attach.Cluster) {
	t.Helper()
	deadline := time.After(time.Minute)
	poll := time.NewTicker(20 * time.Millisecond)
	defer poll.Stop()
	for _, node := range c.Nodes {
		for {
			_, _, err := ownClient(node.Address).Read(t.Context(), "is it there?")
			if err == nil {
				break
			}
			select {
			case <-poll.C:
			case <-deadline:
				t.Fatalf("%s does not answer: %v", node.Name, err)
			}
		}
	}
}

// attached is the command line of a trial of the three nodes, as a process.
func attached(t *testing.T, file, dir string, flags ...string) *exec.Cmd {
	flags = append([]string{"run", "mystore:nodes=one", "--world", "attach:" + file, "--dir", dir, "--workload", "my-registers", "--warmup", "500ms", "--interval", "500ms", "--recovery", "500ms"}, flags...)
	command := exec.CommandContext(t.Context(), os.Args[0], flags...)
	// The watchdog of a killed harness may hold its locks after the test has freed their ports.
	cache := filepath.Dir(file)
	command.Env = append(os.Environ(), "RASHOMON_TEST_COMMAND=own", "HOME="+cache, "XDG_CACHE_HOME="+cache)
	return command
}

// awaitFault waits until the only trial in the directory has injected a fault.
func awaitFault(t *testing.T, runs string) {
	t.Helper()
	deadline := time.After(time.Minute)
	poll := time.NewTicker(20 * time.Millisecond)
	defer poll.Stop()
	for {
		recorded, err := os.ReadFile(filepath.Join(runs, history.NemesisFile))
		if bytes.Contains(recorded, []byte(history.Inject)) {
			return
		}
		select {
		case <-poll.C:
		case <-deadline:
			t.Fatalf("no fault was injected: %v, %s", err, recorded)
		}
	}
}

// A cluster that exists is tried, without its data being touched, and runs afterwards.
func TestAttach(t *testing.T) {
	testtier.RealTime(t, "injects faults in real time")
	dir := t.TempDir()
	file, c := staging(t, dir)
	allAnswer(t, c)
	runs := filepath.Join(dir, "runs")
	for _, without := range [][]string{nil, {"--consent", "production"}} {
		said, err := attached(t, file, runs, without...).CombinedOutput()
		if exit, ok := err.(*exec.ExitError); !ok || exit.ExitCode() != exitUsage || !strings.Contains(string(said), `faults may damage the cluster "staging", so your consent is required`) {
			t.Errorf("%v without consent: %v, %s", without, err, said)
		}
	}
	said, err := attached(t, file, filepath.Join(dir, "paused"), "--consent", "staging", "--nemesis", "pause", "--duration", "4s").CombinedOutput()
	if err != nil || !strings.Contains(string(said), "PASS: no violations found") {
		t.Errorf("%v: %s", err, said)
	}
	said, err = attached(t, file, runs, "--consent", "staging", "--nemesis", "pause,partition", "--duration", "4s").CombinedOutput()
	if exit, ok := err.(*exec.ExitError); !ok || exit.ExitCode() != exitUndecided || !strings.Contains(string(said), "No partition fault was injected") {
		t.Errorf("with a fault that the cluster has no commands for: %v: %s", err, said)
	}
	allAnswer(t, c)
	recorded, err := history.ReadRun(runs)
	if err != nil {
		t.Fatal(err)
	}
	paused, skipped := 0, 0
	for _, event := range recorded.Events {
		switch {
		case event.Type == history.Inject && event.Family == "pause":
			paused++
		case event.Type == history.Skip && strings.Contains(event.Reason, "has no cut and heal commands"):
			skipped++
		}
	}
	if prefix := recorded.Manifest.KeyPrefix; paused == 0 || skipped == 0 || !strings.HasPrefix(prefix, "trial/") || len(recorded.Manifest.Nodes) != 3 {
		t.Errorf("%d pauses, %d skipped, prefix %q, nodes %v", paused, skipped, prefix, recorded.Manifest.Nodes)
	}
}

// A cluster that a killed harness has left broken is mended.
func TestAttachedClusterOfAKilledHarness(t *testing.T) {
	testtier.RealTime(t, "kills harnesses in real time")
	for _, faults := range []string{"kill:all", "pause:all", "kill,pause"} {
		t.Run(faults, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			file, c := staging(t, dir)
			allAnswer(t, c)
			harness := attached(t, file, filepath.Join(dir, "runs"), "--consent", "staging", "--nemesis", faults, "--duration", "1m")
			if err := harness.Start(); err != nil {
				t.Fatal(err)
			}
			awaitFault(t, filepath.Join(dir, "runs"))
			if err := harness.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = harness.Wait()
			allAnswer(t, c)
		})
	}
}
