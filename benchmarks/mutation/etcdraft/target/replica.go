package target

import (
	"encoding/binary"
	"io"
	"log"
	"math/rand/v2"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// requestTicks is how long a replica waits for the result of a request.
const requestTicks = 100

// A replica is one node's Raft instance, storage and state machine. It has no goroutines and no
// clock: its owner calls tick, submit and Step, and then process.
type replica struct {
	*raft.RawNode
	id       uint64
	settings settings
	storage  *storage
	trace    *trace
	send     func(pb.Message)

	state       *state
	members     pb.ConfState
	applied     uint64
	snapshotted uint64 // the index of the latest snapshot

	ticks   int
	waiting []*waiter // oldest first
}

// A waiter is a request that has no response yet.
type waiter struct {
	request
	respond   func(response)
	expires   int    // in ticks
	readIndex uint64 // 0 for an update, and for a read that the leader has not confirmed
}

// openReplica recovers a replica from its disk. See openStorage for founders.
func openReplica(id uint64, founders []uint64, s settings, disk cluster.Disk, output io.Writer, send func(pb.Message)) (_ *replica, err error) {
	r := &replica{id: id, settings: s, send: send, state: newState()}
	defer func() {
		if err != nil {
			r.close()
		}
	}()
	if r.storage, err = openStorage(disk, founders); err != nil {
		return nil, err
	}
	if r.trace, err = openTrace(disk, r.storage); err != nil {
		return nil, err
	}
	snapshot, err := r.storage.Snapshot()
	if err != nil {
		return nil, err
	}
	if err := r.restore(snapshot); err != nil {
		return nil, err
	}
	r.RawNode, err = raft.NewRawNode(&raft.Config{
		ID:                       id,
		ElectionTick:             s.electionTicks,
		HeartbeatTick:            1,
		Storage:                  r.storage,
		Applied:                  r.applied,
		MaxSizePerMsg:            uint64(s.messageBytes),
		MaxCommittedSizePerReady: 1 << 20,
		MaxInflightMsgs:          s.inflight,
		CheckQuorum:              true,
		PreVote:                  true,
		StepDownOnRemoval:        true,
		Logger:                   &raft.DefaultLogger{Logger: log.New(output, "", 0)},
	})
	return r, err
}

func (r *replica) close() {
	if r.storage != nil {
		r.storage.close()
	}
	if r.trace != nil {
		_ = r.trace.file.Close() // Every write was checked.
	}
}

// tick advances Raft's clock and gives up on old requests.
func (r *replica) tick() {
	r.Tick()
	r.ticks++
	for len(r.waiting) > 0 && r.waiting[0].expires <= r.ticks {
		r.finish(r.waiting[0].id, response{outcome: unknown})
	}
}

// Step processes a message from a peer.
func (r *replica) Step(m pb.Message) error {
	r.trace.noteMessage(m, r.BasicStatus().Term)
	return r.RawNode.Step(m)
}

// reportDelivery passes the result of sending messages to the library.
func (r *replica) reportDelivery(to uint64, hasSnapshot, sent bool) {
	status := raft.SnapshotFinish
	if !sent {
		r.ReportUnreachable(to)
		status = raft.SnapshotFailure
	}
	if hasSnapshot {
		r.ReportSnapshot(to, status)
	}
}

// submit starts a request. Respond is called once, now or from a later call of process or tick.
// The library forwards updates and reads to the leader.
func (r *replica) submit(req request, respond func(response)) {
	req.id = rand.Uint64() // A counter would repeat after a restart, while old messages are in flight.
	var err error
	switch req.op {
	case opStatus:
		respond(response{values: r.status()})
		return
	case opMembers:
		var ids []int64
		for _, id := range r.members.Voters {
			ids = append(ids, int64(id))
		}
		respond(response{values: ids})
		return
	case opRead, opElements:
		if r.BasicStatus().Lead == raft.None {
			err = raft.ErrProposalDropped
		} else {
			r.ReadIndex(binary.BigEndian.AppendUint64(nil, req.id))
		}
	case opWrite, opSwap, opAdd:
		err = r.Propose(req.encode())
	case opJoin:
		err = r.ProposeConfChange(pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: uint64(req.value), Context: req.encode()})
	case opLeave:
		err = r.ProposeConfChange(pb.ConfChange{Type: pb.ConfChangeRemoveNode, NodeID: uint64(req.value), Context: req.encode()})
	default:
		err = errMalformed
	}
	if err != nil {
		respond(response{outcome: refused})
		return
	}
	r.waiting = append(r.waiting, &waiter{request: req, respond: respond, expires: r.ticks + requestTicks})
}

