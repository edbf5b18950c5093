package target

import (
	"fmt"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

const traceFile = "raft" + cluster.EvidenceSuffix

// readTrace is the target's ReplicatedLog.Read.
func readTrace(dir string) ([]history.Step, error) {
	text, err := os.ReadFile(filepath.Join(dir, traceFile))
	if err != nil {
		return nil, err
	}
	return history.ParseSteps(string(text))
}

// A trace records the changes to a replica's log, after they are stored and before other nodes learn of them.
type trace struct {
	file       cluster.File
	appendTerm uint64 // of the first leader that has sent entries since the last Ready
	pending    []byte
}

// openTrace continues the trace with the log that the replica recovered.
func openTrace(disk cluster.Disk, s *storage) (*trace, error) {
	snapshot, entries, err := s.contents()
	if err != nil {
		return nil, err
	}
	file, err := disk.Open(traceFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND)
	if err != nil {
		return nil, err
	}
	t := &trace{file: file}
	t.add(history.Started, s.hard.Term, snapshot.Metadata.Index, "")
	if !raft.IsEmptySnap(snapshot) {
		t.add(history.Compacted, snapshot.Metadata.Term, snapshot.Metadata.Index, "")
	}
	t.addEntries(entries)
	return t, t.flush()
}

// noteMessage records a message that a node in the given term is about to process.
func (t *trace) noteMessage(m pb.Message, term uint64) {
	if t.appendTerm == 0 && m.Term >= term && (m.Type == pb.MsgApp || m.Type == pb.MsgSnap) {
		t.appendTerm = m.Term
	}
}

// addReady records a Ready of node id in the given term. The log ended at last before it.
func (t *trace) addReady(rd raft.Ready, id, term, last uint64) {
	// The node's term may have advanced since a leader made it truncate.
	truncatedIn := t.appendTerm
	t.appendTerm = 0
	votedAt := last
	if len(rd.Entries) > 0 || !raft.IsEmptySnap(rd.Snapshot) {
		votedAt = 0 // A Ready does not say whether the log changed before or after a vote.
	}
	campaign := uint64(0)
	for _, m := range rd.Messages {
		switch {
		case m.Type == pb.MsgVoteResp && !m.Reject:
			t.add(history.Voted, m.Term, votedAt, nodeName(m.To))
		case m.Type == pb.MsgVote && m.Term != campaign:
			campaign = m.Term
			t.add(history.Voted, m.Term, votedAt, nodeName(id))
		}
	}
	if rd.SoftState != nil && rd.RaftState == raft.StateLeader {
		t.add(history.Led, term, last, "")
	}
	if snapshot := rd.Snapshot.Metadata; snapshot.Index > 0 {
		if last > snapshot.Index {
			t.add(history.Truncated, truncatedIn, snapshot.Index+1, "")
		}
		t.add(history.Compacted, snapshot.Term, snapshot.Index, "")
		last = snapshot.Index
	}
	if len(rd.Entries) > 0 && rd.Entries[0].Index <= last {
		t.add(history.Truncated, truncatedIn, rd.Entries[0].Index, "")
	}
	t.addEntries(rd.Entries)
	if n := len(rd.CommittedEntries); n > 0 {
		t.add(history.Committed, term, rd.CommittedEntries[n-1].Index, "")
	}
}

func (t *trace) addEntries(entries []pb.Entry) {
	for _, entry := range entries {
		t.add(history.Appended, entry.Term, entry.Index, history.CommandText(describe(entry)))
	}
}

func (t *trace) add(step history.StepType, term, index uint64, text string) {
	t.pending = append(append(t.pending, history.Step{Type: step, Term: term, Index: index, Text: text}.String()...), '\n')
}

func (t *trace) flush() error {
	if len(t.pending) == 0 {
		return nil
	}
	_, err := t.file.Write(t.pending)
	t.pending = t.pending[:0]
	return err
}

// describe returns an entry's command. Writes and adds end in the words that history.CommandText asks for.
func describe(entry pb.Entry) string {
	if len(entry.Data) == 0 {
		return "noop"
	}
	r, err := command(entry)
	switch {
	case err != nil:
		return "malformed"
	case r.op == opWrite:
		return fmt.Sprintf("write %s %d", r.key, r.value)
	case r.op == opSwap:
		return fmt.Sprintf("swap %s %d->%d", r.key, r.old, r.value)
	case r.op == opAdd:
		return fmt.Sprintf("add %d", r.value)
	case r.op == opJoin:
		return "join " + nodeName(uint64(r.value))
	default:
		return "leave " + nodeName(uint64(r.value))
	}
}
