// Package consensus is what the built-in targets on hashicorp/raft have in
// common: a member with its log and snapshots on disk, whose peers and clients
// come through one address, and which can answer linearizable reads without
// writing to the log.
//
//	connection ─ first byte ─┬─ < ' ' ─▶ transport ─▶ hashicorp/raft ─▶ state machine
//	                         └─ other ─▶ the target's serve
//
// Members are named, not addressed: in raft's configuration the name is both, and
// each member maps the others' names to the addresses where it reaches them.
package consensus

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

const (
	// EnqueueTimeout bounds how long raft's main loop may be too busy to take a
	// command or barrier.
	EnqueueTimeout = 500 * time.Millisecond
	// HeartbeatTimeout is how long a follower that does not hear from its leader
	// stays true to it.
	HeartbeatTimeout = 250 * time.Millisecond
)

// A Disk is what a member keeps over restarts: log, term and vote, and a snapshot.
type Disk struct {
	// Log is what raft is given as its log; it may be replaced before Join.
	Log    hraft.LogStore
	Logger hclog.Logger // to the node's log
	// Boast, Lazy and Bootstraps are bugs to be planted: as a candidate, the member claims the
	// longest log that there can be; it does not wait until entries of its log are durable; and
	// if it is to join others, it founds a cluster of its own first.
	Boast, Lazy, Bootstraps bool

	store     *store
	snapshots *snapshots
}

// Open opens a member's disk. Its trace tells commands in that text.
func Open(e cluster.Env, text func(command []byte) string) (*Disk, error) {
	taken, err := openSnapshots(e.Disk)
	if err != nil {
		return nil, err
	}
	kept, err := openStorage(e.Disk)
	if err != nil {
		return nil, err
	}
	traced, err := trace(e.Disk, kept, taken, text)
	if err != nil {
		return nil, errors.Join(err, kept.Close())
	}
	logger := hclog.New(&hclog.LoggerOptions{Name: e.Place.Node, Level: hclog.Info, Output: e.Log})
	return &Disk{Log: traced, Logger: logger, store: traced, snapshots: taken}, nil
}

func (d *Disk) Close() error { return d.store.Close() }

// A Member is a hashicorp/raft that clients and peers reach at one address.
type Member struct {
	*hraft.Raft

	env       cluster.Env
	transport *transport
	listener  net.Listener
	followers []*follower
	barrier   atomic.Uint64 // the last term whose barrier has been applied here
	// stalled has, for each successor, the last term in which a transfer to it did not end in time.
	stalled sync.Map
}

// Join starts a member. Each place names those that found the cluster, so it does not matter which
// of them begin; others wait for its leader. Serve must follow.
func Join(listener net.Listener, e cluster.Env, disk *Disk, machine hraft.FSM) (*Member, error) {
	config := hraft.DefaultConfig()
	config.LocalID = hraft.ServerID(e.Place.Node)
	config.Logger = disk.Logger
	if err := configure(config, e.Place.Settings); err != nil {
		return nil, err
	}

	m := &Member{env: e, listener: listener, transport: newTransport(e)}
	m.transport.boasts, disk.store.lazy = disk.Boast, disk.Lazy
	disk.store.leads = func(term uint64) bool { return leads(m.transport.raft.Load(), term) }
	alone, err := bootstrap(config, disk, m.transport, e.Place)
	if err == nil {
		m.Raft, err = hraft.NewRaft(config, tracedMachine{machine, disk.store}, disk.Log, disk.store, tracedSnapshots{disk.snapshots, disk.store}, m.transport)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start raft: %w", err), m.transport.Close())
	}
	m.transport.raft.Store(m.Raft)
	if alone {
		<-m.LeaderCh() // before it hears from others
	}
	for _, name := range node.Others(e.Place) {
		m.followers = append(m.followers, newFollower(name, e.Place.Node, m.transport))
	}
	return m, nil
}

// bootstrap writes the log's first entry, which names the members, if there is nothing yet. It
// returns whether that is this one alone, by Disk.Bootstraps.
func bootstrap(config *hraft.Config, disk *Disk, trans *transport, place cluster.Place) (alone bool, err error) {
	existing, err := hraft.HasExistingState(disk.store, disk.store, disk.snapshots)
	if err != nil || existing {
		return false, err
	}
	founders := node.Members(place)
	if !slices.Contains(founders, place.Node) {
		if !disk.Bootstraps { // the leader sends it a log
			return false, nil
		}
		alone, founders = true, []cluster.Node{place.Node}
	}
	var members hraft.Configuration
	for _, name := range founders {
		members.Servers = append(members.Servers, hraft.Server{ID: hraft.ServerID(name), Address: hraft.ServerAddress(name)})
	}
	return alone, hraft.BootstrapCluster(config, disk.store, disk.store, disk.snapshots, trans, members)
}

// Serve hands each client's connection to serve, in a goroutine of its own, until
// ctx ends, and then ends the member. Its listener and all connections are closed
// when it returns, and every goroutine has ended.
func (m *Member) Serve(ctx context.Context, serve func(context.Context, net.Conn)) error {
	var questions sync.WaitGroup
	asking, stop := context.WithCancel(ctx)
	for _, f := range m.followers {
		questions.Go(func() { f.run(asking) })
	}
	err := sort(ctx, m.listener, m.transport.serve, serve)
	err = errors.Join(err, m.Shutdown().Error(), m.transport.Close())
	stop()
	questions.Wait()
	return err
}

// Refused reports whether an error of Apply or Barrier promises that nothing was
// or will be appended to the log. hashicorp/raft returns these three before an
// entry gets an index, and only then; in particular a leader that loses
// leadership with the entry in its log says ErrLeadershipLost.
func Refused(err error) bool {
	return errors.Is(err, hraft.ErrNotLeader) ||
		errors.Is(err, hraft.ErrEnqueueTimeout) ||
		errors.Is(err, hraft.ErrLeadershipTransferInProgress)
}
