package docker

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

func TestKillAndStartKeepAddressAndData(t *testing.T) {
	logs := t.TempDir()
	c := started(t, cluster.Spec{Nodes: cluster.Names(2), Program: echo, Logs: logs})
	address, ip := c.Address("n1"), c.nodes["n1"].ip
	expect(t, c, "n1", "put 42", "<nil>")
	for range 2 {
		must(t, c.Kill(t.Context(), "n1"))
		if got := c.State("n1"); got != cluster.Down {
			t.Errorf("killed, and it is %s", got)
		}
		if answer, err := request(address, "ping", 5*time.Second); err == nil {
			t.Errorf("a dead node answers %q", answer)
		}
		must(t, c.Kill(t.Context(), "n1")) // does nothing
		must(t, c.Start(t.Context(), "n1"))
		if c.Start(t.Context(), "n1") == nil {
			t.Error("a running node was started")
		}
		awaitServing(t, c, "n1")
		expect(t, c, "n1", "cat /data/value", "42")
		expect(t, c, "n2", "ask n1", "pong from n1")
		if c.Address("n1") != address || c.nodes["n1"].ip != ip {
			t.Error("it has moved")
		}
	}
	inspected, err := c.engine.api.ContainerInspect(t.Context(), c.nodes["n1"].target, client.ContainerInspectOptions{})
	must(t, err)
	if path := inspected.Container.LogPath; path != "" {
		t.Errorf("the engine keeps its logs, too, and without bound: %s", path)
	}
	must(t, c.Close())
	for name, want := range map[string]string{"stdout.log": "n1 serves\n", "stderr.log": " was killed, "} {
		text, err := os.ReadFile(filepath.Join(logs, "n1", name))
		if err != nil || strings.Count(string(text), want) != 3 {
			t.Errorf("%s, %v, does not have three times %q:\n%s", name, err, want, text)
		}
	}
}

func TestPause(t *testing.T) {
	c := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo})
	if c.Pause(t.Context(), "n1") == nil || c.Resume(t.Context(), "n1") == nil {
		t.Error("a node that never ran was paused or resumed")
	}
	must(t, c.Start(t.Context(), "n1"))
	awaitServing(t, c, "n1")
	must(t, c.Resume(t.Context(), "n1")) // does nothing
	for range 3 {
		must(t, c.Pause(t.Context(), "n1"))
		must(t, c.Pause(t.Context(), "n1")) // does nothing
		if got := c.State("n1"); got != cluster.Paused {
			t.Errorf("paused, and it is %s", got)
		}
		if got, err := request(c.Address("n1"), "ping", 50*time.Millisecond); !os.IsTimeout(err) {
			t.Errorf("a paused node answered %q, %v", got, err)
		}
		must(t, c.Resume(t.Context(), "n1"))
		expect(t, c, "n1", "ping", "pong from n1")
		if got := c.State("n1"); got != cluster.Running {
			t.Errorf("resumed, and it is %s", got)
		}
	}
	must(t, c.Pause(t.Context(), "n1"))
	must(t, c.Kill(t.Context(), "n1"))
	if got := c.State("n1"); got != cluster.Down {
		t.Errorf("paused and killed, and it is %s", got)
	}
	must(t, c.Start(t.Context(), "n1"))
	awaitServing(t, c, "n1")
}

func TestNodeThatEndsByItself(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	logs := t.TempDir()
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo, Logs: logs})
	for range 2 { // it can be started again
		if _, err := request(c.Address("n1"), "exit 7", time.Minute); err == nil {
			t.Error("it answered")
		}
		eventually.Holds(t, "exited", func() bool { return c.State("n1") == cluster.Exited })
		path := filepath.Join(logs, "n1", "stderr.log")
		if text, err := os.ReadFile(path); !strings.Contains(string(text), "out of luck\n") {
			t.Errorf("its last words are not in %s: %v %s", path, err, text)
		}
		err := c.Pause(t.Context(), "n1")
		for _, want := range []string{"exited with status 7", " s after start", path} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error %q does not say %q", err, want)
			}
		}
		must(t, c.Kill(t.Context(), "n1")) // does nothing
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
	}
}

