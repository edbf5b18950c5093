package docker

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// runHarness builds, uses and closes clusters until it is killed.
func runHarness(logs string) {
	check := func(err error) {
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	ctx := context.Background()
	fmt.Println("up")
	services := cluster.Services{Companions: map[string]cluster.Program{"front": {Args: []string{"echo", "front", ":7000", ""}}}}
	for {
		c, err := World().Build(ctx, cluster.Spec{Nodes: cluster.Names(2), Program: echo, Services: services, Logs: logs, Faults: []cluster.Fault{cluster.CutFault, cluster.DiskFault}})
		check(err)
		check(c.(*containers).Each(ctx, "start", (*node).start))
		check(c.Pause(ctx, "n2"))
		check(c.Kill(ctx, "n1"))
		check(c.Close())
	}
}

// left describes what an engine has of the owner.
func left(t *testing.T, e *engine, o owner) (found []string) {
	t.Helper()
	mine := labelled(ownerLabel + "=" + o.String())
	containers, err := e.api.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: mine})
	must(t, err)
	networks, err := e.api.NetworkList(t.Context(), client.NetworkListOptions{Filters: mine})
	must(t, err)
	volumes, err := e.api.VolumeList(t.Context(), client.VolumeListOptions{Filters: mine})
	must(t, err)
	for _, c := range containers.Items {
		// A busy engine lists some that are gone: see removeOnce.
		if _, err := e.api.ContainerInspect(t.Context(), c.ID, client.ContainerInspectOptions{}); !errdefs.IsNotFound(err) {
			found = append(found, fmt.Sprint("container", c.Names, c.State))
		}
	}
	for _, n := range networks.Items {
		found = append(found, "network "+n.Name)
	}
	for _, v := range volumes.Items {
		found = append(found, "volume "+v.Name)
	}
	return found
}

// Whenever the harness is killed, nothing of it is left.
func TestKilledHarnessLeavesNothing(t *testing.T) {
	needEngine(t)
	rounds := 5
	if !testtier.NightlyEnabled() {
		rounds = 1
	}
	for range rounds {
		moment := time.Duration(mathrand.IntN(4000)) * time.Millisecond
		t.Run(moment.String(), func(t *testing.T) { killHarness(t, moment) })
	}
}

func killHarness(t *testing.T, moment time.Duration) {
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	_, err = e.image(t.Context(), own, nil) // or the harness is busy building it
	must(t, err)
	executable, err := os.Executable()
	must(t, err)
	harness := exec.Command(executable, "test-harness", t.TempDir())
	token := "RASHOMON_TEST=" + rand.Text()
	harness.Env = append(os.Environ(), token)
	var complaints bytes.Buffer
	harness.Stderr = &complaints
	stdout, err := harness.StdoutPipe()
	must(t, err)
	must(t, harness.Start())
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		t.Errorf("the harness did not come up: %v", err)
	}
	start, _ := startOf(harness.Process.Pid)
	its := owner{thisMachine(), harness.Process.Pid, start}
	eventually.Holds(t, "the harness builds", func() bool { return len(left(t, e, its)) > 0 || harness.ProcessState != nil })
	<-time.After(moment)
	must(t, harness.Process.Kill())
	killed := time.Now()
	harness.Wait()
	if complaints.Len() > 0 {
		t.Errorf("the harness complained: %s", &complaints)
	}
	t.Logf("killed after %v, removed %v later", moment, removed(t, e, its, token, killed))
}

// removed waits until nothing of the owner is left, and returns how long that
// took since its death. Late arrivals are removed too, so it looks until the
// reaper has ended.
func removed(t *testing.T, e *engine, its owner, token string, died time.Time) (took time.Duration) {
	t.Helper()
	look := time.NewTicker(100 * time.Millisecond)
	defer look.Stop()
	for len(processes(token)) > 0 && time.Since(died) < 2*time.Minute {
		if len(left(t, e, its)) > 0 {
			took = time.Since(died)
		}
		<-look.C
	}
	if remaining := append(left(t, e, its), processes(token)...); len(remaining) > 0 {
		t.Errorf("left behind: %q", remaining)
	}
	return took
}

