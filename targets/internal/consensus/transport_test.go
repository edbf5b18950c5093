package consensus

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

// A forgetful state machine has no state.
type forgetful struct{}

func (forgetful) Apply(*hraft.Log) any                 { return nil }
func (forgetful) Snapshot() (hraft.FSMSnapshot, error) { return nil, errors.New("there is nothing") }
func (forgetful) Restore(io.ReadCloser) error          { return nil }

// follow has a member listen to a leader in a term that it does not know yet, of which the
// transport is returned.
func follow(t *testing.T) *transport {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	peers := map[cluster.Node]string{"leader": "", "follower": listener.Addr().String()}
	e := env.OfProcess(cluster.Place{Node: "follower", Data: t.TempDir(), Peers: peers})
	disk, err := Open(e, func([]byte) string { return "" })
	if err != nil {
		t.Fatal(err)
	}
	member, err := Join(listener, e, disk, forgetful{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- member.Serve(ctx, func(context.Context, net.Conn) {}) }()
	leader := newTransport(cluster.Env{Place: cluster.Place{Node: "leader", Peers: peers}, Network: e.Network})
	t.Cleanup(func() {
		leader.Close()
		cancel()
		if err := errors.Join(<-served, disk.Close()); err != nil {
			t.Error(err)
		}
	})
	return leader
}

// A snapshot that was held back, by a link or a pause, may come after a newer one. A member that
// went back to it would miss entries, and panic.
func TestLateSnapshot(t *testing.T) {
	leader, header := follow(t), hraft.RPCHeader{ID: []byte("leader")}
	const term = 100
	install := func(index uint64) error {
		return leader.InstallSnapshot("follower", "", &hraft.InstallSnapshotRequest{
			RPCHeader: header, Term: term, LastLogIndex: index, LastLogTerm: term, Configuration: hraft.EncodeConfiguration(hraft.Configuration{}),
		}, new(hraft.InstallSnapshotResponse), strings.NewReader(""))
	}
	store := func(index uint64) {
		var response hraft.AppendEntriesResponse
		err := leader.AppendEntries("follower", "", &hraft.AppendEntriesRequest{
			RPCHeader: header, Term: term, PrevLogEntry: index - 1, PrevLogTerm: term, LeaderCommitIndex: index,
			Entries: []*hraft.Log{{Index: index, Term: term, Type: hraft.LogNoop}},
		}, &response)
		if err != nil || !response.Success {
			t.Errorf("entry %d: %+v, %v", index, response, err)
		}
	}
	if err := install(200); err != nil {
		t.Fatal(err)
	}
	store(201)
	if install(150) == nil {
		t.Error("the member went back")
	}
	store(202)
}
