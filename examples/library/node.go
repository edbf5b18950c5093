// Package library runs a library, hashicorp/raft, as the nodes of a rashomontest.System. It implements the library's
// message interface over the network, and its storage interfaces in a file, so that faults reach both.
package library

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// serve runs one replica until it is killed. All of its state is created here, because the nodes of a simulation
// share package variables.
func serve(n rashomontest.Node, syncs bool) error {
	store, err := openStorage(n.Data, syncs)
	if err != nil {
		return err
	}
	snapshots, err := raft.NewFileSnapshotStore(n.Data, 1, os.Stderr)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	messages := newTransport(n, mux)

	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(n.Name), "INFO"
	var members raft.Configuration
	for _, peer := range n.Peers {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(peer.Name), Address: raft.ServerAddress(peer.Name)})
	}
	err = raft.BootstrapCluster(config, store, store, snapshots, messages, members)
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) { // which it returns after a restart
		return err
	}
	replica, err := raft.NewRaft(config, registers{}, store, store, snapshots, messages)
	if err != nil {
		return err
	}

	handle(mux, "/apply", func(c *command) (any, error) { return apply(replica, c) })
	handle(mux, "/leads", func(*struct{}) (any, error) { return replica.State() == raft.Leader, nil })
	return http.ListenAndServe(n.Listen, mux)
}

// A command reads a register, or writes it if Value is not nil.
type command struct {
	Key   string
	Value *int64
}

// A result has the register's value after a command, which is nil if it was never written.
type result struct {
	Value     *int64
	NotLeader bool // the command was not applied, and never will be
}

// apply sends reads through the log too, so that a deposed leader cannot answer them.
func apply(replica *raft.Raft, c *command) (any, error) {
	data, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	future := replica.Apply(data, time.Second)
	if err := future.Error(); errors.Is(err, raft.ErrNotLeader) {
		return result{NotLeader: true}, nil
	} else if err != nil {
		return nil, err
	}
	return future.Response(), nil
}

// registers is the replicated state. It implements raft.FSM.
type registers map[string]*int64

func (r registers) Apply(entry *raft.Log) any {
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		panic(err) // apply has encoded it
	}
	if c.Value != nil {
		r[c.Key] = c.Value
	}
	return result{Value: r[c.Key]}
}

func (r registers) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(r)
	return snapshot(data), err
}

func (r registers) Restore(from io.ReadCloser) error {
	clear(r)
	return errors.Join(json.NewDecoder(from).Decode(&r), from.Close())
}

// A snapshot implements raft.FSMSnapshot.
type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
