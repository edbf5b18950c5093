package harness

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/origin"
	"github.com/rashomon-io/rashomon/internal/testflags"
)

// program is the target's. One that panics gets a path at which there is nothing, as
// no path would mean this very binary.
func (r *run) program(place cluster.Place) (program cluster.Program) {
	var err error
	defer func() {
		if err != nil {
			program = cluster.Program{Path: err.Error()}
		}
	}()
	defer r.guard.Recover("the target's Program", &err)
	place.Members, place.Settings = r.members.FoundBy(place.Node), maps.Clone(r.Settings)
	program = r.versions.program(r.Target, place)
	r.packages.note(place, program)
	if program.IsFunction() && program.Path == "" && program.Package == "" && program.Args == nil && program.Container.Image == "" && program.Image == "" { //nolint:staticcheck // The deprecated field still selects an image.
		if _, virtual := r.World.(cluster.Virtual); !virtual { // the node is another process of this binary
			program.Args = r.Target.runs(place)
			program.Env = slices.Concat(program.Env, testflags.Environ())
		}
	}
	if run := program.Run; run != nil && (place.Members != nil || place.Settings != nil) {
		program.Run = func(ctx context.Context, e cluster.Env) error {
			e.Place.Members, e.Place.Settings = place.Members, place.Settings
			return run(ctx, e)
		}
	}
	if main := program.Main; main != nil {
		program.Main = func(cluster.Place) error { return main(place) } // with Members and Settings
	}
	return program
}

// open returns a client of the node.
func (r *run) open(ctx context.Context, node cluster.Node) (client Client, err error) {
	defer r.guard.Recover("the target's Open", &err)
	client, err = r.Target.Open(ctx, clientSide{r.cluster}, node)
	if err == nil && client == nil {
		err = errNoClient
	}
	return client, err
}

// A clientSide is a cluster at the addresses that lead over the links of clients.
type clientSide struct{ cluster.Cluster }

func (c clientSide) Address(node cluster.Node) string { return c.ClientAddress(node, "") }

func (c clientSide) PortAddress(node cluster.Node, port string) string {
	return c.ClientAddress(node, port)
}

func (c clientSide) Dial(ctx context.Context, address string) (net.Conn, error) {
	return c.Cluster.Dial(origin.Client(ctx), address)
}

var errNoClient = errors.New("Open returned a nil client and a nil error")

// shut closes a client.
func (r *run) shut(client Client) (err error) {
	defer r.guard.Recover("the client's Close", &err)
	return client.Close()
}

// newGuard returns a guard for calls of the trial's target, workload and nemesis. The caller may replace its Fail.
func (t *Trial) newGuard() *guard.Guard {
	return &guard.Guard{Fail: func(error) {}, Describe: t.Target.describeCall, Logf: t.tell}
}