// A node has its own name, its target is not PID 1, and there is one address at
// which n1 is found: a second one would be a way around partitions.
func TestNodesAreApart(t *testing.T) {
	c := started(t, cluster.Spec{Nodes: cluster.Names(2), Program: echo})
	for _, name := range c.Nodes() {
		got, err := request(c.Address(name), "host n1", time.Minute)
		want := fmt.Sprintf("%s [%s] ", name, c.nodes["n1"].ip)
		if !strings.HasPrefix(got, want) || strings.HasSuffix(got, " 1") || err != nil {
			t.Errorf("%s is %q, %v; want %q and not PID 1", name, got, err, want)
		}
	}
	expect(t, c, "n1", "ask n2", "pong from n2")
	expect(t, c, "n2", "ask n2", "pong from n2")
}

// A killed target takes its children along, and the holder reaps them.
func TestKillReachesChildren(t *testing.T) {
	testtier.Nightly(t, "is a second test of a fault in containers")
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo})
	for range 2 {
		awaitProcesses(t, c, "holder echo agent")
		expect(t, c, "n1", "child", "<nil>")
		awaitProcesses(t, c, "holder echo echo agent")
		must(t, c.Kill(t.Context(), "n1"))
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
	}
	awaitProcesses(t, c, "holder echo agent")
}

// awaitProcesses waits until n1 sees exactly these roles, of the living and of
// zombies, in its PID namespace.
func awaitProcesses(t *testing.T, c cluster.Cluster, want string) {
	t.Helper()
	eventually.Holds(t, "n1 sees the processes "+want, func() bool {
		got, err := request(c.Address("n1"), "processes", time.Second)
		return err == nil && got == want
	})
}

func TestFilesAndEnvironment(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	text := "one"
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Program: func(place cluster.Place) cluster.Program {
		program := echo(place)
		program.Env = []string{"STORY=" + text}
		program.Files = map[string][]byte{"/etc/deep/story": []byte(text), "deep/story": []byte(text), "value": []byte("0")}
		return program
	}})
	for _, want := range []string{"one", "two"} { // the program may change between lives
		expect(t, c, "n1", "env STORY", want)
		expect(t, c, "n1", "cat /etc/deep/story", want)
		expect(t, c, "n1", "cat /data/deep/story", want)
		expect(t, c, "n1", "cat /data/value", "0") // written before each start
		expect(t, c, "n1", "put 42", "<nil>")
		must(t, c.Kill(t.Context(), "n1"))
		text = "two"
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
	}
}

// theirs is the path of the program in an image of somebody else's.
const theirs = "/usr/bin/store"

// imageOf makes an image of somebody else's, whose program is that of the tests, for as
// long as the test runs.
func imageOf(t *testing.T, e *engine, more string) string {
	t.Helper()
	defer holdImages()()
	base, err := e.image(t.Context(), own, nil)
	must(t, err)
	// Removing an image also removes its parents that have no name, even if another test's build has just found them in
	// the engine's cache. So the layer that all tests share has a name, and the label keeps the later ones apart.
	shared, tag := strings.Replace(base, ":", "-test:", 1), string(newSession())
	if _, err := e.api.ImageInspect(t.Context(), shared); err != nil {
		dockerfile := fmt.Sprintf("FROM %s AS base\nFROM scratch\nLABEL %s=test\nCOPY --from=base %s %s\n", base, imageLabel, binary, theirs)
		must(t, e.buildImage(t.Context(), shared, map[string][]byte{"/Dockerfile": []byte(dockerfile)}))
	}
	dockerfile := fmt.Sprintf("FROM %s\nLABEL test=%s\n%s", shared, tag, more)
	sources, err := archive(map[string][]byte{"/Dockerfile": []byte(dockerfile)}, 0o755)
	must(t, err)
	image, err := e.tc.BuildImage(t.Context(), &testcontainers.ContainerRequest{FromDockerfile: testcontainers.FromDockerfile{
		ContextArchive: bytes.NewReader(sources.Bytes()), Repo: "rashomon-test", Tag: tag, KeepImage: true,
	}})
	must(t, err)
	t.Cleanup(func() {
		_, err := e.api.ImageRemove(context.WithoutCancel(t.Context()), image, client.ImageRemoveOptions{PruneChildren: true})
		must(t, unlessGone(err))
	})
	return image
}

