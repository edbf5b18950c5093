// Package roletest tests trials of systems with roles, on a counter that servers keep in a store behind them.
package roletest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/assert"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A service describes the system. Its options are words, such as "retry volatile".
type service string

// The options of a service.
const (
	retry      = "retry"      // servers send a request again if its connection breaks
	polls      = "polls"      // each server keeps asking the main port of the store, and that of the server before it
	volatile   = "volatile"   // the store keeps the counter only in memory
	crashes    = "crashes"    // the store exits after some requests
	standby    = "standby"    // only the server that has a lease from the store answers
	eternal    = "eternal"    // that lease never expires
	exits      = "exits"      // servers exit when a call to the store fails
	panics     = "panics"     // they panic instead
	tires      = "tires"      // they exit after some requests
	poisoned   = "poisoned"   // once one has exited, it does so at each start
	supervised = "supervised" // servers have a restart policy
	limited    = "limited"    // that policy allows one restart
	lingers    = "lingers"    // the store saves the counter only when it stops, which takes 15 s
	patient    = "patient"    // it may take a minute for that
	asserts    = "asserts"    // servers assert that the counter never shrinks
	mistaken   = "mistaken"   // they fail another assertion when they start
)

const (
	storePort = "store" // besides its main port, which only polls use
	lease     = 300 * time.Millisecond
)

func (s service) has(option string) bool { return slices.Contains(strings.Fields(string(s)), option) }

func (s service) target() harness.Target {
	return harness.Target{
		Name: "service", Options: string(s), Ports: []string{storePort}, Defaults: harness.Defaults{Nodes: 4}, LeaderOnly: s.has(standby),
		Roles: []harness.Role{{Name: "db", Count: func(int) int { return 1 }, Dependency: true}, {Name: "api"}},
		Program: func(place cluster.Place) cluster.Program {
			if place.Roles[place.Node] == "db" {
				return s.storeProgram()
			}
			return s.serverProgram()
		},
		Ready: func(ctx context.Context, c cluster.Cluster) error {
			return concurrently.Each(c.Nodes()[1:], func(node cluster.Node) error {
				_, err := ask(ctx, c.Dial, c.Address(node), "ping")
				return err
			})
		},
		Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return client{c, c.ClientAddress(node, "")}, nil
		},
	}
}

// serve answers each line of each connection, until ctx ends.
func serve(ctx context.Context, e cluster.Env, address string, answer func(request string) string) error {
	listener, err := e.Network.Listen(address)
	if err != nil {
		return err
	}
	var connections sync.WaitGroup
	defer connections.Wait()
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	for {
		conn, err := listener.Accept()
		if err != nil {
			<-ctx.Done()
			return nil
		}
		connections.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				fmt.Fprintln(conn, answer(lines.Text()))
			}
		})
	}
}

// ask sends one request on a new connection.
func ask(ctx context.Context, dial func(context.Context, string) (net.Conn, error), address, request string) (string, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return "", harness.Definite(err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	fmt.Fprintln(conn, request)
	reply, err := bufio.NewReader(conn).ReadString('\n')
	switch reply = strings.TrimSpace(reply); reply {
	case "error":
		return "", errors.New("the server has lost its store")
	case "standby":
		return "", harness.Definite(errors.New("the server is a standby"))
	}
	return reply, err
}

func (s service) runStore(ctx context.Context, e cluster.Env) error {
	file, err := e.Disk.Open("counter", os.O_RDWR|os.O_CREATE)
	if err != nil {
		return err
	}
	defer file.Close()
	var sum, requests int64
	if !s.has(volatile) {
		_, _ = fmt.Fscan(file, &sum) // A new file is empty.
	}
	ctx, crash := context.WithCancelCause(ctx)
	defer crash(nil)
	errCrashed := errors.New("the store has given up")
	var mu sync.Mutex
	var holder string
	var renewed time.Time
	if s.has(polls) {
		defer concurrently.Start(ctx, func(ctx context.Context) {
			_ = serve(ctx, e, e.Place.Listen, func(string) string { return "pong" }) // Without it, no reply is lost there.
		})()
	}
	err = serve(ctx, e, e.Place.Ports[storePort].Listen, func(request string) string {
		mu.Lock()
		defer mu.Unlock()
		var server string
		var delta int64
		if _, err := fmt.Sscan(request, &server, &delta); err != nil {
			return "error"
		}
		requests++
		if s.has(crashes) && requests > 300 {
			crash(errCrashed)
		}
		if leased := s.has(eternal) || time.Since(renewed) < lease; s.has(standby) && holder != "" && holder != server && leased {
			return "standby"
		}
		holder, renewed, sum = server, time.Now(), sum+delta
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return "error"
		}
		if !s.has(lingers) {
			fmt.Fprintln(file, sum)
		}
		return fmt.Sprint(sum)
	})
	if s.has(lingers) {
		time.Sleep(15 * time.Second)
		fmt.Fprintln(file, sum)
	}
	if errors.Is(context.Cause(ctx), errCrashed) {
		return errCrashed
	}
	return err
}

