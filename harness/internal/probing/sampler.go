// Package probing samples the state of nodes during a trial, and waits for them to catch up
// at its end. Package checker/internal/trial checks what it records.
package probing

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// firstRetry is the pause before a restarted node is sampled again. It doubles until the
// node answers, so that the state is seen before the node has heard much from its peers.
const firstRetry = time.Millisecond

// A Sampler reads the state of each running member at intervals and after each restart.
type Sampler struct {
	// Read returns a node's state. The Sampler makes one call at a time for each node.
	Read func(ctx context.Context, node string) (history.NodeState, error)
	// Running reports whether the node is a member and runs.
	Running func(node string) bool
	// Now returns the time since the run began.
	Now      func() time.Duration
	Interval time.Duration

	mu      sync.Mutex
	nodes   map[string]*sampledNode
	samples []history.Sample
	halved  int // how often the samples and the rate were halved
}

type sampledNode struct {
	incarnation int
	last        history.Sample
	usual       usualFields
	started     chan struct{}
}

// node returns the record of a node. The caller holds mu.
func (s *Sampler) node(name string) *sampledNode {
	if s.nodes[name] == nil {
		if s.nodes == nil {
			s.nodes = map[string]*sampledNode{}
		}
		s.nodes[name] = &sampledNode{started: make(chan struct{}, 1)}
	}
	return s.nodes[name]
}

// Start samples the nodes until stop is called.
func (s *Sampler) Start(ctx context.Context, nodes []string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var loops sync.WaitGroup
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range nodes {
		started := s.node(name).started
		loops.Go(func() { s.loop(ctx, name, started) })
	}
	return func() { cancel(); loops.Wait() }
}

func (s *Sampler) loop(ctx context.Context, node string, started <-chan struct{}) {
	timer := time.NewTimer(s.untilNextRound())
	defer timer.Stop()
	var retry time.Duration
	for {
		select {
		case <-ctx.Done():
			return
		case <-started:
			retry = firstRetry
		case <-timer.C:
		}
		failed := false
		if s.Running(node) {
			_, err := s.Sample(ctx, node)
			failed = err != nil
		}
		if failed && 0 < retry && retry < s.Interval {
			timer.Reset(retry)
			retry *= 2
			continue
		}
		retry = 0
		timer.Reset(s.untilNextRound())
	}
}

// untilNextRound aligns the samples of all nodes, which makes equal indices likely.
func (s *Sampler) untilNextRound() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	interval := s.Interval << s.halved
	return interval - s.Now()%interval
}

// Restarting records that the node's later answers may come from another process.
func (s *Sampler) Restarting(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node(node).incarnation++
	s.node(node).usual.applied = false
}

// Started requests a sample of a node that was just started.
func (s *Sampler) Started(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case s.node(node).started <- struct{}{}:
	default:
	}
}

// Sample reads and records a node's state.
func (s *Sampler) Sample(ctx context.Context, node string) (history.NodeState, error) {
	s.mu.Lock()
	n := s.node(node)
	sample := history.Sample{Node: node, Incarnation: n.incarnation}
	s.mu.Unlock()
	var err error
	if sample.NodeState, err = s.Read(ctx, node); err != nil {
		return history.NodeState{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// It is unknown which process gave an answer that overlaps a restart.
	if sample.Incarnation == n.incarnation && sample != n.last {
		n.last = sample
		n.usual.learn(sample.NodeState)
		sample.Time = s.Now()
		s.record(sample)
	}
	return sample.NodeState, nil
}

// record adds a sample. The caller holds mu.
func (s *Sampler) record(sample history.Sample) {
	if len(s.samples) >= history.MaxSamples {
		drop := map[string]bool{}
		s.samples = slices.DeleteFunc(s.samples, func(old history.Sample) bool {
			drop[old.Node] = !drop[old.Node]
			return drop[old.Node]
		})
		s.halved++
	}
	s.samples = append(s.samples, sample)
}

// Samples returns what has been recorded, in order of time. A nil Sampler has nothing.
func (s *Sampler) Samples() []history.Sample {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.samples)
}
