package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/analysis/replicas"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A server that joins finds the members of that time and itself, by the numbers that all have for ever.
func TestConfigurationOfWhoJoins(t *testing.T) {
	place := cluster.Place{Node: "n4", Listen: "10.0.0.4:1", Members: []cluster.Node{"n2", "n3"}, Peers: map[cluster.Node]string{}, Public: map[cluster.Node]map[string]string{}}
	for i, node := range cluster.Names(5) {
		host := fmt.Sprint("10.0.0.", i+1)
		place.Peers[node] = host + ":1"
		place.Public[node] = map[string]string{peerPort: host + ":2", electionPort: host + ":3"}
	}
	place.Ports = map[string]cluster.Port{peerPort: {Listen: "10.0.0.4:2"}, electionPort: {Listen: "10.0.0.4:3"}}
	var servers []string
	for line := range strings.Lines(Options{}.configuration(place, "/data")) {
		if strings.HasPrefix(line, "server.") {
			servers = append(servers, strings.TrimSpace(line))
		}
	}
	want := []string{"server.2=10.0.0.2:2:3:participant;10.0.0.2:1", "server.3=10.0.0.3:2:3:participant;10.0.0.3:1", "server.4=10.0.0.4:2:3:participant;10.0.0.4:1"}
	if diff := cmp.Diff(want, servers); diff != "" {
		t.Error(diff)
	}
}

func TestMain(m *testing.M) {
	docker.Main()
	os.Exit(m.Run())
}

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"":                            {},
		"reads=sync,session=2s":       {},
		"reads=plain":                 {plainReads: true},
		"timeouts=default,session=1s": {defaultTimes: true, Session: time.Second},
		"image=zookeeper:3.9":         {image: "zookeeper:3.9"},
	} {
		got, err := ParseOptions(text)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q: %v %s", text, err, diff)
		}
		again, err := ParseOptions(got.String())
		if diff := cmp.Diff(want, again, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q again: %v %s", got, err, diff)
		}
	}
	for text, want := range map[string]string{
		"reads=stale":                    `invalid option reads="stale": want sync or plain`,
		"image=":                         `invalid option image="": want an image reference, such as NAME:TAG`,
		"session=1ns":                    `invalid option session="1ns": want 100ms to 1m0s, in whole milliseconds`,
		"session=999ms,timeouts=default": `session="999ms" is too short for timeouts=default: want 1s to 1m0s`,
		"quorum=no":                      `unknown option "quorum=no" (valid options include reads=plain, forceSync=no, timeouts=default, session=1s, image=zookeeper:3.9)`,
	} {
		if _, err := ParseOptions(text); err == nil || err.Error() != want {
			t.Errorf("%q: error %v, want %s", text, err, want)
		}
	}
}

func TestOutcome(t *testing.T) {
	for err, definite := range map[error]bool{
		zk.ErrBadVersion:         true,
		zk.ErrNoServer:           true, // it never left
		zk.ErrConnectionClosed:   false,
		zk.ErrSessionExpired:     false,
		zk.ErrClosing:            false,
		context.DeadlineExceeded: false,
		unsure(zk.ErrNoNode):     false,
	} {
		if got := harness.IsDefinite(outcome(err)); got != definite {
			t.Errorf("%v: definite %t, want %t", err, got, definite)
		}
	}
}

func TestSequence(t *testing.T) {
	for name, want := range map[string]struct {
		before   string
		sequence int64
	}{
		"7-0000000012":  {"7", 12},
		"-7-0000000012": {"-7", 12},
		"0000000003":    {"", 3},
		"odd":           {"odd", 0},
	} {
		if before, sequence := cutSequence(name); before != want.before || sequence != want.sequence {
			t.Errorf("%q: %q %d", name, before, sequence)
		}
	}
}

// programs are those of a node that is a process.
var programs = []string{"java", "/usr/share/java/zookeeper.jar"}

// trio runs a test on three servers that are ready, in each world.
func trio(t *testing.T, options Options, test func(*testing.T, *nodetest.Cluster, harness.Target)) {
	t.Parallel()
	dockertest.InWorlds(t, image, programs, func(t *testing.T, world cluster.World) {
		target := Target(options)
		test(t, nodetest.StartIn(t, world, target, 3, cluster.CutFault, cluster.KillFault), target)
	})
}

func TestConforms(t *testing.T) {
	testtier.Nightly(t, "runs ZooKeeper")
	trio(t, Options{Session: maxSession}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		c.Conforms(target)
	})
}

type loggerFunc func(format string, args ...any)

func (f loggerFunc) Printf(format string, args ...any) { f(format, args...) }

