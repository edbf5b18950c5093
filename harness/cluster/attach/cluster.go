//go:build linux || darwin

package attach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
)

// attached is a cluster.Cluster that was there before, and stays.
type attached struct {
	lifecycle.Directory
	of       Cluster
	nodes    map[cluster.Node]*node
	guardian *guardian

	linking sync.Mutex            // held while links change
	cut     map[cluster.Link]bool // those that are, or may be

	closeOnce func() error
}

// A node is as far as this trial has brought it.
type node struct {
	Node
	acting sync.Mutex // held throughout an action

	mu    sync.Mutex
	state cluster.State // Down before the first start, which finds it running
	found bool
}

func (n *node) currentState() cluster.State {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state
}

func (n *node) become(state cluster.State) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.state = state
}

// address is lifecycle.Directory.Direct.
func (a *attached) address(name cluster.Node, port string) string {
	switch n := a.nodes[name]; {
	case n == nil:
		return ""
	case port == "":
		return n.Address
	default:
		return n.Ports[port]
	}
}

func (a *attached) State(name cluster.Node) cluster.State {
	if n := a.nodes[name]; n != nil {
		return n.currentState()
	}
	return cluster.Down
}

// Start finds a node running at first, and starts it later.
func (a *attached) Start(ctx context.Context, name cluster.Node) error {
	return a.act(ctx, start, name, func(n *node) error {
		if state := n.currentState(); state != cluster.Down {
			return fmt.Errorf("it is already %s; kill it first", state)
		}
		what := start
		if !n.found {
			what = find
		}
		if err := a.guardian.carryOut(ctx, what, name); err != nil {
			return err
		}
		if !n.found && len(a.of.Logs) > 0 {
			if err := a.guardian.carryOut(ctx, follow, name); err != nil {
				return err
			}
		}
		n.found = true
		n.become(cluster.Running)
		return nil
	})
}

func (a *attached) Kill(ctx context.Context, name cluster.Node) error {
	return a.turn(ctx, kill, name, cluster.Down)
}

func (a *attached) Pause(ctx context.Context, name cluster.Node) error {
	return a.turn(ctx, pause, name, cluster.Paused)
}

func (a *attached) Resume(ctx context.Context, name cluster.Node) error {
	return a.turn(ctx, resume, name, cluster.Running)
}

// turn brings a node that is not down into a state, if it is not in that already.
func (a *attached) turn(ctx context.Context, do verb, name cluster.Node, to cluster.State) error {
	return a.act(ctx, do, name, func(n *node) error {
		switch n.currentState() {
		case to:
			return nil
		case cluster.Down:
			return errors.New("it is not running")
		}
		if err := a.guardian.carryOut(ctx, do, name); err != nil {
			return err
		}
		n.become(to)
		return nil
	})
}

func (a *attached) act(ctx context.Context, do verb, name cluster.Node, action func(*node) error) error {
	n := a.nodes[name]
	if n == nil {
		return fmt.Errorf("cannot %s %q: no such node", do, name)
	}
	n.acting.Lock()
	defer n.acting.Unlock()
	err := ctx.Err()
	if err == nil {
		err = action(n)
	}
	if err != nil {
		return fmt.Errorf("cannot %s %s (%s): %w", do, name, n.Name, err)
	}
	return nil
}

func (a *attached) unsupported(fault cluster.Fault) error {
	return fmt.Errorf("%w: %w", world{a.of}.Supports(context.Background(), fault), errors.ErrUnsupported)
}

// SetLinks cuts links silently, and heals those that it has cut.
func (a *attached) SetLinks(ctx context.Context, links []cluster.Link, condition cluster.Condition) error {
	do, whole := cut, condition == cluster.Condition{}
	switch {
	case whole:
		do = heal
	case len(a.of.Cut) == 0:
		return a.unsupported(cluster.CutFault)
	case condition != cluster.Condition{Cut: cluster.Silent}:
		return fmt.Errorf("an attached cluster supports no network fault other than partition:silent: %w", errors.ErrUnsupported)
	}
	a.linking.Lock()
	defer a.linking.Unlock()
	var changing sync.WaitGroup
	errs := make([]error, len(links))
	for i, link := range links {
		if a.cut[link] != whole {
			continue
		}
		a.cut[link] = true // until it is healed, whatever comes of it
		changing.Go(func() {
			if err := a.guardian.carryOut(ctx, do, link.String()); err != nil {
				errs[i] = fmt.Errorf("cannot %s %s: %w", do, link, err)
			}
		})
	}
	changing.Wait()
	for i, link := range links {
		if whole && errs[i] == nil {
			delete(a.cut, link)
		}
	}
	return errors.Join(errs...)
}

func (a *attached) SetClock(_ context.Context, _ cluster.Node, clock cluster.Clock) error {
	if clock == (cluster.Clock{}) {
		return nil
	}
	return a.unsupported(cluster.ClockFault)
}

func (a *attached) HarmDisk(context.Context, cluster.Node, cluster.Harm) error {
	return a.unsupported(cluster.DiskFault)
}

func (a *attached) Signal(context.Context, cluster.Node, string, syscall.Signal) error {
	return a.unsupported(cluster.SignalFault)
}

// Collect copies nothing.
func (a *attached) Collect(_ context.Context, name cluster.Node, _ string, _ ...string) error {
	return fmt.Errorf("cannot copy the data of %s (%s) from an attached cluster: %w", name, a.nodes[name].Name, errors.ErrUnsupported)
}

func (a *attached) Linked() error              { return nil }
func (a *attached) Means(cluster.Fault) string { return "" }

// Close starts what was killed, and resumes what was paused.
func (a *attached) Close() error { return a.closeOnce() }

// serves returns nil if somebody accepts connections at the address.
func serves(ctx context.Context, address string) error {
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return connection.Close()
}
