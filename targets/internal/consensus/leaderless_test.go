package consensus_test

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// TestLibraryStaysLeaderless documents a liveness bug in hashicorp/raft, using only its public API, its
// in-memory transport and stores, and its default configuration. See docs/results/reports/hashicorp-raft.md.
// The cases that want no leader fail once the library is fixed.
func TestLibraryStaysLeaderless(t *testing.T) {
	for _, c := range []struct {
		name       string
		add        bool // whether a adds c to the cluster of a and b
		lag        bool // whether b misses that entry
		remove     bool // whether a then appends its own removal, which reaches no other node; otherwise it stops
		wantLeader bool
	}{
		{name: "leader removes itself after an addition that a follower missed", add: true, lag: true, remove: true},
		{name: "leader removes itself after an addition", add: true, remove: true, wantLeader: true},
		{name: "leader stops after an addition that a follower missed", add: true, lag: true},
		{name: "leader stops after an addition", add: true, wantLeader: true},
		{name: "leader of two removes itself", remove: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nodes := startLibraryNodes(t, "a", "b", "c")
				a := nodes["a"]
				requireDone(t, a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}))
				<-a.LeaderCh()
				requireDone(t, a.AddVoter("b", "b", 0, 0))
				if c.lag {
					nodes.isolate("b")
				}
				if c.add {
					requireDone(t, a.AddVoter("c", "c", 0, 0))
					time.Sleep(100 * time.Millisecond) // replicates the entry to every connected node
				}
				nodes.isolate("a")
				nodes.isolate("b")
				if !c.remove {
					requireDone(t, a.Shutdown())
				} else if err := a.RemoveServer("a", 0, 0).Error(); !errors.Is(err, raft.ErrLeadershipLost) {
					t.Fatalf("RemoveServer returned %v, want %v", err, raft.ErrLeadershipLost)
				}
				time.Sleep(time.Minute) // a former leader retries each message once more

				nodes.connect()
				time.Sleep(5 * time.Minute) // more than a hundred election timeouts
				hasLeader := false
				for _, node := range nodes {
					hasLeader = hasLeader || node.Barrier(0).Error() == nil
				}
				if hasLeader != c.wantLeader {
					t.Errorf("a leader exists: %t, want %t", hasLeader, c.wantLeader)
				}
			})
		})
	}
}

type libraryNode struct {
	*raft.Raft
	transport *raft.InmemTransport
}

type libraryNodes map[raft.ServerAddress]libraryNode

// startLibraryNodes returns connected nodes with empty logs.
func startLibraryNodes(t *testing.T, names ...raft.ServerAddress) libraryNodes {
	t.Helper()
	nodes := libraryNodes{}
	for _, name := range names {
		config := raft.DefaultConfig()
		config.LocalID, config.Logger = raft.ServerID(name), hclog.NewNullLogger()
		_, transport := raft.NewInmemTransport(name)
		store := raft.NewInmemStore()
		node, err := raft.NewRaft(config, emptyMachine{}, store, store, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { requireDone(t, node.Shutdown()) })
		nodes[name] = libraryNode{node, transport}
	}
	nodes.connect()
	return nodes
}

func (nodes libraryNodes) connect() {
	for _, from := range nodes {
		for name, to := range nodes {
			from.transport.Connect(name, to.transport)
		}
	}
}

func (nodes libraryNodes) isolate(name raft.ServerAddress) {
	synctest.Wait() // no message is in flight
	nodes[name].transport.DisconnectAll()
	for _, node := range nodes {
		node.transport.Disconnect(name)
	}
}

func requireDone(t *testing.T, future raft.Future) {
	t.Helper()
	if err := future.Error(); err != nil {
		t.Fatal(err)
	}
}

// An emptyMachine is a state machine without state. The test writes too few entries for a snapshot.
type emptyMachine struct{}

func (emptyMachine) Apply(*raft.Log) any                 { return nil }
func (emptyMachine) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }
func (emptyMachine) Restore(io.ReadCloser) error         { return errors.ErrUnsupported }