// status returns the stored term, the leader in that term if it is known, the applied index and the state's hash.
func (r *replica) status() []int64 {
	term, leader := r.storage.hard.Term, raft.None
	if status := r.BasicStatus(); status.Term == term {
		leader = status.Lead
	}
	return []int64{int64(term), int64(leader), int64(r.applied), int64(r.state.hash())}
}

func (r *replica) find(id uint64) int {
	return slices.IndexFunc(r.waiting, func(w *waiter) bool { return w.id == id })
}

// finish responds to a request if it is waiting on this replica.
func (r *replica) finish(id uint64, result response) {
	if i := r.find(id); i >= 0 {
		r.waiting[i].respond(result)
		r.waiting = slices.Delete(r.waiting, i, i+1)
	}
}

// process handles every Ready in the order that the library documents: store, send, apply.
// The replica must not be used after an error.
func (r *replica) process() error {
	for r.HasReady() {
		rd, last := r.Ready(), r.storage.last()
		if err := r.storage.save(rd); err != nil {
			return err
		}
		r.trace.addReady(rd, r.id, r.storage.hard.Term, last)
		if err := r.trace.flush(); err != nil {
			return err
		}
		for _, m := range rd.Messages {
			r.send(m)
		}
		if err := r.restore(rd.Snapshot); err != nil {
			return err
		}
		reconfigured := false
		for _, entry := range rd.CommittedEntries {
			if err := r.apply(entry); err != nil {
				return err
			}
			reconfigured = reconfigured || entry.Type == pb.EntryConfChange
		}
		r.serveReads(rd.ReadStates)
		r.Advance(rd)
		// A new member ignores snapshots that do not list it, so each configuration needs its own.
		if reconfigured || r.applied-r.snapshotted >= uint64(r.settings.snapshotEntries) {
			if err := r.snapshot(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *replica) restore(snapshot pb.Snapshot) (err error) {
	if raft.IsEmptySnap(snapshot) {
		return nil
	}
	r.members, r.applied, r.snapshotted = snapshot.Metadata.ConfState, snapshot.Metadata.Index, snapshot.Metadata.Index
	r.state, err = decodeState(snapshot.Data)
	return err
}

func (r *replica) snapshot() error {
	term, err := r.storage.Term(r.applied)
	if err != nil {
		return err
	}
	if err := r.storage.compact(r.applied, r.members, r.state.encode(), uint64(r.settings.trailingEntries)); err != nil {
		return err
	}
	r.snapshotted = r.applied
	r.trace.add(history.Compacted, term, r.applied, "")
	return r.trace.flush()
}

// command returns the request in an entry that has data.
func command(entry pb.Entry) (request, error) {
	if entry.Type != pb.EntryConfChange {
		return decodeRequest(entry.Data)
	}
	var change pb.ConfChange
	if err := change.Unmarshal(entry.Data); err != nil {
		return request{}, err
	}
	return decodeRequest(change.Context)
}

func (r *replica) apply(entry pb.Entry) error {
	r.applied = entry.Index
	if len(entry.Data) == 0 {
		return nil
	}
	r.state.note(entry.Data)
	req, err := command(entry)
	if err != nil {
		return err
	}
	if entry.Type == pb.EntryConfChange {
		r.finish(req.id, response{outcome: r.reconfigure(req)})
	} else {
		r.finish(req.id, response{values: r.state.execute(req)})
	}
	return nil
}

// reconfigure applies a join or a leave. It refuses a delayed join of a node that has since left,
// and the removal of the last member.
func (r *replica) reconfigure(req request) outcome {
	change := pb.ConfChange{Type: pb.ConfChangeAddNode, NodeID: uint64(req.value)}
	removed := slices.Contains(r.state.removed, req.value)
	switch {
	case req.op == opJoin && removed, req.op == opLeave && slices.Equal(r.members.Voters, []uint64{change.NodeID}):
		return refused
	case req.op == opLeave:
		change.Type = pb.ConfChangeRemoveNode
		if !removed {
			r.state.removed = append(r.state.removed, req.value)
		}
	}
	r.members = *r.ApplyConfChange(change)
	return done
}

// serveReads notes the reads that the leader confirmed, and answers those whose index is applied.
func (r *replica) serveReads(confirmed []raft.ReadState) {
	for _, read := range confirmed {
		if i := r.find(binary.BigEndian.Uint64(read.RequestCtx)); i >= 0 {
			r.waiting[i].readIndex = read.Index
		}
	}
	r.waiting = slices.DeleteFunc(r.waiting, func(w *waiter) bool {
		if w.readIndex == 0 || w.readIndex > r.applied {
			return false
		}
		w.respond(response{values: r.state.execute(w.request)})
		return true
	})
}
