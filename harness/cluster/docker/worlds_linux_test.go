package docker

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/forward/downtest"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/node/env"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func init() { downtest.Main() }

// A client that dials by itself gets the same errors from a node that is down in every world.
func TestErrorsAreTheSameInEveryWorld(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	needEngine(t)
	want := map[string]string{
		"never started": "refused", "killed": "refused", "crashed": "refused", "no longer listening": "refused",
		"without power": "timeout", "not listening yet": "refused",
	}
	for _, world := range []cluster.World{sim.World(), process.World(), netns.World(), World()} {
		t.Run(world.Name(), func(t *testing.T) {
			var got map[string]string
			logs := t.TempDir()
			if virtual, ok := world.(worlds.Virtual); ok {
				must(t, virtual.Live(t.Context(), 1, logs, func(ctx context.Context, _ string, _ func(func())) {
					got = errorsWhileDown(ctx, t, world, logs)
				}))
			} else {
				got = errorsWhileDown(t.Context(), t, world, logs)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// errorsWhileDown takes a node down in each way, and returns the outcome of a client's request.
func errorsWhileDown(ctx context.Context, t *testing.T, world cluster.World, logs string) map[string]string {
	listen := true
	spec := cluster.Spec{
		Nodes: cluster.Names(1), Logs: logs, Faults: []cluster.Fault{cluster.CutFault, cluster.ClientFault},
		Program: func(place cluster.Place) cluster.Program { return downtest.Program(place, listen) },
	}
	_, virtual := world.(worlds.Virtual)
	if virtual {
		spec.Faults = append(spec.Faults, cluster.DiskFault)
	}
	c, err := world.Build(ctx, spec)
	if err != nil && world.Supports(ctx, cluster.CutFault) != nil {
		testtier.Missing(t, err)
	}
	must(t, err)
	defer func() { must(t, c.Close()) }()
	dial := env.Dial
	if virtual {
		dial = c.Dial
	}
	send := func(request byte, timeout time.Duration) string {
		return outcome(exchange(ctx, dial, c.ClientAddress("n1", ""), request, timeout))
	}
	ping := func() string { // at the addresses of trials with and without faults of clients
		direct := outcome(exchange(ctx, dial, c.Address("n1"), downtest.Ping, time.Minute))
		if front := send(downtest.Ping, time.Minute); front != direct {
			return direct + " and " + front
		}
		return direct
	}
	start := func() {
		must(t, c.Start(ctx, "n1"))
		eventually.Holds(t, "the node serves", func() bool { return ping() == "ok" })
	}
	got := map[string]string{"never started": ping()}

	start()
	must(t, c.Kill(ctx, "n1"))
	got["killed"] = ping()

	start()
	send(downtest.Crash, time.Minute)
	eventually.Holds(t, "the node has exited", func() bool { return c.State("n1") == cluster.Exited })
	got["crashed"] = ping()

	start()
	send(downtest.Unlisten, time.Minute)
	eventually.Holds(t, "the closed listener is noticed", func() bool { return ping() == "refused" })
	got["no longer listening"] = ping()
	must(t, c.Kill(ctx, "n1"))

	start()
	must(t, cutPower(ctx, c))
	got["without power"] = send(downtest.Ping, 100*time.Millisecond)

	listen = false
	must(t, c.Start(ctx, "n1"))
	got["not listening yet"] = ping()
	return got
}

func cutPower(ctx context.Context, c cluster.Cluster) error {
	type cutter interface {
		CutPower(context.Context, cluster.Node) error
	}
	if c, ok := cluster.As[cutter](c); ok {
		return c.CutPower(ctx, "n1")
	}
	return errors.Join(c.Kill(ctx, "n1"), c.HarmDisk(ctx, "n1", cluster.Unsynced))
}

func exchange(ctx context.Context, dial func(context.Context, string) (net.Conn, error), address string, request byte, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := dial(ctx, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	if _, err := conn.Write([]byte{request}); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

func outcome(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case os.IsTimeout(err):
		return "timeout"
	}
	return err.Error()
}