// A test that go test ends, because its time is up, has no chance to clean up.
func TestTimedOutTestLeavesNothing(t *testing.T) {
	testtier.Nightly(t, "is a second test of the cleanup")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	_, err = e.image(t.Context(), own, nil)
	must(t, err)
	executable, err := os.Executable()
	must(t, err)
	for timeout := 4 * time.Second; timeout < 3*time.Minute; timeout *= 2 {
		test := exec.Command(executable, "-test.run=^TestHangs$", "-test.timeout="+timeout.String())
		token := "RASHOMON_TEST=" + rand.Text()
		test.Env = append(os.Environ(), token, "TMPDIR="+t.TempDir()) // which it cannot remove itself
		var output bytes.Buffer
		test.Stdout, test.Stderr = &output, &output
		must(t, test.Start())
		start, _ := startOf(test.Process.Pid)
		its := owner{thisMachine(), test.Process.Pid, start}
		if err := test.Wait(); err == nil || !strings.Contains(output.String(), "test timed out") {
			t.Fatalf("the test ended with %v: %s", err, &output)
		}
		t.Logf("removed %v after its end", removed(t, e, its, token, time.Now()))
		if strings.Contains(output.String(), running) {
			return
		}
		t.Logf("a busy machine builds no cluster in %v", timeout)
	}
	t.Error("no cluster was built")
}

// running is what TestHangs says.
const running = "a cluster runs"

// TestHangs is what TestTimedOutTestLeavesNothing runs.
func TestHangs(t *testing.T) {
	if os.Getenv("RASHOMON_TEST") == "" {
		t.Skip("only TestTimedOutTestLeavesNothing runs it")
	}
	c := built(t, cluster.Spec{Nodes: cluster.Names(2), Program: echo, Faults: []cluster.Fault{cluster.CutFault}})
	must(t, c.Start(t.Context(), "n1"))
	fmt.Println(running)
	<-t.Context().Done()
}

// processes returns those whose environment contains a token.
func processes(token string) (found []string) {
	all, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range all {
		if environment, _ := os.ReadFile(path); strings.Contains(string(environment), token) {
			found = append(found, path)
		}
	}
	return found
}

func TestSweep(t *testing.T) {
	testtier.Nightly(t, "is a second test of the cleanup")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	image, err := e.image(t.Context(), own, nil)
	must(t, err)
	process := exec.CommandContext(t.Context(), "sleep", "600")
	must(t, process.Start())
	start, _ := startOf(process.Process.Pid)
	mortal, alive, elsewhere := owner{thisMachine(), process.Process.Pid, start}, thisProcess(), owner{"elsewhere", process.Process.Pid, start}
	for _, o := range []owner{mortal, alive, elsewhere} {
		s := newSession()
		defer func() { must(t, e.remove(t.Context(), s, 0)) }()
		labels := map[string]string{sessionLabel: string(s), ownerLabel: o.String()}
		_, err := e.api.NetworkCreate(t.Context(), s.name("network"), client.NetworkCreateOptions{Labels: labels})
		must(t, err)
		_, err = e.api.VolumeCreate(t.Context(), client.VolumeCreateOptions{Name: s.name("volume"), Labels: labels})
		must(t, err)
		created, err := e.createContainer(t.Context(), testcontainers.ContainerRequest{
			Image: image, Cmd: []string{"holder"}, Labels: labels, Networks: []string{s.name("network")},
			HostConfigModifier: func(host *container.HostConfig) { host.Binds = []string{s.name("volume") + ":/volume"} },
		})
		must(t, err)
		must(t, created.Start(t.Context()))
	}
	must(t, process.Process.Kill()) // not earlier: whoever builds a cluster on this machine sweeps, too
	process.Wait()
	must(t, e.sweep(t.Context()))
	for o, want := range map[owner]int{mortal: 0, alive: 3, elsewhere: 3} {
		if found := left(t, e, o); len(found) != want {
			t.Errorf("of %s there is left: %q, want %d", o, found, want)
		}
	}
}
