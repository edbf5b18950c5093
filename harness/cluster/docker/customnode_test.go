package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// asModule returns a runFunc that calls testcontainers.Run as a module does, with an option of its own after the user's.
func asModule(image string, options ...testcontainers.ContainerCustomizer) runFunc {
	return func(ctx context.Context, place cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		return testcontainers.Run(ctx, image, append(options[:len(options):len(options)], option, testcontainers.WithCmd(echo(place).Args...))...)
	}
}

func TestHooksAndWaitStrategy(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	image, events := serverImage(t, engineOf(t), "EXPOSE 8080"), &journal{}
	hook := func(name string) []testcontainers.ContainerHook {
		return []testcontainers.ContainerHook{func(context.Context, testcontainers.Container) error { events.Printf("%s", name); return nil }}
	}
	var refusals atomic.Int32
	var broken atomic.Bool
	module := asModule(image,
		testcontainers.WithWaitStrategy(wait.ForListeningPort("8080/tcp"), wait.ForLog("n1 serves"), wait.ForNop(func(ctx context.Context, target wait.StrategyTarget) error {
			if log, err := target.Logs(ctx); err != nil {
				return err
			} else if text, _ := io.ReadAll(log); string(text) != "n1 serves\n" {
				events.Printf("the strategy sees %q", text)
			}
			if refusals.Add(-1) >= 0 {
				return errors.New("no quorum")
			}
			events.Printf("waited")
			return nil
		})),
		testcontainers.WithLifecycleHooks(testcontainers.ContainerLifecycleHooks{
			PreCreates:  []testcontainers.ContainerRequestHook{func(context.Context, testcontainers.ContainerRequest) error { events.Printf("create"); return nil }},
			PostCreates: hook("created"), PreStarts: hook("start"), PostStarts: hook("started"),
			PostReadies: append(hook("ready"), func(context.Context, testcontainers.Container) error {
				if broken.Load() {
					return errors.New("already initialized")
				}
				return nil
			}),
			PreStops: hook("stop"), PostStops: hook("stopped"), PreTerminates: hook("terminate"), PostTerminates: hook("terminated"),
		}))
	c, err := buildCustom(t, cluster.Spec{Nodes: cluster.Names(1)}, func(ctx context.Context, place cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		started, err := module(ctx, place, option)
		if err != nil {
			t.Errorf("the user's code sees the error %v", err)
			return nil, err
		}
		address, err := started.PortEndpoint(ctx, "8080/tcp", "")
		answer, _ := request(address, "ping", time.Minute)
		events.Printf("%s", answer)
		return started, err
	})
	must(t, err)
	want := "create, created, start, started, waited, ready, pong from n1"
	must(t, c.Start(t.Context(), "n1"))
	if events.String() != want {
		t.Fatalf("after the first start: got %s, want %s", events, want)
	}
	then := func(more string) {
		t.Helper()
		want += ", " + more
		eventually.Holds(t, want, func() bool { return events.String() == want })
	}

	refusals.Store(2)
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.Start(t.Context(), "n1"))
	then("start, started, waited, ready")

	_, err = c.Stop(t.Context(), "n1", time.Minute)
	must(t, err)
	then("stop, stopped")

	broken.Store(true)
	must(t, c.Start(t.Context(), "n1"))
	then("start, started, waited, ready")
	eventually.Holds(t, "the failed hook is logged", func() bool {
		log, _ := os.ReadFile(filepath.Join(c.spec.Logs, "n1", "hooks.log"))
		return strings.Contains(string(log), "already initialized")
	})

	must(t, c.Close())
	then("stop, stopped, terminate, terminated")
}

// The proxy in front of a slow node looks for its listener less often than this wait strategy reads its log.
func TestReadyNodeAcceptsConnections(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	image := serverImage(t, engineOf(t), "EXPOSE 8080\nENV LISTEN_AFTER=2s")
	strategy := wait.ForLog("serves").WithPollInterval(5 * time.Millisecond)
	c, err := buildCustom(t, cluster.Spec{Nodes: cluster.Names(2)}, asModule(image, testcontainers.WithWaitStrategy(strategy)))
	must(t, err)
	for _, node := range c.Nodes() {
		must(t, c.Start(t.Context(), node))
		expect(t, c, node, "ping", "pong from "+node)
	}
}

func TestFirstStartFails(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	image := serverImage(t, engineOf(t), "")
	exited := make(chan string, 1)
	var calls atomic.Int32
	spec := cluster.Spec{Nodes: cluster.Names(3), Exited: func(node cluster.Node, status string) { exited <- node + ": " + status }}
	c, err := buildCustom(t, spec, fromRequest(func(place cluster.Place, r *tcRequest) {
		r.Image, r.WaitingFor = image, wait.ForLog("never")
		switch place.Node {
		case "n1":
			r.WaitingFor = wait.ForNop(func(context.Context, wait.StrategyTarget) error { return errors.New("no quorum") })
		case "n2":
			r.Cmd = []string{"job", "/data/done", "3"}
		case "n3":
			r.ExposedPorts = []string{fmt.Sprint(8080 + calls.Add(1))}
		}
	}))
	must(t, err)
	for node, want := range map[cluster.Node]string{"n1": "no quorum", "n3": "Ports differs between two calls"} {
		if err := c.Start(t.Context(), node); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", node, err, want)
		}
	}
	must(t, c.Start(t.Context(), "n2"))
	if got := <-exited; got != "n2: exit status 3" {
		t.Errorf("got the exit %q", got)
	}
}

