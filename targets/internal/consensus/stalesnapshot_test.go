package consensus_test

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// TestLibraryReplicatesEntriesBelowSnapshot documents a safety bug in hashicorp/raft, using only its public API.
// A deposed leader keeps its uncommitted entries below a snapshot that it installs, and sends them to a new member
// once it leads again. See docs/results/reports/hashicorp-raft.md. The first case fails once the library is fixed.
func TestLibraryReplicatesEntriesBelowSnapshot(t *testing.T) {
	// A leader sends the snapshot instead of a batch that reaches past the end of its stale entries.
	batch := raft.DefaultConfig().MaxAppendEntries
	for _, c := range []struct {
		name     string
		snapshot bool // whether a catches up from a snapshot; otherwise it receives entries
		wantBug  bool
	}{
		{name: "deposed leader installs a snapshot", snapshot: true, wantBug: true},
		{name: "control"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nodes, machines := startSnapshottingNodes(t, "a", "b", "c", "d")
				a := nodes["a"]
				requireDone(t, a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}))
				<-a.LeaderCh()
				requireDone(t, a.AddVoter("b", "b", 0, 0))
				requireDone(t, a.AddVoter("c", "c", 0, 0))
				time.Sleep(time.Second)
				nodes.isolate("a")
				for range batch {
					a.Apply([]byte("uncommitted"), 0)
				}
				time.Sleep(time.Minute)

				_, successorID := nodes["b"].LeaderWithID()
				successor := nodes[raft.ServerAddress(successorID)]
				for range 2 * batch {
					requireDone(t, successor.Apply([]byte("committed"), 0))
				}
				if c.snapshot {
					config := successor.ReloadableConfig()
					config.TrailingLogs = 0 // saves writing more than the default of 10,240 entries
					if err := successor.ReloadConfig(config); err != nil {
						t.Fatal(err)
					}
					requireDone(t, successor.Snapshot())
				}
				nodes.connect()
				time.Sleep(time.Minute)

				requireDone(t, successor.LeadershipTransferToServer("a", "a"))
				time.Sleep(time.Minute)
				requireDone(t, a.AddVoter("d", "d", 0, 0))
				time.Sleep(time.Minute)

				if got := slices.Contains(machines["d"].commands(), "uncommitted"); got != c.wantBug {
					t.Errorf("d applied an uncommitted entry: %t, want %t", got, c.wantBug)
				}
				if nodes["d"].AppliedIndex() != a.AppliedIndex() {
					t.Error("d has not caught up")
				}
			})
		})
	}
}

// startSnapshottingNodes returns connected nodes with empty logs, and their state machines.
func startSnapshottingNodes(t *testing.T, names ...raft.ServerAddress) (libraryNodes, map[raft.ServerAddress]*snapshottingMachine) {
	t.Helper()
	nodes := libraryNodes{}
	machines := map[raft.ServerAddress]*snapshottingMachine{}
	for _, name := range names {
		config := raft.DefaultConfig()
		config.LocalID = raft.ServerID(name)
		config.Logger = hclog.NewNullLogger()
		_, transport := raft.NewInmemTransport(name)
		store := raft.NewInmemStore()
		machines[name] = &snapshottingMachine{}
		node, err := raft.NewRaft(config, machines[name], store, store, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { requireDone(t, node.Shutdown()) })
		nodes[name] = libraryNode{node, transport}
	}
	nodes.connect()
	return nodes, machines
}

// A snapshottingMachine takes empty snapshots, and keeps its record of commands when it restores one.
type snapshottingMachine struct{ recordingMachine }

func (*snapshottingMachine) Snapshot() (raft.FSMSnapshot, error) { return emptySnapshot{}, nil }
func (*snapshottingMachine) Restore(io.ReadCloser) error         { return nil }

type emptySnapshot struct{}

func (emptySnapshot) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (emptySnapshot) Release()                             {}