func (s service) runServer(ctx context.Context, e cluster.Env, called func(error)) error {
	assertions := assert.New(e.Log)
	assertions.Always(!s.has(mistaken), "the server is configured")
	var highest atomic.Int64
	if s.has(polls) {
		defer concurrently.Start(ctx, func(ctx context.Context) { poll(ctx, e) })()
	}
	return serve(ctx, e, e.Place.Listen, func(delta string) string {
		if delta == "ping" {
			return "pong"
		}
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		call := func() (string, error) {
			return ask(ctx, e.Network.Dial, e.Place.Public["n1"][storePort], e.Place.Node+" "+delta)
		}
		seen := highest.Load()
		reply, err := call()
		if err != nil && s.has(retry) {
			reply, err = call()
		}
		if sum, unread := strconv.ParseInt(reply, 10, 64); unread == nil && s.has(asserts) {
			assertions.Always(sum >= seen, "the counter grows")
			highest.Store(sum)
		}
		called(err)
		switch {
		case err == nil:
			return reply
		case strings.Contains(err.Error(), "standby"):
			return "standby"
		}
		return "error"
	})
}

func poll(ctx context.Context, e cluster.Env) {
	nodes := cluster.Names(len(e.Place.Peers))
	before := nodes[slices.Index(nodes, e.Place.Node)-1]
	for concurrently.Sleep(ctx, 20*time.Millisecond) {
		for _, node := range []cluster.Node{"n1", before} {
			_, _ = ask(ctx, e.Network.Dial, e.Place.Peers[node], "ping") // The next poll makes up for a failed one.
		}
	}
}

type client struct {
	cluster cluster.Cluster
	address string
}

func (c client) Increment(ctx context.Context, delta int64) error {
	_, err := ask(ctx, c.cluster.Dial, c.address, fmt.Sprint(delta))
	return err
}

func (c client) Value(ctx context.Context) (int64, error) {
	reply, err := ask(ctx, c.cluster.Dial, c.address, "0")
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(reply, 10, 64)
}

func (client) Close() error { return nil }

func TestMain(m *testing.M) {
	docker.Main()
	harness.NodeMain([]harness.System{{Name: "service", Target: func(options string) (harness.Target, error) { return service(options).target(), nil }}})
	speed.Up()
	os.Exit(m.Run())
}

// newTrial returns a simulated trial of the counter.
func newTrial(t *testing.T, s service, faults string) harness.Trial {
	t.Helper()
	schedule, err := nemesis.Parse(faults, 0)
	if err != nil {
		t.Fatal(err)
	}
	return harness.Trial{Target: s.target(), Workload: workloads.Counter{}, Nemesis: schedule, World: sim.World(), Rate: 60, Seed: 1, Dir: t.TempDir()}
}

func run(t *testing.T, trial harness.Trial, want checker.Conformance) (*history.Run, checker.Result) {
	t.Helper()
	recorded, result, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	if result.AsClaimed != want {
		t.Fatalf("want %s, got:\n%s", want, summary.Of(recorded, result).ForTest())
	}
	return recorded, result
}

func injected(run *history.Run) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == history.Inject })
}

// inEachWorld runs a test in every world that controls links.
func inEachWorld(t *testing.T, test func(*testing.T, cluster.World)) {
	for _, world := range []cluster.World{sim.World(), process.World(), netns.World(), docker.World()} {
		t.Run(world.Name(), func(t *testing.T) {
			if _, virtual := world.(worlds.Virtual); !virtual {
				testtier.RealTime(t, "runs real nodes")
			}
			t.Parallel()
			if err := world.Supports(t.Context(), cluster.DelayFault); err != nil {
				testtier.Missing(t, err)
			}
			test(t, world)
		})
	}
}