func TestFaultsOfCustomNodes(t *testing.T) {
	testtier.Nightly(t, "is a second test of a fault in containers")
	e := engineOf(t)
	image, upgrade := serverImage(t, e, "EXPOSE 8080\nVOLUME /var/lib/store"), serverImage(t, e, "VOLUME /var/lib/store\nENV VERSION=2")
	var upgraded atomic.Bool
	spec := cluster.Spec{Nodes: cluster.Names(2), Faults: worlds.Faults, Program: func(cluster.Place) (program cluster.Program) {
		if upgraded.Load() {
			program.Container.Image = upgrade
		}
		return program
	}}
	net := "rashomon-test-" + string(newSession())
	_, err := e.api.NetworkCreate(t.Context(), net, client.NetworkCreateOptions{})
	must(t, err)
	t.Cleanup(func() {
		_, err := e.api.NetworkRemove(context.Background(), net, client.NetworkRemoveOptions{})
		must(t, err)
	})
	// Both nodes, and both versions of n1, get the one reader.
	file := testcontainers.ContainerFile{Reader: strings.NewReader("seeded"), ContainerFilePath: "/var/lib/store/seed", FileMode: 0o644}
	c, err := buildCustom(t, spec, asModule(image,
		testcontainers.WithFiles(file), testcontainers.WithWaitStrategy(wait.ForLog("serves")), network.WithNetworkName([]string{"store"}, net)))
	must(t, err)
	must(t, together(func() error { return c.Start(t.Context(), "n1") }, func() error { return c.Start(t.Context(), "n2") }))
	if lacks := c.hello().Lacks; len(lacks) > 0 {
		t.Skip(lacks)
	}
	ctx := t.Context()
	restart := func() {
		t.Helper()
		must(t, c.Start(ctx, "n1"))
		awaitServing(t, c, "n1")
	}

	expect(t, c, "n2", "cat /var/lib/store/seed", "seeded")

	toN2 := []cluster.Link{{From: "n1", To: "n2"}}
	for _, condition := range []cluster.Condition{{Cut: cluster.Silent}, {Loss: 1}, {Delay: 5 * time.Second}, {BytesPerSecond: 1}} {
		must(t, c.SetLinks(ctx, toN2, condition))
		if got, err := request(c.Address("n1"), "try n2", time.Minute); !strings.Contains(got, "timeout") {
			t.Errorf("%+v: got %q, %v", condition, got, err)
		}
		must(t, c.SetLinks(ctx, toN2, cluster.Condition{}))
	}
	expect(t, c, "n1", "ask n2", "pong from n2")

	must(t, c.SetLinks(ctx, []cluster.Link{{From: cluster.Clients, To: "n2"}}, cluster.Condition{Cut: cluster.Reset}))
	if got, err := request(c.ClientAddress("n2", ""), "ping", time.Minute); err == nil {
		t.Errorf("a client that is cut off got %q", got)
	}

	for _, pause := range []func() error{func() error { return c.Pause(ctx, "n2") }, func() error { return c.Signal(ctx, "n2", "store", syscall.SIGSTOP) }} {
		must(t, pause())
		if got, err := request(c.Address("n2"), "ping", 200*time.Millisecond); err == nil {
			t.Errorf("a paused node answered %q", got)
		}
		must(t, errors.Join(c.Resume(ctx, "n2"), c.Signal(ctx, "n2", "store", syscall.SIGCONT)))
		awaitServing(t, c, "n2")
	}

	must(t, c.SetClock(ctx, "n1", cluster.Clock{Offset: time.Hour}))
	expectClock(t, c, "n1", time.Hour, false)

	own := c.nodes["n1"].custom.own
	must(t, own.CopyToContainer(ctx, []byte("hook"), "/var/lib/store/later", 0o644))
	expect(t, c, "n1", "cat /var/lib/store/later", "hook")
	expect(t, c, "n1", "write /var/lib/store/synced old", "<nil>")
	must(t, c.HarmDisk(ctx, "n1", cluster.Synced))
	expect(t, c, "n1", "write /var/lib/store/unsynced new", "<nil>")
	must(t, c.CutPower(ctx, "n1"))
	must(t, c.HarmDisk(ctx, "n1", cluster.Unsynced))
	restart()
	expectClock(t, c, "n1", time.Hour, true)
	expect(t, c, "n1", "cat /var/lib/store/seed", "seeded")
	expect(t, c, "n1", "cat /var/lib/store/unsynced", "open /var/lib/store/unsynced: no such file or directory")
	copied, err := own.CopyFileFromContainer(ctx, "/var/lib/store/synced")
	must(t, err)
	if text, err := io.ReadAll(copied); string(text) != "old" || errors.Join(err, copied.Close()) != nil {
		t.Errorf("copied %q, %v from the disk", text, err)
	}

	if status, err := c.Stop(ctx, "n1", time.Minute); status != "signal: terminated" || err != nil {
		t.Errorf("got the status %q, %v after a stop", status, err)
	}
	upgraded.Store(true)
	restart()
	expect(t, c, "n1", "env VERSION", "2")
	if images := c.Images(); len(images) != 2 || images[0].Image != image || images[1].Image != upgrade {
		t.Errorf("recorded %v, want both versions", images)
	}
	expect(t, c, "n1", "cat /var/lib/store/synced", "old")
}

// A line that a first start prints twice, as PostgreSQL's does, may come only once after a restart.
func TestOccurrences(t *testing.T) {
	if got := occurrences(wait.ForAll(wait.ForLog("a"), wait.ForAll(wait.ForLog("b").WithOccurrence(2)), wait.ForExit())); got != 2 {
		t.Errorf("got %d, want 2", got)
	}
}
