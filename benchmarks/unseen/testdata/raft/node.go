package main

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"
)

const (
	tickInterval      = 20 * time.Millisecond
	heartbeatInterval = 75 * time.Millisecond
	leaseDuration     = 225 * time.Millisecond // below electionMin, to allow for unequal clock rates
	electionMin       = 300 * time.Millisecond
	electionMax       = 900 * time.Millisecond
	quorumTimeout     = time.Second // a leader steps down after this long without a majority
	appendTimeout     = time.Second
	voteTimeout       = 2 * time.Second
	installTimeout    = 5 * time.Second
	maxBatch          = 32 // entries per append request
)

// Config holds a node's identity and environment.
type Config struct {
	ID              string
	Peers           []string // the other members
	Disk            Disk
	Network         Network
	SnapshotEntries uint64
	Bug             Bug
	ElectionTimeout func() time.Duration // at least electionMin
	WallClock       func() time.Time
	Logf            func(format string, args ...any)
	Fatal           func(error) // must not return
}

type role int

const (
	follower role = iota
	candidate
	leader
)

// A Node is one member of the cluster.
type Node struct {
	Config
	ctx      context.Context
	requests requestTable

	mu           sync.Mutex // guards the fields below
	store        *storage
	machine      *machine
	commit       uint64 // entries are applied as soon as they commit
	snapshotting bool
	role         role
	leaderID     string
	votes        map[string]bool
	lead         *leadership // nil unless role is leader
	lastHeard    time.Time   // when a leader last made contact, or when the node started
	timerStart   time.Time
	timeout      time.Duration
}

// Start recovers a node from its disk and runs it until ctx ends.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	store, err := openStorage(cfg.Disk, cfg.Bug)
	if err != nil {
		return nil, err
	}
	// The previous process may have granted a lease just before it exited, so
	// starting counts as contact with a leader.
	n := &Node{Config: cfg, ctx: ctx, store: store, machine: newMachine(), lastHeard: time.Now()}
	n.requests = requestTable{node: cfg.ID, boot: store.hard.Boot}
	if store.snap.Index > 0 {
		if err := n.restore(store.snap); err != nil {
			return nil, err
		}
	}
	n.Logf("started in term %d with snapshot %d and log %d", n.term(), store.snap.Index, store.last().Index)
	n.resetTimer()
	go func() {
		for sleep(ctx, tickInterval, nil) {
			n.locked(n.tick)
		}
	}()
	return n, nil
}

// Handle serves a peer's request.
func (n *Node) Handle(ctx context.Context, method string, body []byte) ([]byte, error) {
	switch method {
	case "vote":
		return dispatch(n, body, n.onVote)
	case "append":
		return dispatch(n, body, n.onAppend)
	case "install":
		return dispatch(n, body, n.onInstall)
	case "forward":
		var cmd Command
		if err := json.Unmarshal(body, &cmd); err != nil {
			return nil, err
		}
		res, err := n.execute(ctx, cmd)
		return encode(res), err
	}
	return nil, fmt.Errorf("unknown method %q", method)
}

// reply answers every Raft request.
type reply struct {
	Term uint64
	OK   bool
	Next uint64 `json:",omitempty"` // after a rejected append, the index to try next
}

func dispatch[Request any](n *Node, body []byte, handler func(Request) reply) ([]byte, error) {
	var req Request
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	r := handler(req)
	r.Term = n.term()
	return encode(r), nil
}

func (n *Node) call(ctx context.Context, timeout time.Duration, peer, method string, req any) (r reply, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = n.Network.Call(ctx, peer, method, req, &r)
	return r, err
}

// Status is a node's view of the cluster.
type Status struct {
	Leading bool   `json:"leading"`
	Leader  string `json:"leader"`
	Term    uint64 `json:"term"`
	Commit  uint64 `json:"commit"`
}

func (n *Node) Status() Status {
	n.mu.Lock()
	defer n.mu.Unlock()
	return Status{n.role == leader, n.leaderID, n.term(), n.commit}
}

func (n *Node) term() uint64 { return n.store.hard.Term }
func (n *Node) quorum() int  { return (len(n.Peers)+1)/2 + 1 }

func (n *Node) locked(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

// must stops the node on an error. After a failed write or sync, the disk's state is unknown.
func (n *Node) must(err error) {
	if err != nil {
		n.Fatal(err)
	}
}

// sleep waits for d or for a signal on wake, and reports whether ctx is still live.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-wake:
	}
	return ctx.Err() == nil
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
