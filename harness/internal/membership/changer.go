package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

const (
	changeAttempts = 4 // calls of Join or Leave that fit into the timeout
	// The pause between two calls grows with the time that a change has taken, because each may start a process.
	shortestPause = 100 * time.Millisecond
	longestPause  = 2 * time.Second
)

// A change adds or removes one node.
type change struct {
	node  cluster.Node
	joins bool
	asked time.Duration // when it was first requested
	once  bool          // it is not repeated until another change needs its outcome, or the faults end
}

func (c change) String() string {
	if c.joins {
		return c.node + " has joined"
	}
	return c.node + " has left"
}

// A Changer asks the target to add and remove nodes, and records the outcome. Its methods may be
// called concurrently.
type Changer struct {
	ChangerConfig
	turn      chan struct{} // holds a value during a change
	reporting sync.Mutex    // keeps the events of concurrent changes in order
}

// ChangerConfig is what a Changer needs.
type ChangerConfig struct {
	Members  *Cluster
	Gated    cluster.Cluster // Members, as faults may change it
	Guard    *guard.Guard
	Recorder *recording.Recorder

	// Join, Leave and List are the target's Join, Leave and Members.
	Join, Leave func(context.Context, cluster.Cluster, cluster.Node) error
	List        func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error)
	Joining     func(cluster.Node)         // called before a spare first starts
	HarmsDisks  func(context.Context) bool // if so, the files of a new member are synced

	Timeout     time.Duration // for one change
	TimeoutText string        // names Timeout in errors
	ListTimeout time.Duration // for asking all members about a change
}

// NewChanger must be called inside the simulation, if there is one.
func NewChanger(c ChangerConfig) *Changer {
	return &Changer{ChangerConfig: c, turn: make(chan struct{}, 1)}
}

// Change implements harness.Stage.Change.
func (x *Changer) Change(ctx context.Context, joins int, leaving []cluster.Node) (joining []cluster.Node, err error) {
	err = x.change(ctx, func() ([]change, error) {
		changes, err := x.prepare(joins, leaving)
		joining = xslices.FilterMap(changes, func(c change) (cluster.Node, bool) { return c.node, c.joins })
		return changes, err
	})
	return joining, err
}

// prepare takes spare nodes for the joins, and returns the changes to request.
func (x *Changer) prepare(joins int, leaving []cluster.Node) (changes []change, err error) {
	m := x.Members
	m.mu.Lock()
	defer m.mu.Unlock()
	if joins < 0 || joins > len(m.spares) {
		return nil, fmt.Errorf("no spare node is left to add: %w", errors.ErrUnsupported)
	}
	for i, node := range leaving {
		if !slices.Contains(m.changeable(m.members), node) || slices.Contains(leaving[:i], node) {
			return nil, fmt.Errorf("%s has already left: %w", node, errors.ErrUnsupported)
		}
	}
	for _, node := range m.spares[:joins] {
		m.found[node] = slices.Clone(m.members)
		x.Joining(node)
		changes = append(changes, change{node: node, joins: true})
	}
	m.spares = m.spares[joins:]
	for _, node := range leaving {
		m.logged.End(m.logs, node) // a node may log errors while it is removed
		changes = append(changes, change{node: node})
	}
	return changes, nil
}