// A session is granted as it was asked for, whatever the ticks.
func TestSession(t *testing.T) {
	testtier.Nightly(t, "runs ZooKeeper")
	nodetest.Installed(t, programs)
	for wish, options := range map[time.Duration]Options{
		minSession:     {Session: minSession},
		maxSession:     {Session: maxSession},
		defaultSession: {defaultTimes: true},
	} {
		t.Run(options.String(), func(t *testing.T) {
			t.Parallel()
			c := nodetest.StartIn(t, process.World(), Target(options), 1)
			granted := make(chan string, 100) // one for each connection
			conn, _, err := zk.Connect([]string{c.Address("n1")}, wish, zk.WithLogger(loggerFunc(func(format string, args ...any) {
				if strings.HasPrefix(format, "authenticated: ") {
					granted <- fmt.Sprintf(format, args...)
				}
			})))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if got, want := <-granted, fmt.Sprintf("timeout=%d", wish.Milliseconds()); !strings.HasSuffix(got, " "+want) {
				t.Errorf("%s, want %s", got, want)
			}
		})
	}
}

// Of compare-and-sets from one value one swaps, and all others see what it wrote.
func TestRace(t *testing.T) {
	testtier.Nightly(t, "runs ZooKeeper")
	trio(t, Options{Session: maxSession}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		var clients []*client
		for i := range 9 {
			opened, err := target.Open(t.Context(), c, c.Nodes()[i%3])
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { opened.Close() })
			clients = append(clients, opened.(*client))
		}
		begin := func(value int64) int64 {
			c.Eventually(func(ctx context.Context) error { return clients[0].Write(ctx, "x", value) })
			return value
		}
		old, decided := begin(1), 0
		for round := range int64(10) {
			var all sync.WaitGroup
			swapped, errs := make([]bool, len(clients)), make([]error, len(clients))
			for i, client := range clients {
				all.Go(func() { swapped[i], errs[i] = client.CompareAndSet(t.Context(), "x", old, 100*(round+1)+int64(i)) })
			}
			all.Wait()
			if i := slices.IndexFunc(errs, func(err error) bool { return err != nil && !errors.As(err, new(*workloads.Mismatch)) }); i >= 0 {
				t.Log(errs[i]) // as on a busy machine a leader may lose its office: nobody knows who has won
				old = begin(-round)
				continue
			}
			decided++
			winner := slices.Index(swapped, true)
			old = 100*(round+1) + int64(winner)
			for i, err := range errs {
				var want error
				if i != winner {
					want = &workloads.Mismatch{Value: old, Found: true}
				}
				if !reflect.DeepEqual(want, err) {
					t.Errorf("round %d: %v, want %v", round, err, want)
				}
			}
		}
		if decided == 0 {
			t.Error("no race was decided")
		}
	})
}

// A follower that is cut off answers plain reads from the past, and no others; a
// server that is killed comes back; a client of a dead server is told so.
func TestMinority(t *testing.T) {
	testtier.Nightly(t, "runs ZooKeeper")
	trio(t, Options{}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		connect := func(options Options, node cluster.Node) *client {
			opened, err := options.open(t.Context(), c, node)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { opened.Close() })
			return opened.(*client)
		}
		var leads cluster.Node
		var synced *client
		last := int64(0)
		c.Eventually(func(context.Context) (err error) { // who is cut off serves for a second, and then nobody
			c.Heal()
			c.Eventually(func(ctx context.Context) error { return ready(ctx, c) })
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			if leads, err = target.Leader(ctx, c); err != nil {
				return err
			}
			follower := c.Nodes()[(slices.Index(c.Nodes(), leads)+1)%3]
			plain := connect(Options{plainReads: true}, follower)
			synced = connect(Options{}, follower)
			last += 2
			if err := plain.Write(ctx, "x", last-1); err != nil {
				return err
			}
			reads := func(client *client) error {
				value, _, err := client.Read(ctx, "x")
				if err == nil && value != last-1 {
					t.Errorf("read %d, want %d", value, last-1)
				}
				return err
			}
			if err := errors.Join(reads(synced), reads(plain)); err != nil {
				return err
			}
			c.Isolate(follower)
			if err := connect(Options{}, leads).Write(ctx, "x", last); err != nil {
				return err
			}
			return reads(plain)
		})
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if _, _, err := synced.Read(ctx, "x"); err == nil {
			t.Error("a server that is cut off answered a read after a sync")
		}
		c.Heal()
		if err := c.Kill(t.Context(), leads); err != nil {
			t.Fatal(err)
		}
		c.Eventually(func(ctx context.Context) error {
			// Its port may be held open by who forwards it; then there is no session.
			if err := connect(Options{}, leads).Write(ctx, "x", -1); !harness.IsDefinite(err) {
				return fmt.Errorf("a write to a dead server: %v, which should be definite", err)
			}
			return nil
		})
		if err := c.Start(t.Context(), leads); err != nil {
			t.Fatal(err)
		}
		c.Eventually(func(ctx context.Context) error { return ready(ctx, c) })
		c.Eventually(func(ctx context.Context) error {
			value, _, err := connect(Options{}, leads).Read(ctx, "x")
			if err == nil && value != last {
				err = fmt.Errorf("read %d, want %d", value, last)
			}
			return err
		})
		c.Elected(target)
		if logs := c.Logs(target); logs.Properties[2].Verdict != replicas.Holds {
			t.Errorf("the servers' logs tell too little: %+v", logs)
		}
	})
}
