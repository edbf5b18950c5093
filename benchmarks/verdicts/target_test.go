package verdicts

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

var errUnavailable = harness.Definite(errors.New("the node is unavailable"))

func (s *store) target(claim history.Claim) harness.Target {
	return harness.Target{
		Name:    "reference",
		Claim:   claim,
		Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: s.runNode} },
		Ready:   s.ready,
		Leader:  s.leader,
		Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return &client{store: s, node: replica(slices.Index(nodes, node)), seen: map[string][]*effect{}}, nil
		},
	}
}

func (s *store) ready(context.Context, cluster.Cluster) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down(n1) || s.down(n2) || s.down(n3) {
		return errUnavailable
	}
	s.began = time.Now()
	return nil
}

func (s *store) leader(context.Context, cluster.Cluster) (cluster.Node, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.defect.splitBrain > 0 && s.record.faultStart != never {
		return nodes[n2], nil
	}
	return nodes[n1], nil
}

// A process is one run of a node. Its context ends when it is killed.
type process struct {
	ctx     context.Context
	journal cluster.File
}

// runNode gives faults something to hit: a process with a synced file and heartbeats.
func (s *store) runNode(ctx context.Context, env cluster.Env) error {
	journal, err := env.Disk.Open("journal", os.O_RDWR|os.O_CREATE)
	if err != nil {
		return err
	}
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	var group sync.WaitGroup
	defer group.Wait()
	node := replica(slices.Index(nodes, env.Place.Node))
	s.started(node, process{ctx, journal})
	group.Go(func() { sendHeartbeats(ctx, env.Network, env.Place.Peers[nodes[(node+1)%primary]]) })
	for {
		conn, err := listener.Accept()
		if err != nil {
			return nil
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		group.Go(func() { io.Copy(io.Discard, conn) })
	}
}

func sendHeartbeats(ctx context.Context, network cluster.Network, address string) {
	for sleep(ctx, time.Second) == nil {
		conn, err := network.Dial(ctx, address)
		if err == nil {
			conn.Write([]byte{0})
			conn.Close()
		}
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *store) started(node replica, p process) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.starts[node] > 0 && s.down(n1) && s.down(n2) && s.down(n3) {
		s.record.restartedAll = true
		if s.defect.noReload {
			s.eraseAll()
		}
	}
	s.processes[node] = p
	s.starts[node]++
}

func (s *store) down(node replica) bool {
	return s.starts[node] == 0 || s.processes[node].ctx.Err() != nil
}

// A reportingScript tells the store about its faults, and permits the final restart of all nodes.
type reportingScript struct {
	nemesis.Script
	notify func(history.Event)
}

func (reportingScript) KillsAll(int) bool { return true }

func (r reportingScript) Play(ctx context.Context, stage harness.Stage) error {
	record := stage.Record
	stage.Record = func(event history.Event) {
		r.notify(event)
		record(event)
	}
	return r.Script.Play(ctx, stage)
}