// Settle completes the open changes within the limit, or records that it could not. All faults must
// have been healed.
func (x *Changer) Settle(ctx context.Context, limit time.Duration) error {
	if !x.Members.Changing() {
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := x.change(bounded, nil)
	if err == nil || ctx.Err() != nil {
		return nil
	}
	x.Recorder.Event(history.Event{Type: history.Trouble, Family: family.Members.Name, Reason: err.Error()})
	return err
}

// change completes the open changes, and then makes the next ones, if any. Calls do not overlap.
func (x *Changer) change(ctx context.Context, next func() ([]change, error)) error {
	m := x.Members
	ctx, cancel := context.WithTimeout(ctx, x.Timeout)
	defer cancel()
	select {
	case x.turn <- struct{}{}:
		defer func() { <-x.turn }()
	case <-ctx.Done():
		return fmt.Errorf("the previous membership change took too long: %w", errors.ErrUnsupported)
	}
	if err := x.completeOpen(ctx); err != nil || next == nil {
		return err
	}
	changes, err := next()
	if err != nil {
		return err
	}
	for i := range changes {
		changes[i].asked = x.Recorder.Now()
	}
	m.mu.Lock()
	m.open = changes
	m.mu.Unlock()
	return x.completeOpen(ctx)
}

// completeOpen makes the open changes concurrently.
func (x *Changer) completeOpen(ctx context.Context) error {
	m := x.Members
	open := slices.Clone(m.open)
	if len(open) == 1 {
		return x.complete(ctx, open[0])
	}
	return concurrently.Each(open, func(c change) error { return x.complete(ctx, c) })
}

// complete repeats the request for a change until it succeeds or ctx ends.
func (x *Changer) complete(ctx context.Context, c change) error {
	var refusal error
	for began := time.Now(); ; {
		err := x.request(ctx, c)
		if err == nil {
			return x.agree(ctx, c, refusal)
		}
		refusal = err
		if !concurrently.Sleep(ctx, min(max(time.Since(began)/4, shortestPause), longestPause)) {
			if x.believed(c) {
				return x.agree(ctx, c, refusal)
			}
			return fmt.Errorf("cannot determine whether %s: %w; the change exceeded %s", c, refusal, x.TimeoutText)
		}
	}
}

// request calls the target's Join or Leave once.
func (x *Changer) request(ctx context.Context, c change) error {
	what, call := "the target's Leave", x.Leave
	if c.joins {
		what, call = "the target's Join", x.Join
	}
	return x.Guard.Do(ctx, what, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, x.Timeout/changeAttempts)
		defer cancel()
		return call(ctx, changing{x.Gated, x.Members}, c.node)
	})
}

// believed reports whether all members that answer list the change, and are a majority.
func (x *Changer) believed(c change) bool {
	m := x.Members
	ctx, cancel := context.WithTimeout(context.Background(), x.ListTimeout)
	defer cancel()
	members := slices.DeleteFunc(m.changeable(m.Nodes()), func(node cluster.Node) bool { return node == c.node })
	var believers int
	for _, node := range members {
		known, err := guard.Call(ctx, x.Guard, "the target's Members", func(ctx context.Context) ([]cluster.Node, error) {
			return x.List(ctx, changing{m, m}, node)
		})
		switch {
		case err != nil:
		case slices.Contains(known, c.node) != c.joins:
			return false
		default:
			believers++
		}
	}
	return 2*believers > len(members)+1
}

// agree records a change that took place, and moves the clients. It kills a node that has left, even
// if ctx has ended.
func (x *Changer) agree(ctx context.Context, c change, refusal error) error {
	m := x.Members
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), x.Timeout/changeAttempts)
	defer cancel()
	x.reporting.Lock()
	m.mu.Lock()
	m.open = slices.DeleteFunc(m.open, func(open change) bool { return open == c })
	if len(m.open) == 0 {
		m.open = nil
	}
	if c.joins {
		m.members = append(m.members, c.node)
		m.logged.Begin(m.logs, c.node) // earlier attempts to join may have logged errors
	} else {
		m.members = slices.DeleteFunc(m.members, func(node cluster.Node) bool { return node == c.node })
		m.left = append(m.left, c.node)
	}
	m.rebalance()
	event := history.Event{Type: history.Members, Nodes: slices.Clone(m.members), Detail: c.String(), Took: x.Recorder.Now() - c.asked}
	m.mu.Unlock()
	if refusal != nil {
		event.Reason = refusal.Error()
	}
	x.Recorder.Event(event)
	x.reporting.Unlock()
	if !c.joins {
		return x.Gated.Kill(ctx, c.node)
	}
	if x.HarmsDisks(ctx) {
		return x.Gated.HarmDisk(ctx, c.node, cluster.Synced)
	}
	return nil
}

// changing is the cluster as the target's functions see it. It has only the nodes whose role changes, and its Start does
// nothing if the node is running.
type changing struct {
	cluster.Cluster
	members *Cluster
}

func (s changing) Nodes() []cluster.Node { return s.members.changeable(s.Cluster.Nodes()) }

func (s changing) Unwrap() cluster.Cluster { return s.Cluster }

func (s changing) Start(ctx context.Context, node cluster.Node) error {
	if s.State(node) == cluster.Running {
		return nil
	}
	return s.Cluster.Start(ctx, node)
}
