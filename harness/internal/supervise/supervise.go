// Package supervise applies the restart policies and grace periods of a cluster's programs, in any world.
//
// A node whose restart is due counts as running, as a service does under its supervisor. Faults therefore reach it at any
// time: a kill cancels the restart, and a pause delays it. Whether an exit was a crash is left to the checker.
package supervise

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Cluster supervises the nodes of a world's cluster. Its methods may be called concurrently.
type Cluster struct {
	cluster.Cluster
	// Starter starts a node of the world's cluster again, and Failed receives its errors.
	Starter cluster.Injector
	Failed  func(cluster.Node, error)

	life    context.Context
	end     context.CancelFunc
	pending sync.WaitGroup

	mu      sync.Mutex
	units   map[cluster.Node]*unit
	booting []cluster.Node // that the harness is starting together
}

// A unit is one node.
type unit struct {
	// acting is held while the node changes. Unlike a mutex, it lets virtual time pass.
	acting chan struct{}

	// The rest is guarded by Cluster.mu.
	policy          runpolicy.Restart
	grace           time.Duration
	wanted          cluster.State // by the trial
	abandoned       bool          // its last exit is followed by no restart
	harmed, damaged bool          // its disk fails now, or its files may be unusable
	restarts        int           // since the trial started it
	loop            Loop
}

// A Loop is a row of exits of one node, none of which came after a stable run.
type Loop struct {
	Node  cluster.Node
	Exits int
	// Status and Exited describe the last exit. Started is when the node was, or is to be, started after it.
	Status          string
	Exited, Started time.Time
	// lasted is the length of the run that the last exit ended.
	lasted time.Duration
}

func (l Loop) continues() bool {
	return l.Exits > 0 && time.Since(l.Started) < runpolicy.StableAfter(l.lasted)
}

// New returns a supervisor of the nodes. The caller sets its exported fields.
func New(nodes []cluster.Node) *Cluster {
	s := &Cluster{units: map[cluster.Node]*unit{}}
	s.life, s.end = context.WithCancel(context.Background())
	for _, node := range nodes {
		s.units[node] = &unit{acting: make(chan struct{}, 1), wanted: cluster.Down}
	}
	return s
}

// Unwrap lets [cluster.As] find the world's optional interfaces.
func (s *Cluster) Unwrap() cluster.Cluster { return s.Cluster }

// update changes a node's unit, if there is such a node, and returns a copy of it.
func (s *Cluster) update(node cluster.Node, change func(*unit)) unit {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.units[node]
	if u == nil {
		return unit{acting: make(chan struct{}, 1)}
	}
	change(u)
	return *u
}

func (s *Cluster) unit(node cluster.Node) unit { return s.update(node, func(*unit) {}) }

// Configure takes a node's settings from its program.
func (s *Cluster) Configure(node cluster.Node, program cluster.Program) {
	policy, _ := runpolicy.ParseRestart(program.Restart) // The world reports an invalid one.
	s.update(node, func(u *unit) { u.policy, u.grace = policy, program.StopGracePeriod })
}

// HasPolicy reports whether the node has a restart policy.
func (s *Cluster) HasPolicy(node cluster.Node) bool { return s.unit(node).policy.Limit > 0 }

// RestartsAfterSuccess reports whether the node's policy also covers the exit status 0.
func (s *Cluster) RestartsAfterSuccess(node cluster.Node) bool { return s.unit(node).policy.OnSuccess }

// Exhausted reports whether the node has had all the restarts that its policy allows.
func (s *Cluster) Exhausted(node cluster.Node) bool {
	u := s.unit(node)
	return u.policy.Limit > 0 && u.restarts >= u.policy.Limit
}

// Boot notes that the harness starts the nodes together, until done is called. Each may have to wait for the others.
func (s *Cluster) Boot(nodes []cluster.Node) (done func()) {
	set := func(nodes []cluster.Node) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.booting = nodes
	}
	set(nodes)
	return func() { set(nil) }
}

// BootsWith returns the other nodes that are being started together with a node that has a restart policy.
func (s *Cluster) BootsWith(node cluster.Node) []cluster.Node {
	if !s.HasPolicy(node) {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.booting, node) {
		return nil
	}
	return xslices.Filter(s.booting, func(other cluster.Node) bool { return other != node })
}

// Abandon leaves a node down after an exit, until the trial starts it.
func (s *Cluster) Abandon(node cluster.Node) { s.update(node, func(u *unit) { u.abandoned = true }) }

// Restart starts a node that has exited after a pause, and reports whether its policy calls for that. A node whose disk is
// faulty is left to the healing of that fault.
func (s *Cluster) Restart(node cluster.Node, status string) bool {
	return !s.update(node, func(u *unit) {
		covered := u.restarts < u.policy.Limit && (u.policy.OnSuccess || status != "exit status 0")
		u.abandoned = !covered || u.harmed || u.damaged || s.life.Err() != nil
		if u.abandoned {
			return
		}
		if !u.loop.continues() {
			u.loop.Exits = 0
		}
		pause := runpolicy.Backoff(u.loop.Exits + 1)
		u.restarts++
		u.loop = Loop{node, u.loop.Exits + 1, status, time.Now(), time.Now().Add(pause), time.Since(u.loop.Started)}
		s.pending.Go(func() {
			if concurrently.Sleep(s.life, pause) {
				defer s.hold(node)()
				s.startIfDue(node)
			}
		})
	}).abandoned
}

// startIfDue requires that the node is held.
func (s *Cluster) startIfDue(node cluster.Node) {
	if !s.isBetweenRuns(node) || s.unit(node).wanted != cluster.Running {
		return
	}
	if err := s.Starter.Start(s.life, node); err != nil && s.life.Err() == nil {
		s.Abandon(node)
		s.Failed(node, err)
	}
	s.update(node, func(u *unit) { u.loop.Started = time.Now() })
}

// Loops returns the nodes that have not yet run for long since a restart.
func (s *Cluster) Loops() []Loop {
	return xslices.FilterMap(s.Nodes(), func(node cluster.Node) (Loop, bool) {
		u := s.unit(node)
		return u.loop, u.loop.continues() && !u.abandoned
	})
}

// End restarts no more nodes, and waits for those that are being started.
func (s *Cluster) End() {
	s.mu.Lock()
	s.end()
	s.mu.Unlock()
	s.pending.Wait()
}
