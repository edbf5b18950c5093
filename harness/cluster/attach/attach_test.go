//go:build linux || darwin

package attach

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// The test binary is also the nodes, and the harness that is killed.
func TestMain(m *testing.M) {
	Main()
	if len(os.Args) > 2 {
		switch os.Args[1] {
		case "test-node":
			serveEcho(os.Args[2])
		case "test-runs":
			if serves(context.Background(), os.Args[2]) != nil {
				os.Exit(1)
			}
			return
		case "test-harness":
			breakAndWait(os.Args[2], os.Args[3])
		}
	}
	os.Exit(runWithOwnCache(m))
}

// runWithOwnCache keeps the tests' locks apart from those of other programs. Locks are named by
// address, and another program's watchdog may still hold one for a port that is free again.
func runWithOwnCache(m *testing.M) int {
	dir, err := os.MkdirTemp("", "attach-test-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = errors.Join(os.Setenv("HOME", dir), os.Setenv("XDG_CACHE_HOME", dir))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// serveEcho is a node.
func serveEcho(address string) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for {
		connection, err := listener.Accept()
		if err != nil {
			os.Exit(1)
		}
		go func() {
			defer connection.Close()
			for lines := bufio.NewScanner(connection); lines.Scan(); {
				fmt.Fprintln(connection, lines.Text())
			}
		}()
	}
}

// three is a cluster of three nodes that run, each of which has a file with its
// process's number in dir.
func three(t *testing.T, dir string) Cluster {
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	signal := func(name string) []string {
		return []string{"sh", "-c", "kill -s " + name + ` $(cat "$0")`, filepath.Join(dir, "{name}.pid")}
	}
	c := Cluster{
		Name: "staging", Consent: "staging", Prefix: "rashomon/",
		Kill: signal("KILL"), Pause: signal("STOP"), Resume: signal("CONT"),
		Start: []string{"sh", "-c", `"$0" test-node "$1" >/dev/null 2>&1 & echo $! > "$2"`, binary, "{address}", filepath.Join(dir, "{name}.pid")},
		Runs:  []string{binary, "test-runs", "{address}"},
	}
	// Its nodes never start: it holds ports, so that nobody has them while ours are down.
	holder, err := process.World().Build(t.Context(), spec(t.TempDir()))
	must(t, err)
	t.Cleanup(func() { holder.Close() })
	for i, name := range holder.Nodes() {
		c.Nodes = append(c.Nodes, Node{Name: fmt.Sprintf("db%d", i+1), Address: holder.Address(name)})
	}
	h := newHand(c, cluster.Names(3))
	t.Cleanup(func() {
		for _, name := range cluster.Names(3) {
			_ = h.carryOut(kill, name)
		}
	})
	for _, name := range cluster.Names(3) {
		if err := h.carryOut(start, name); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// answers returns nil if the node does what it is asked.
func answers(address string, patience time.Duration) error {
	connection, err := net.DialTimeout("tcp", address, patience)
	if err != nil {
		return err
	}
	defer connection.Close()
	if err := connection.SetDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	if _, err := fmt.Fprintln(connection, "hello"); err != nil {
		return err
	}
	_, err = bufio.NewReader(connection).ReadString('\n')
	return err
}

func eventuallyAnswer(t *testing.T, c Cluster) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	poll := time.NewTicker(20 * time.Millisecond)
	defer poll.Stop()
	for _, node := range c.Nodes {
		for {
			err := answers(node.Address, 5*time.Second)
			if err == nil {
				break
			}
			select {
			case <-poll.C:
			case <-ctx.Done():
				t.Fatalf("%s does not answer: %v", node.Name, err)
			}
		}
	}
}

func spec(logs string) cluster.Spec {
	return cluster.Spec{Nodes: cluster.Names(3), Logs: logs, Program: func(cluster.Place) cluster.Program { return cluster.Program{} }}
}

func build(t *testing.T, c Cluster) *attached {
	t.Helper()
	built, err := World(c).Build(t.Context(), spec(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { built.Close() })
	for _, name := range built.Nodes() {
		if err := built.Start(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	return built.(*attached)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Each fault does what it says, healing undoes it, and Close undoes what is left.
func TestFaults(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	c := three(t, t.TempDir())
	a := build(t, c)
	ctx := t.Context()
	first, second := c.Nodes[0].Address, c.Nodes[1].Address

	must(t, a.Kill(ctx, "n1"))
	must(t, a.Kill(ctx, "n1"))
	if answers(first, time.Minute) == nil || a.State("n1") != cluster.Down {
		t.Errorf("a killed node answers, or is %s", a.State("n1"))
	}
	if err := a.Pause(ctx, "n1"); err == nil {
		t.Error("a killed node was paused")
	}
	must(t, a.Start(ctx, "n1"))
	if err := answers(first, time.Minute); err != nil || a.State("n1") != cluster.Running {
		t.Errorf("%v; it is %s", err, a.State("n1"))
	}
	if err := a.Start(ctx, "n1"); err == nil {
		t.Error("a node that runs was started")
	}

	must(t, a.Pause(ctx, "n2"))
	must(t, a.Pause(ctx, "n2"))
	for answers(second, 500*time.Millisecond) == nil && t.Context().Err() == nil { // kill does not wait until the last thread has stopped
	}
	if a.State("n2") != cluster.Paused {
		t.Errorf("a paused node is %s", a.State("n2"))
	}
	must(t, a.Resume(ctx, "n2"))
	must(t, a.Resume(ctx, "n2"))
	if err := answers(second, time.Minute); err != nil || a.State("n2") != cluster.Running {
		t.Errorf("%v; it is %s", err, a.State("n2"))
	}

	must(t, a.Kill(ctx, "n1"))
	must(t, a.Pause(ctx, "n2"))
	must(t, a.Pause(ctx, "n3"))
	must(t, a.Kill(ctx, "n3"))
	must(t, a.Close())
	must(t, a.Close())
	eventuallyAnswer(t, c)
}

// Links are cut by commands, one way, and healed once; what is left is healed at the end.
// What nodes log is in the run directory.
func TestLinksAndLogs(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	dir := t.TempDir()
	did := filepath.Join(dir, "did")
	tell := func(what string) []string {
		return []string{"sh", "-c", `echo "$0" >> ` + did, what + " {from-name}>{name} {from-host}>{host}"}
	}
	c := three(t, dir)
	c.Cut, c.Heal = tell("cut"), tell("heal")
	c.Logs = []string{"sh", "-c", `echo "$0 $$"; exec sleep 1000`, "{name}"}
	logs := t.TempDir()
	built, err := World(c).Build(t.Context(), spec(logs))
	must(t, err)
	defer built.Close()
	must(t, built.Start(t.Context(), "n2"))
	var reader int
	eventually.Holds(t, "n2's log is there", func() bool {
		text, _ := os.ReadFile(filepath.Join(logs, "n2", "stdout.log"))
		read, _ := fmt.Sscanf(string(text), "db2 %d\n", &reader)
		return read == 1
	})
	one, other := cluster.Link{From: "n1", To: "n2"}, cluster.Link{From: "n3", To: "n1"}
	silent := cluster.Condition{Cut: cluster.Silent}
	must(t, built.SetLinks(t.Context(), []cluster.Link{one}, silent))
	must(t, built.SetLinks(t.Context(), []cluster.Link{one, other}, cluster.Condition{}))
	must(t, built.SetLinks(t.Context(), []cluster.Link{other}, silent))
	if err := built.SetLinks(t.Context(), []cluster.Link{one}, cluster.Condition{Cut: cluster.Reset}); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a reset: %v", err)
	}
	must(t, built.Close())
	if err := syscall.Kill(reader, 0); err != syscall.ESRCH {
		t.Errorf("the command that reads n2's log goes on: %v", err)
	}
	text, err := os.ReadFile(did)
	must(t, err)
	const hosts = " 127.0.0.1>127.0.0.1\n"
	if want := "cut db1>db2" + hosts + "heal db1>db2" + hosts + "cut db3>db1" + hosts + "heal db3>db1" + hosts; string(text) != want {
		t.Errorf("done was\n%swant\n%s", text, want)
	}
}

// A command that reads a log and ends has missed something.
func TestLogsThatEnd(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	c := three(t, t.TempDir())
	open := filepath.Join(t.TempDir(), "open") // until the command ends
	must(t, syscall.Mkfifo(open, 0o600))
	c.Logs = []string{"sh", "-c", `exec 9> "$0"; exit 3`, open}
	built, err := World(c).Build(t.Context(), spec(t.TempDir()))
	must(t, err)
	defer built.Close()
	must(t, built.Start(t.Context(), "n2"))
	_, err = os.ReadFile(open)
	must(t, err)
	const want = "exited before the end of the trial: exit status 3"
	if err := built.Close(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// Two trials do not have the same node at once, whatever its cluster is called; and who has
// ended has none, however that was. Of their locks, nothing is left.
func TestTwoTrials(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	cache := ownCache(t)
	c := three(t, t.TempDir())
	a := build(t, c)
	second := c
	second.Name, second.Consent = "other", "other"
	want := fmt.Sprintf(`cannot attach to "other": another trial is using db1 (process %d, since `, os.Getpid())
	if _, err := World(second).Build(t.Context(), spec(t.TempDir())); err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v, want %s", err, want)
	}
	must(t, a.guardian.process.Process.Kill())
	<-a.guardian.read
	must(t, a.Close())
	must(t, build(t, second).Close())
	must(t, filepath.WalkDir(cache, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			t.Errorf("%s is left", path)
		}
		return err
	}))
}

// ownCache is where the test's locks are, in place of the user's cache.
func ownCache(t *testing.T) string {
	dir := t.TempDir()
	t.Setenv("HOME", dir)
	t.Setenv("XDG_CACHE_HOME", dir)
	return dir
}

// breakAndWait is the harness that is killed: it does one fault after the other.
func breakAndWait(file, logs string) {
	c, err := Read(file)
	if err != nil {
		panic(err)
	}
	c.Consent = c.Name
	a, err := World(c).Build(context.Background(), spec(logs))
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	for _, name := range a.Nodes() {
		if err := a.Start(ctx, name); err != nil {
			panic(err)
		}
	}
	fmt.Println("attached")
	for {
		if err := errors.Join(a.Kill(ctx, "n1"), a.Pause(ctx, "n2"), a.Kill(ctx, "n3"), a.Start(ctx, "n1"), a.Resume(ctx, "n2"), a.Start(ctx, "n3")); err != nil {
			panic(err)
		}
	}
}

// Whenever the harness is killed, all nodes run again.
func TestKilledHarness(t *testing.T) {
	testtier.RealTime(t, "kills harnesses in real time")
	for range 5 {
		moment := time.Duration(rand.IntN(400)) * time.Millisecond
		t.Run(moment.String(), func(t *testing.T) {
			dir, logs := t.TempDir(), t.TempDir()
			c := three(t, dir)
			file := filepath.Join(dir, "staging.json")
			write(t, file, c)
			harness := exec.Command(os.Args[0], "test-harness", file, logs)
			harness.Stderr = t.Output()
			stdout, err := harness.StdoutPipe()
			must(t, err)
			must(t, harness.Start())
			if line, err := bufio.NewReader(stdout).ReadString('\n'); line != "attached\n" {
				t.Fatalf("the harness began with %q, %v", line, err)
			}
			<-time.After(moment)
			must(t, harness.Process.Kill())
			_ = harness.Wait()
			guardianEnds(t, filepath.Join(logs, "attach.log"))
			eventuallyAnswer(t, c)
		})
	}
}

// guardianEnds waits until nobody has the guardian's log any more, and returns when
// all is undone.
func guardianEnds(t *testing.T, log string) {
	t.Helper()
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		t.Skip("looking for the guardian needs /proc")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	poll := time.NewTicker(20 * time.Millisecond)
	defer poll.Stop()
	for {
		held := false
		links, _ := filepath.Glob("/proc/[0-9]*/fd/2")
		for _, link := range links {
			path, _ := os.Readlink(link)
			held = held || path == log
		}
		if !held {
			break
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			t.Fatal("the guardian has not ended")
		}
	}
	if said, err := os.ReadFile(log); err != nil || len(said) > 0 {
		t.Errorf("the guardian said %q, %v", said, err)
	}
}

// Who kills the guardian gets errors, and the cluster back.
func TestKilledGuardian(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	ownCache(t) // a killed guardian leaves its locks
	c := three(t, t.TempDir())
	a := build(t, c)
	must(t, a.Kill(t.Context(), "n1"))
	must(t, a.Pause(t.Context(), "n2"))
	must(t, a.guardian.process.Process.Kill())
	<-a.guardian.read
	if err := a.Kill(t.Context(), "n3"); !errors.Is(err, errGone) {
		t.Errorf("got %v, want %v", err, errGone)
	}
	must(t, a.Close())
	eventuallyAnswer(t, c)
}