// Path takes the place of an image's ENTRYPOINT, Args that of its CMD.
func TestEntrypoint(t *testing.T) {
	testtier.Nightly(t, "starts six clusters")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	image := imageOf(t, e, fmt.Sprintf("ENTRYPOINT [%q, \"echo\"]\nCMD [\"n1\", \":%d\", \"\"]\n", theirs, usualPort))
	listen := fmt.Sprintf(":%d", usualPort)
	for want, program := range map[string]cluster.Program{
		"pong from n1": {},
		"pong from n8": {Args: []string{"n8", listen, ""}},
		"pong from n9": {Path: theirs, Args: []string{"echo", "n9", listen, ""}},
	} {
		for _, faults := range [][]cluster.Fault{nil, {cluster.ClockFault}} { // also behind the gate
			t.Run(fmt.Sprint(want, faults), func(t *testing.T) {
				program.Container.Image = image
				c := started(t, cluster.Spec{Nodes: cluster.Names(1), Faults: faults, Program: func(cluster.Place) cluster.Program { return program }})
				expect(t, c, "n1", "ping", want)
				must(t, c.Close()) // the image is to be removed
			})
		}
	}
}

// A panic of Program is an error that names the node, and leaves nothing.
func TestProgramThatPanics(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	const want = "n1: the target's Program panicked: no luck"
	refused(t, cluster.Spec{Nodes: cluster.Names(1), Program: func(cluster.Place) cluster.Program { panic("no luck") }, Logs: t.TempDir()}, want)
	if found := left(t, e, thisProcess()); len(found) > 0 {
		t.Errorf("there is left: %q", found)
	}
	isBuilt := false
	c := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: func(place cluster.Place) cluster.Program {
		if isBuilt {
			panic("no luck")
		}
		return echo(place)
	}})
	isBuilt = true
	if err := c.Start(t.Context(), "n1"); err == nil || !strings.Contains(err.Error(), "cannot start "+want) {
		t.Errorf("error %v does not say %q", err, want)
	}
}

func TestBuildRefuses(t *testing.T) {
	refused(t, cluster.Spec{Program: echo, Logs: t.TempDir()}, "node count 0")
}

func TestBuildRefusesPrograms(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	needEngine(t)
	for name, test := range map[string]struct {
		program cluster.Program
		want    string
	}{
		"image that is nowhere":   {cluster.Program{Container: cluster.Container{Image: "rashomon.invalid/nowhere:1"}}, "image rashomon.invalid/nowhere:1 is not available locally and cannot be pulled (for a built-in target, run `rashomon images TARGET`"},
		"image that has no name":  {cluster.Program{Container: cluster.Container{Image: "No Name"}}, "No Name"},
		"program of this machine": {cluster.Program{Path: "/bin/sh"}, "/bin/sh is a path on the host"},
		"file that is nowhere":    {cluster.Program{Files: map[string][]byte{"../file": nil}}, `n1: invalid file name "../file": want a path relative to`},
	} {
		t.Run(name, func(t *testing.T) {
			program := func(cluster.Place) cluster.Program { return test.program }
			refused(t, cluster.Spec{Nodes: cluster.Names(1), Program: program, Logs: t.TempDir()}, test.want)
		})
	}
}

