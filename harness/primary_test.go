package harness_test

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A primarySystem models a store with one primary, and is its own world and cluster. A primary
// that is down or cut off is replaced after detection.
type primarySystem struct {
	memoryCluster

	detection time.Duration // zero means that the primary is never replaced
	restart   time.Duration // until a restarted node listens
	slowStart time.Duration // of Start itself
	unsafe    bool          // a cut-off primary acknowledges writes, which its successor lacks
	forgets   bool          // restarted nodes listen but never serve again

	mu      sync.Mutex
	primary cluster.Node
	values  map[string]int64
	backup  map[string]int64 // what the other nodes have while the primary is away
	away    time.Time        // since when it is; zero if it is not
	down    map[cluster.Node]bool
	listens map[cluster.Node]time.Time
	cut     map[cluster.Link]bool
}

func (s *primarySystem) target() harness.Target {
	s.primary, s.values = "n1", map[string]int64{}
	s.down, s.listens, s.cut = map[cluster.Node]bool{}, map[cluster.Node]time.Time{}, map[cluster.Link]bool{}
	return harness.Target{
		Name: "primary", World: s, Lacks: []history.Kind{history.CompareAndSet},
		Program: func(cluster.Place) cluster.Program { return cluster.Program{} },
		Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return primaryClient{s, node}, nil
		},
		Leader: func(context.Context, cluster.Cluster) (leader cluster.Node, err error) {
			s.update(func() { leader = s.primary })
			return leader, nil
		},
	}
}

// update applies a change, and replaces the primary if that is due.
func (s *primarySystem) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	reachable := func(node cluster.Node) bool {
		cut := 0
		for _, other := range s.Nodes() {
			if s.cut[cluster.Link{From: node, To: other}] || s.cut[cluster.Link{From: other, To: node}] {
				cut++
			}
		}
		return !s.down[node] && 2*cut < len(s.Nodes())
	}
	next := slices.IndexFunc(s.Nodes(), reachable)
	if !s.away.IsZero() && s.detection > 0 && time.Since(s.away) >= s.detection && next >= 0 {
		s.primary, s.values, s.away = s.Nodes()[next], s.backup, time.Time{}
	}
	change()
	switch {
	case reachable(s.primary):
		s.away = time.Time{}
	case s.away.IsZero():
		s.away, s.backup = time.Now(), maps.Clone(s.values)
	}
}

func (s *primarySystem) Name() string                                  { return "primary" }
func (s *primarySystem) Supports(context.Context, cluster.Fault) error { return nil }

func (s *primarySystem) Build(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	s.spec = spec
	return s, nil
}

func (s *primarySystem) Kill(_ context.Context, node cluster.Node) error {
	s.update(func() { s.down[node] = true })
	return nil
}

func (s *primarySystem) Start(_ context.Context, node cluster.Node) error {
	time.Sleep(s.slowStart)
	s.update(func() {
		if s.down[node] {
			s.down[node], s.listens[node] = false, time.Now().Add(s.restart)
		}
	})
	return nil
}

func (s *primarySystem) State(node cluster.Node) cluster.State {
	state := cluster.Running
	s.update(func() {
		if s.down[node] {
			state = cluster.Down
		}
	})
	return state
}

func (s *primarySystem) SetLinks(_ context.Context, links []cluster.Link, condition cluster.Condition) error {
	s.update(func() {
		for _, link := range links {
			s.cut[link] = condition.Cut != cluster.Whole
		}
	})
	return nil
}

var errRefused = &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}

func (s *primarySystem) refuses(node cluster.Node) bool {
	return s.down[node] || time.Now().Before(s.listens[node])
}

func (s *primarySystem) Dial(_ context.Context, node string) (conn net.Conn, err error) {
	s.update(func() {
		err = errRefused
		if !s.refuses(node) {
			conn, _ = net.Pipe()
			err = nil
		}
	})
	return conn, err
}

type primaryClient struct {
	system *primarySystem
	node   cluster.Node
}

func (c primaryClient) do(operation func()) (err error) {
	time.Sleep(latency)
	s := c.system
	s.update(func() {
		switch {
		case s.refuses(c.node) || s.refuses(s.primary):
			err = errRefused
		case s.forgets && !s.listens[c.node].IsZero():
			err = errors.New("no such table")
		case !s.away.IsZero() && !s.unsafe:
			err = errors.New("no quorum")
		default:
			operation()
		}
	})
	return harness.Definite(err)
}

func (c primaryClient) Read(_ context.Context, key string) (value int64, found bool, err error) {
	err = c.do(func() { value, found = c.system.values[key] })
	return value, found, err
}

func (c primaryClient) Write(_ context.Context, key string, value int64) error {
	return c.do(func() { c.system.values[key] = value })
}

func (primaryClient) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	return false, harness.Definite(errors.ErrUnsupported)
}

func (primaryClient) Close() error { return nil }
