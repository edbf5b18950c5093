package harness

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// listenProbe limits each step of a test for whether a port is open.
const listenProbe = 250 * time.Millisecond

// stillStarting returns those of the nodes that a fault has restarted and that do not listen on any
// of their ports yet.
func (a availability) stillStarting(ctx context.Context, nodes []cluster.Node) []cluster.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(node cluster.Node) bool {
		if a.load.Situation.Restarted(node) == 0 || a.load.Members.State(node) != cluster.Running {
			return true
		}
		return listensOnAny(ctx, a.load.Members, node, a.trial.Target.Ports)
	})
}

// listensOnAny reports whether the node listens on its main port or one of the named ones.
func listensOnAny(ctx context.Context, c cluster.Cluster, node cluster.Node, ports []string) bool {
	return listens(ctx, c, c.Address(node)) ||
		slices.ContainsFunc(ports, func(port string) bool { return listens(ctx, c, c.PortAddress(node, port)) })
}

// listens reports whether a server keeps a connection to the address open. Accepting it is not
// enough: a port forwarder accepts a connection, and closes it if nothing listens behind it.
func listens(ctx context.Context, c cluster.Cluster, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, listenProbe)
	defer cancel()
	conn, err := c.Dial(ctx, address)
	if err != nil {
		_, refused := errors.AsType[*net.OpError](err)
		return !refused
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(listenProbe)); err != nil {
		return false
	}
	_, err = conn.Read(make([]byte, 1))
	return err == nil || errors.Is(err, os.ErrDeadlineExceeded)
}

// watchRestarts records when restarted nodes listen, while the cluster does not serve. An outage counts only from then.
func (a availability) watchRestarts(ctx context.Context) {
	pause := startingProbe
	if bound := a.trial.policy().Bound(guarantee.LongFault); bound > 0 {
		const probesPerBound = 10
		pause = min(pause, max(bound/probesPerBound, listenProbe))
	}
	noted := map[cluster.Node]time.Duration{}
	for concurrently.Sleep(ctx, pause) {
		now := a.load.Recorder.Now()
		if !a.load.Recovery(now-pause).Waits && !a.load.KeysFail() {
			continue
		}
		for _, node := range a.load.Members.Nodes() {
			restarted := a.load.Situation.Restarted(node)
			silent := restarted > noted[node] && now-restarted >= pause && !a.load.AnsweredSince(node, restarted)
			if silent && a.load.Members.State(node) == cluster.Running && listensOnAny(ctx, a.load.Members, node, a.trial.Target.Ports) && ctx.Err() == nil {
				noted[node] = now
				a.load.Recorder.Event(history.Event{Type: history.Listens, Nodes: []cluster.Node{node}})
			}
		}
	}
}
