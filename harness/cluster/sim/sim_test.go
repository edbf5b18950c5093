package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// What cannot be injected is refused with a reason, not passed over.
func TestSupports(t *testing.T) {
	cannot := []cluster.Fault{"earthquake"}
	if canPause() != nil {
		cannot = append(cannot, cluster.PauseFault)
	}
	for _, fault := range append(slices.Clone(worlds.Faults), "earthquake") {
		if err := World().Supports(t.Context(), fault); (err != nil) != slices.Contains(cannot, fault) {
			t.Errorf("%s: %v", fault, err)
		}
	}
}

func TestBuildRefusesToMixRunWithProcesses(t *testing.T) {
	programs := map[cluster.Node]cluster.Program{"n1": {Run: func(context.Context, cluster.Env) error { return nil }}, "n2": {Path: "redis-server"}}
	_, err := World().Build(t.Context(), cluster.Spec{Nodes: cluster.Names(2), Logs: t.TempDir(), Program: func(at cluster.Place) cluster.Program { return programs[at.Node] }})
	if want := "n2: either all simulated nodes must use Program.Run"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v does not say %q", err, want)
	}
}

// simulate runs a test on a cluster of that many nodes, all started.
func simulate(t *testing.T, nodes int, run func(context.Context, cluster.Env) error, test func(t *testing.T, c *simulation, logs string), faults ...cluster.Fault) {
	logs := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		c, err := build(cluster.Spec{Nodes: cluster.Names(nodes), Logs: logs, Faults: faults, Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: run} }}, 1, nil, nil)
		must(t, err)
		defer func() { must(t, c.Close()) }()
		for _, node := range c.Nodes() {
			must(t, c.Start(t.Context(), node))
		}
		time.Sleep(time.Second) // they serve
		test(t, c, logs)
	})
}

// serve answers each byte with the name of the node.
func serve(ctx context.Context, e cluster.Env) error {
	listener, err := e.Network.Listen(e.Place.Listen)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	var serving sync.WaitGroup
	defer serving.Wait()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return nil
		}
		serving.Go(func() {
			defer conn.Close()
			for {
				if _, err := conn.Read(make([]byte, 1)); err != nil {
					return
				}
				io.WriteString(conn, e.Place.Node)
			}
		})
	}
}

// ask returns what a node answers over a connection.
func ask(conn net.Conn) (string, error) {
	conn.SetDeadline(time.Now().Add(time.Second))
	if _, err := conn.Write([]byte("?")); err != nil {
		return "", err
	}
	answer := make([]byte, 2)
	_, err := io.ReadFull(conn, answer)
	return string(answer), err
}