func TestEquivalentImageTakesThePlace(t *testing.T) {
	testtier.Nightly(t, "creates four clusters")
	here := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo}).own
	const nowhere = "rashomon.invalid/nowhere:1"
	for _, test := range []struct{ image, equivalent, want string }{
		{nowhere, here, here},
		{here, nowhere, here},
		{here, "", here},
	} {
		var told []string
		c := built(t, cluster.Spec{Nodes: cluster.Names(1), Progress: func(step string) { told = append(told, step) }, Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Container: cluster.Container{Image: test.image, Equivalent: test.equivalent}}
		}})
		if tells := slices.ContainsFunc(told, func(step string) bool { return strings.Contains(step, "using "+test.want+" instead") }); tells != (test.want != test.image) {
			t.Errorf("of %s in the place of %s it tells %q", test.want, test.image, told)
		}
		inspected, err := c.engine.api.ContainerInspect(t.Context(), c.nodes["n1"].target, client.ContainerInspectOptions{})
		must(t, err)
		if got := inspected.Container.Config.Image; got != test.want {
			t.Errorf("image %s or %s became %s, want %s", test.image, test.equivalent, got, test.want)
		}
	}
}

func refused(t *testing.T, spec cluster.Spec, want string) {
	c, err := World().Build(t.Context(), spec)
	if err == nil {
		c.Close()
	}
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v does not say %q", err, want)
	}
}

func TestProgramThatCannotRun(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	logs := t.TempDir()
	c := built(t, cluster.Spec{Nodes: cluster.Names(1), Logs: logs, Program: func(cluster.Place) cluster.Program {
		return cluster.Program{Args: []string{"no-such-role"}}
	}})
	must(t, c.Start(t.Context(), "n1"))
	eventually.Holds(t, "exited", func() bool { return c.State("n1") == cluster.Exited })
	if text, _ := os.ReadFile(filepath.Join(logs, "n1", "stderr.log")); !strings.Contains(string(text), "no such role") {
		t.Errorf("its complaint is not in the log: %s", text)
	}
	if err := c.Start(t.Context(), "n9"); err == nil || !strings.Contains(err.Error(), "n9") {
		t.Errorf("error %v does not name the node", err)
	}
}

func TestEndedContextBuildsNothing(t *testing.T) {
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	for _, after := range []time.Duration{0, 300 * time.Millisecond, 600 * time.Millisecond} {
		ctx, cancel := context.WithTimeout(t.Context(), after)
		c, err := World().Build(ctx, cluster.Spec{Nodes: cluster.Names(3), Program: echo, Logs: t.TempDir()})
		cancel()
		if err == nil { // in time
			must(t, c.Close())
		}
		if found := left(t, e, thisProcess()); len(found) > 0 {
			t.Errorf("after %v, there is left: %q", after, found)
		}
	}
}

func TestCloseEndsEverything(t *testing.T) {
	testtier.Nightly(t, "is a second test of the cleanup")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	goroutines := runtime.NumGoroutine()
	c := started(t, cluster.Spec{Nodes: cluster.Names(2), Program: echo, Faults: []cluster.Fault{cluster.CutFault}})
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.Pause(t.Context(), "n2"))
	must(t, c.Close())
	must(t, c.Close())
	if c.Start(t.Context(), "n1") == nil {
		t.Error("a node of a closed cluster was started")
	}
	if got := c.State("n2"); got != cluster.Down {
		t.Errorf("n2 is %s", got)
	}
	if found := left(t, e, thisProcess()); len(found) > 0 {
		t.Errorf("there is left: %q", found)
	}
	e.close() // its idle connections have goroutines
	eventually.Holds(t, "no goroutine is left", func() bool { return runtime.NumGoroutine() <= goroutines })
}

// BenchmarkFiveNodes has five nodes go from nothing to serving, and back to nothing.
func BenchmarkFiveNodes(b *testing.B) {
	needEngine(b)
	for b.Loop() {
		must(b, started(b, cluster.Spec{Nodes: cluster.Names(5), Program: echo, Faults: []cluster.Fault{cluster.CutFault}}).Close())
	}
}
