// Package kv is a small key-value store on etcd's Raft library, written over a cluster.Env. Every
// command is an entry of Raft's log, also a read, which makes reads linearizable. The log is never
// compacted: a node that starts reads it, and has its values again.
package kv

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	tick     = 50 * time.Millisecond // a heartbeat; after 6 to 11 without one, an election begins
	patience = time.Second           // with a node that does not listen, and a command that is lost
	backlog  = 256                   // messages that wait for a node; further ones are lost
)

// A Message is a client's Command, which is answered, or what a node's Raft has to say.
type Message struct {
	Command Command         `json:",omitzero"`
	Raft    *raftpb.Message `json:",omitzero"`
}

// A Command reads a key, or changes it.
type Command struct {
	ID       uint64 // given by the node that is asked, and never twice
	Do, Key  string // "read", "write" or "compare-and-set"
	Old, New int64
}

// An Answer is what was there before the command. Refused means that it will never be done.
type Answer struct {
	Value          int64
	Found, Refused bool
}

// A store is a node. Only the goroutine of Run uses raft, entries, file and values.
type store struct {
	localReads bool
	raft       *raft.RawNode
	entries    *raft.MemoryStorage // what the file has
	file       cluster.File
	values     map[string]int64
	calls      chan func()            // what others want that goroutine to do
	queues     []chan *raftpb.Message // to each node
	waiting    sync.Map               // of chan Answer, by Command.ID
}

// Run runs a node until ctx ends. With localReads it has a bug: it answers reads from its own
// values, while others may have newer ones.
func Run(ctx context.Context, env cluster.Env, localReads bool) error {
	nodes := slices.Sorted(maps.Keys(env.Place.Peers)) // Raft calls them 1, 2, …
	s := &store{localReads: localReads, values: map[string]int64{}, calls: make(chan func())}
	if err := s.open(env.Disk, len(nodes)); err != nil {
		return err
	}
	defer s.file.Close()
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	s.raft, err = raft.NewRawNode(&raft.Config{
		ID: uint64(slices.Index(nodes, env.Place.Node) + 1), Storage: s.entries,
		HeartbeatTick: 1, ElectionTick: 6, PreVote: true, CheckQuorum: true, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: backlog,
		Logger: &raft.DefaultLogger{Logger: log.New(env.Log, env.Place.Node+" ", log.Lmicroseconds)},
	})
	if err != nil {
		return err
	}
	var all sync.WaitGroup
	defer all.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { listener.Close() })
	for _, node := range nodes {
		queue := make(chan *raftpb.Message, backlog)
		defer close(queue)
		s.queues = append(s.queues, queue)
		all.Go(func() { deliver(ctx, env.Network, env.Place.Peers[node], queue) })
	}
	all.Go(func() {
		defer cancel()
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			all.Go(func() { s.serve(ctx, conn) })
		}
	})
	for ticks := time.Tick(tick); err == nil; {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
			s.raft.Tick()
		case call := <-s.calls:
			call()
		}
		for err == nil && s.raft.HasReady() {
			err = s.advance(s.raft.Ready())
		}
	}
	return err
}

// advance does what Raft wants done, in this order: nobody hears of what is not on disk.
func (s *store) advance(ready raft.Ready) error {
	if ready.MustSync {
		err := json.NewEncoder(s.file).Encode(raft.Ready{HardState: ready.HardState, Entries: ready.Entries})
		if err = errors.Join(err, s.file.Sync()); err != nil {
			return err
		}
	}
	s.entries.Append(ready.Entries)
	for _, m := range ready.Messages {
		select {
		case s.queues[m.GetTo()-1] <- m:
		default: // Raft copes with loss
		}
	}
	for _, entry := range ready.CommittedEntries {
		var c Command
		if json.Unmarshal(entry.GetData(), &c) != nil {
			continue // a new leader's first entry, which is empty
		}
		answer := s.apply(c)
		if waits, ok := s.waiting.LoadAndDelete(c.ID); ok {
			waits.(chan Answer) <- answer
		}
	}
	s.raft.Advance(ready)
	return nil
}

func (s *store) apply(c Command) Answer {
	value, found := s.values[c.Key]
	if c.Do == "write" || c.Do == "compare-and-set" && found && value == c.Old {
		s.values[c.Key] = c.New
	}
	return Answer{Value: value, Found: found}
}

// do has a command carried out, and answers it. After an error nobody knows whether it was.
func (s *store) do(ctx context.Context, c Command, out *json.Encoder) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c.ID = rand.Uint64()
	entry, _ := json.Marshal(c)
	answer := make(chan Answer, 1)
	s.waiting.Store(c.ID, answer)
	defer s.waiting.Delete(c.ID)
	s.call(ctx, func() {
		if s.localReads && c.Do == "read" {
			answer <- s.apply(c)
		} else if s.raft.Propose(entry) != nil { // there is no leader
			answer <- Answer{Refused: true}
		}
	})
	select {
	case a := <-answer:
		return out.Encode(a)
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *store) call(ctx context.Context, f func()) {
	select {
	case s.calls <- f:
	case <-ctx.Done():
	}
}

// serve hears a client, or a node, until ctx ends or something is amiss.
func (s *store) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	in, out := json.NewDecoder(conn), json.NewEncoder(conn)
	for {
		var m Message
		if in.Decode(&m) != nil {
			return
		}
		if m.Raft != nil {
			s.call(ctx, func() { s.raft.Step(m.Raft) }) // an error says that it is of no use
		} else if s.do(ctx, m.Command, out) != nil {
			return
		}
	}
}

// deliver sends a node what is queued for it. What cannot be sent is lost.
func deliver(ctx context.Context, network cluster.Network, address string, queue <-chan *raftpb.Message) {
	var conn net.Conn
	for m := range queue {
		if conn == nil {
			dialing, cancel := context.WithTimeout(ctx, patience)
			conn, _ = network.Dial(dialing, address)
			cancel()
		}
		if conn != nil && (conn.SetWriteDeadline(time.Now().Add(patience)) != nil || json.NewEncoder(conn).Encode(Message{Raft: m}) != nil) {
			conn.Close()
			conn = nil
		}
	}
	if conn != nil {
		conn.Close()
	}
}

// open reads the log: a line for each raft.Ready that had something to keep.
func (s *store) open(disk cluster.Disk, nodes int) (err error) {
	if s.file, err = disk.Open("log", os.O_RDWR|os.O_CREATE|os.O_APPEND); err != nil {
		return err
	}
	text, err := io.ReadAll(s.file)
	if err != nil {
		return err
	}
	members := &raftpb.ConfState{}
	for i := range nodes {
		members.Voters = append(members.Voters, uint64(i+1))
	}
	s.entries = raft.NewMemoryStorage()
	s.entries.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{ConfState: members}})
	// A power loss can leave zeros in the line that was being synced, which is the last one.
	text, _, _ = bytes.Cut(text, []byte{0})
	whole := bytes.LastIndexByte(text, '\n') + 1 // a crash cut off what follows
	for line := range bytes.Lines(text[:whole]) {
		var kept raft.Ready
		if err := json.Unmarshal(line, &kept); err != nil {
			return err
		}
		if kept.HardState != nil {
			s.entries.SetHardState(kept.HardState)
		}
		s.entries.Append(kept.Entries)
	}
	return errors.Join(s.file.Truncate(int64(whole)), s.file.Sync(), disk.Sync())
}
