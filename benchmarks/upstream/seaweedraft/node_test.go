package seaweedraft

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/seaweedfs/raft"
	"github.com/seaweedfs/raft/protobuf"
)

func init() { raft.RegisterCommand(&record{}) }

// record is a command that appends its value to the state machine.
type record struct{ Value uint64 }

func (*record) CommandName() string { return "record" }

func (r *record) Apply(c raft.Context) (any, error) {
	m := c.Server().StateMachine().(*machine)
	m.applied = append(m.applied, r.Value)
	return nil, nil
}

// machine is a state machine that lists the values of the commands that it has applied.
type machine struct{ applied []uint64 }

func (m *machine) Save() ([]byte, error)       { return json.Marshal(m.applied) }
func (m *machine) Recovery(state []byte) error { return json.Unmarshal(state, &m.applied) }

type node struct {
	raft.Server
	t       *testing.T
	machine *machine
}

// startNode starts a follower on the files in dir. It has no peers and never campaigns, so it sends nothing.
func startNode(t *testing.T, dir string) node {
	t.Helper()
	m := &machine{}
	s, err := raft.NewServer("node", dir, struct{ raft.Transporter }{}, m, nil, "")
	must(t, err)
	s.SetElectionTimeout(time.Hour)
	must(t, s.Start())
	t.Cleanup(s.Stop)
	return node{Server: s, t: t, machine: m}
}

// request describes an AppendEntries request whose entries record their own indexes.
type request struct {
	term        uint64 // of the leader and of the entries
	prevTerm    uint64 // of the entry before first
	first, last uint64
	commit      uint64
	nop         bool // whether the entries hold the library's empty command instead
}

// mustAppend delivers r and requires that the node acknowledges it.
func (n node) mustAppend(r request) {
	n.t.Helper()
	req := &raft.AppendEntriesRequest{
		LeaderName: "leader", Term: r.term, PrevLogIndex: r.first - 1, PrevLogTerm: r.prevTerm, CommitIndex: r.commit,
	}
	for _, index := range span(r.first, r.last) {
		entry := &protobuf.LogEntry{Index: index, Term: r.term, CommandName: raft.NOPCommand{}.CommandName()}
		if !r.nop {
			command := &record{Value: index}
			data, err := json.Marshal(command)
			must(n.t, err)
			entry.CommandName, entry.Command = command.CommandName(), data
		}
		req.Entries = append(req.Entries, entry)
	}
	if resp := n.AppendEntries(req); resp == nil || !resp.Success() {
		n.t.Fatalf("the node refused %+v", r)
	}
}

// offerSnapshot offers a snapshot of entries 1 to last of term 1 and, like a leader, sends it only if the
// node asks for it. The node may refuse either step.
func (n node) offerSnapshot(last uint64) {
	n.t.Helper()
	state, err := (&machine{applied: span(1, last)}).Save()
	must(n.t, err)
	if n.RequestSnapshot(&raft.SnapshotRequest{LeaderName: "leader", LastIndex: last, LastTerm: 1}).Success {
		n.SnapshotRecoveryRequest(
			&raft.SnapshotRecoveryRequest{LeaderName: "leader", LastIndex: last, LastTerm: 1, State: state})
	}
}

func (n node) logIndexes() []uint64 {
	var indexes []uint64
	for _, entry := range n.LogEntries() {
		indexes = append(indexes, entry.Index())
	}
	return indexes
}

// span returns the numbers from first to last, inclusive.
func span(first, last uint64) []uint64 {
	var numbers []uint64
	for i := first; i <= last; i++ {
		numbers = append(numbers, i)
	}
	return numbers
}

func requireBug(t *testing.T, what string, got, buggy []uint64) {
	t.Helper()
	if !slices.Equal(got, buggy) {
		t.Fatalf("%s: got %v, not %v: the bug did not show; has it been fixed?", what, got, buggy)
	}
}

func requireCorrect(t *testing.T, what string, got, want []uint64) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
