package consensus_test

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// TestLibraryRepeatsSnapshot documents a livelock in hashicorp/raft, using only its public API. A follower that has
// installed a snapshot lacks the snapshot's last entry. If the reply to the next append is lost, the follower rejects
// the leader's second attempt, and every further one, until a newer snapshot exists. The first case fails once the
// library is fixed.
func TestLibraryRepeatsSnapshot(t *testing.T) {
	for _, c := range []struct {
		name       string
		losesReply bool
	}{
		{name: "lost reply after a snapshot", losesReply: true},
		{name: "control"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nodes := libraryNodes{}
				for _, name := range []raft.ServerAddress{"a", "b"} {
					nodes[name] = startForgetfulNode(t, name, c.losesReply)
				}
				nodes.connect()
				a := nodes["a"]
				requireDone(t, a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}))
				<-a.LeaderCh()
				for range 2 * trailingLogs {
					requireDone(t, a.Apply([]byte("in the snapshot"), 0))
				}
				requireDone(t, a.Snapshot())
				requireDone(t, a.AddNonvoter("b", "b", 0, 0))
				time.Sleep(10 * time.Second)

				if behind := nodes["b"].AppliedIndex() < a.AppliedIndex(); behind != c.losesReply {
					t.Errorf("b has applied index %d, and a index %d", nodes["b"].AppliedIndex(), a.AppliedIndex())
				}
			})
		})
	}
}

// trailingLogs is the default of the built-in targets.
const trailingLogs = 50

func startForgetfulNode(t *testing.T, name raft.ServerAddress, losesReply bool) libraryNode {
	t.Helper()
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(name)
	config.Logger = hclog.NewNullLogger()
	config.TrailingLogs = trailingLogs
	_, transport := raft.NewInmemTransport(name)
	forgetful := &forgetfulTransport{InmemTransport: transport}
	forgetful.losesReply.Store(losesReply)
	store := raft.NewInmemStore()
	node, err := raft.NewRaft(config, &snapshottingMachine{}, store, store, raft.NewInmemSnapshotStore(), forgetful)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { requireDone(t, node.Shutdown()) })
	return libraryNode{node, transport}
}

// A forgetfulTransport loses the first reply that accepts entries.
type forgetfulTransport struct {
	*raft.InmemTransport
	losesReply atomic.Bool
}

func (f *forgetfulTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	err := f.InmemTransport.AppendEntries(id, to, request, response)
	if err == nil && response.Success && len(request.Entries) > 0 && f.losesReply.Swap(false) {
		return errors.New("timeout")
	}
	return err
}

// InstallSnapshot takes time, so that virtual time passes during the livelock.
func (f *forgetfulTransport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, data io.Reader) error {
	time.Sleep(100 * time.Millisecond)
	return f.InmemTransport.InstallSnapshot(id, to, request, response, data)
}
