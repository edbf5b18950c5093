package consensus_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// TestLibraryAppliesUncommittedEntry documents a safety bug in hashicorp/raft, using only its public API and
// its default configuration. The library itself builds every message. See docs/results/reports/hashicorp-raft.md.
// The first case fails once the library is fixed.
func TestLibraryAppliesUncommittedEntry(t *testing.T) {
	for _, c := range []struct {
		name  string
		pause time.Duration // between the successor's first commit and the return of a
		want  []string      // what a applies
	}{
		{name: "request begun before the first commit", want: []string{"uncommitted"}},
		{name: "request begun after the first commit", pause: time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				watched := startWatchedNodes(t, "a", "b", "c")
				a := watched.nodes["a"]
				requireDone(t, a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}))
				<-a.LeaderCh()
				requireDone(t, a.AddVoter("b", "b", 0, 0))
				requireDone(t, a.AddVoter("c", "c", 0, 0))
				time.Sleep(time.Second)
				watched.nodes.isolate("a")
				a.Apply([]byte("uncommitted"), 0)

				// The successor waits for its disk. Its delay between attempts to reach a grows to 10 s.
				time.Sleep(time.Minute)
				<-watched.failures
				time.Sleep(time.Second) // it has read its last index, and will read its commit index after the delay
				close(watched.diskReady)
				time.Sleep(time.Second + c.pause)
				watched.nodes.connect()
				time.Sleep(time.Minute)

				for name, want := range map[raft.ServerAddress][]string{"a": c.want, "b": nil, "c": nil} {
					got := watched.machines[name].commands()
					if !slices.Equal(got, want) {
						t.Errorf("%s applied %q, want %q", name, got, want)
					}
				}
				if a.AppliedIndex() != watched.nodes["b"].AppliedIndex() {
					t.Error("a has not caught up")
				}
			})
		})
	}
}

type watchedNodes struct {
	nodes     libraryNodes
	machines  map[raft.ServerAddress]*recordingMachine
	diskReady chan struct{} // see slowStore
	failures  chan struct{} // see watchedTransport
}

// startWatchedNodes returns connected nodes with empty logs.
func startWatchedNodes(t *testing.T, names ...raft.ServerAddress) watchedNodes {
	t.Helper()
	w := watchedNodes{
		nodes:     libraryNodes{},
		machines:  map[raft.ServerAddress]*recordingMachine{},
		diskReady: make(chan struct{}),
		failures:  make(chan struct{}),
	}
	for _, name := range names {
		config := raft.DefaultConfig()
		config.LocalID = raft.ServerID(name)
		config.Logger = hclog.NewNullLogger()
		_, transport := raft.NewInmemTransport(name)
		store := slowStore{raft.NewInmemStore(), w.diskReady}
		w.machines[name] = &recordingMachine{}
		node, err := raft.NewRaft(config, w.machines[name], store, store, raft.NewInmemSnapshotStore(), watchedTransport{transport, w.failures})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { requireDone(t, node.Shutdown()) })
		w.nodes[name] = libraryNode{node, transport}
	}
	w.nodes.connect()
	return w
}

// A slowStore delays the entries of every leader but the first until ready is closed.
type slowStore struct {
	*raft.InmemStore
	ready <-chan struct{}
}

func (s slowStore) StoreLogs(entries []*raft.Log) error {
	const firstLeaderTerm = 2
	if entries[0].Term > firstLeaderTerm {
		<-s.ready
	}
	return s.InmemStore.StoreLogs(entries)
}

// A watchedTransport signals a waiting receiver when an AppendEntries request other than a heartbeat fails.
type watchedTransport struct {
	*raft.InmemTransport
	failures chan<- struct{}
}

func (w watchedTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	err := w.InmemTransport.AppendEntries(id, to, request, response)
	if err != nil && request.PrevLogEntry > 0 {
		select {
		case w.failures <- struct{}{}:
		default:
		}
	}
	return err
}

// A recordingMachine records the commands that it applies.
type recordingMachine struct {
	emptyMachine
	mu      sync.Mutex
	applied []string
}

func (m *recordingMachine) Apply(entry *raft.Log) any {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.applied = append(m.applied, string(entry.Data))
	return nil
}

func (m *recordingMachine) commands() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.applied)
}