// greet connects a client, or a node, and asks.
func greet(dial func(context.Context, string) (net.Conn, error), address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	conn, err := dial(ctx, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if got, err := ask(conn); err != nil || !strings.Contains(address, got) {
		return fmt.Errorf("%s answers %q: %w", address, got, err)
	}
	return nil
}

// Each link cuts off whom it should, and nobody else.
func TestLinks(t *testing.T) {
	simulate(t, 3, serve, func(t *testing.T, c *simulation, _ string) {
		for _, way := range []cluster.Link{{From: "n1", To: "n2"}, {From: "n2", To: "n1"}, {From: cluster.Clients, To: "n2"}, {From: "n2", To: cluster.Clients}} {
			for cut, want := range map[cluster.Cut]error{cluster.Silent: syscall.ETIMEDOUT, cluster.Reset: syscall.ECONNREFUSED} {
				must(t, c.SetLinks(t.Context(), []cluster.Link{way}, cluster.Condition{Cut: cut}))
				for who, dial := range map[string]func(context.Context, string) (net.Conn, error){
					"n1": c.network.join("n1").Dial, "n3": c.network.join("n3").Dial, cluster.Clients: c.Dial,
				} {
					err := greet(dial, address("n2", 0))
					if hit := who == way.From || who == way.To; hit && !errors.Is(err, want) || !hit && err != nil {
						t.Errorf("%s cut %s: %s to n2: %v", way, cut, who, err)
					}
				}
				must(t, greet(c.Dial, c.Address("n2")))
				must(t, c.SetLinks(t.Context(), []cluster.Link{way}, cluster.Condition{}))
			}
		}
	}, cluster.ClientFault)
}

func TestSetLinksRefusesWholly(t *testing.T) {
	simulate(t, 2, serve, func(t *testing.T, c *simulation, _ string) {
		good, silent := cluster.Link{From: "n1", To: "n2"}, cluster.Condition{Cut: cluster.Silent}
		for name, test := range map[string]struct {
			link      cluster.Link
			condition cluster.Condition
		}{
			"no such link": {cluster.Link{From: "n1", To: "n9"}, silent},
			"to itself":    {cluster.Link{From: "n1", To: "n1"}, silent},
			"of clients":   {cluster.Link{From: cluster.Clients, To: "n1"}, silent},
			"unknown cut":  {good, cluster.Condition{Cut: "scissors"}},
		} {
			if c.SetLinks(t.Context(), []cluster.Link{good, test.link}, test.condition) == nil || c.network.links[good].condition != (cluster.Condition{}) {
				t.Errorf("%s: accepted, or the good link has changed", name)
			}
		}
	})
}

// A killed node's connections end, after what it sent; whatever it goes on to do reaches nobody.
func TestKill(t *testing.T) {
	stubborn := func(ctx context.Context, e cluster.Env) error {
		file, err := e.Disk.Open("lives", os.O_RDWR|os.O_CREATE|os.O_APPEND)
		if err != nil {
			return err
		}
		io.WriteString(file, "alive ")
		peer, _ := e.Network.Dial(ctx, e.Place.Peers["n2"])
		err = serve(ctx, e)
		time.Sleep(time.Second) // it does not end at once
		for _, to := range []io.Writer{file, e.Log, peer} {
			if to != nil {
				io.WriteString(to, "undead ")
			}
		}
		if _, err := e.Network.Dial(context.Background(), e.Place.Peers["n2"]); err == nil && ctx.Err() != nil {
			t.Error("a killed node has connected")
		}
		return err
	}
	simulate(t, 2, stubborn, func(t *testing.T, c *simulation, logs string) {
		for range 3 {
			conn, err := c.Dial(t.Context(), c.Address("n1"))
			must(t, err)
			conn.Write([]byte("?"))
			time.Sleep(mostHop) // it has answered
			must(t, c.Kill(t.Context(), "n1"))
			must(t, c.Kill(t.Context(), "n1")) // does nothing
			answer := make([]byte, 3)
			if n, err := io.ReadFull(conn, answer); string(answer[:n]) != "n1" || err != io.ErrUnexpectedEOF {
				t.Errorf("its last words are %q, %v", answer[:n], err)
			}
			if err := greet(c.Dial, c.Address("n1")); c.State("n1") != cluster.Down || !errors.Is(err, syscall.ECONNREFUSED) {
				t.Errorf("it is %s, and a client gets %v", c.State("n1"), err)
			}
			must(t, c.Start(t.Context(), "n1")) // while its last life goes on
			if c.Start(t.Context(), "n1") == nil {
				t.Error("a running node was started")
			}
			time.Sleep(2 * time.Second)
			must(t, greet(c.Dial, c.Address("n1")))
		}
		data := t.ArtifactDir()
		must(t, c.Collect(t.Context(), "n1", data))
		if got, err := os.ReadFile(filepath.Join(data, "lives")); string(got) != strings.Repeat("alive ", 4) {
			t.Errorf("its disk says %q, %v", got, err)
		}
		text, err := os.ReadFile(filepath.Join(logs, "n1", "stderr.log"))
		if strings.Count(string(text), "--- n1 ") != 4+3 || strings.Contains(string(text), "undead") || err != nil {
			t.Errorf("its log, %v:\n%s", err, text)
		}
	})
}

// A node that ends by itself is told of, and can be started again.
func TestExited(t *testing.T) {
	logs, told := t.TempDir(), []string{}
	synctest.Test(t, func(t *testing.T) {
		c, err := build(cluster.Spec{
			Nodes: cluster.Names(1), Logs: logs,
			Program: func(cluster.Place) cluster.Program {
				return cluster.Program{Run: func(context.Context, cluster.Env) error { return errors.New("out of luck") }}
			},
			Exited: func(node cluster.Node, status string) { told = append(told, node+" "+status) },
		}, 1, nil, nil)
		must(t, err)
		for range 2 {
			must(t, c.Start(t.Context(), "n1"))
			synctest.Wait()
			if c.State("n1") != cluster.Exited {
				t.Errorf("it is %s", c.State("n1"))
			}
		}
		must(t, c.Close())
	})
	text, err := os.ReadFile(filepath.Join(logs, "n1", "stderr.log"))
	if !slices.Equal(told, []string{"n1 exit status 1", "n1 exit status 1"}) || strings.Count(string(text), "out of luck\n--- n1 exit status 1") != 2 || err != nil {
		t.Errorf("told %q, %v:\n%s", told, err, text)
	}
}

func TestClock(t *testing.T) {
	clocks := make(chan func() time.Time, 2)
	run := func(ctx context.Context, e cluster.Env) error {
		clocks <- e.Now
		<-ctx.Done()
		return nil
	}
	simulate(t, 1, run, func(t *testing.T, c *simulation, _ string) {
		clock := <-clocks
		for name, test := range map[string]struct {
			skew cluster.Clock
			want []time.Duration // ahead, after 0, 1, 2 … s
		}{
			"right":  {cluster.Clock{}, []time.Duration{0, 0}},
			"jump":   {cluster.Clock{Offset: -time.Hour}, []time.Duration{-time.Hour, -time.Hour}},
			"drift":  {cluster.Clock{Offset: time.Minute, Drift: 0.5}, []time.Duration{time.Minute, time.Minute + 500*time.Millisecond, time.Minute + time.Second}},
			"strobe": {cluster.Clock{Offset: time.Minute, Strobe: time.Second}, []time.Duration{time.Minute, 0, time.Minute, 0}},
		} {
			must(t, c.SetClock(t.Context(), "n1", test.skew))
			for second, want := range test.want {
				if now := clock(); now != now.Round(0) {
					t.Errorf("%s: %v has a monotonic reading", name, now)
				}
				if got := time.Until(clock()); got != want {
					t.Errorf("%s: after %d s it is %v ahead, want %v", name, second, got, want)
				}
				time.Sleep(time.Second)
			}
		}
		must(t, c.SetClock(t.Context(), "n1", cluster.Clock{Offset: time.Hour}))
		must(t, c.Kill(t.Context(), "n1"))
		must(t, c.Start(t.Context(), "n1"))
		if got := time.Until((<-clocks)()); got != time.Hour {
			t.Errorf("after a restart it is %v ahead", got)
		}
		if err := c.SetClock(t.Context(), "n1", cluster.Clock{Monotonic: true}); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("the monotonic clock: %v", err)
		}
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
