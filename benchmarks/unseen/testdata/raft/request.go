package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

const (
	requestTimeout = 5 * time.Second
	attemptTimeout = time.Second
	retryDelay     = 50 * time.Millisecond
)

var (
	errNoLeader  = errors.New("no known leader")
	errNotLeader = errors.New("not the leader")
	errAbandoned = errors.New("request was abandoned")
)

type outcome struct {
	res Result
	err error
}

// requestTable assigns IDs to this node's writes and tracks those in progress.
type requestTable struct {
	node string
	boot uint64

	mu   sync.Mutex
	seq  uint64
	open []uint64 // ascending
}

func (t *requestTable) begin() (id RequestID, floor uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seq++
	t.open = append(t.open, t.seq)
	return RequestID{t.node, t.boot, t.seq}, t.open[0]
}

func (t *requestTable) end(id RequestID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open = slices.DeleteFunc(t.open, func(seq uint64) bool { return seq == id.Seq })
}

// Do runs a client's command on the leader, with retries. After an error, a write
// may or may not take effect.
func (n *Node) Do(ctx context.Context, cmd Command) (Result, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if cmd.Op != opRead {
		cmd.ID, cmd.Floor = n.requests.begin()
		defer func() { n.requests.end(cmd.ID) }()
	}
	for {
		res, err := n.attempt(ctx, cmd)
		if err == nil || !sleep(ctx, retryDelay, nil) {
			return res, err
		}
		if n.Bug == retryNewID && cmd.Op != opRead {
			n.requests.end(cmd.ID)
			cmd.ID, cmd.Floor = n.requests.begin()
		}
	}
}

func (n *Node) attempt(ctx context.Context, cmd Command) (res Result, err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	switch id := n.Status().Leader; id {
	case "":
		return res, errNoLeader
	case n.ID:
		return n.execute(ctx, cmd)
	default:
		err = n.Network.Call(ctx, id, "forward", cmd, &res)
		return res, err
	}
}

// execute runs a command if this node is the leader.
func (n *Node) execute(ctx context.Context, cmd Command) (Result, error) {
	var l *leadership
	n.locked(func() { l = n.lead })
	if l == nil {
		return Result{}, errNotLeader
	}
	if cmd.Op == opRead {
		return n.read(ctx, l, cmd.Key)
	}
	done := make(chan outcome, 1)
	n.whileLeading(l, func() {
		l.waiters[cmd.ID] = append(l.waiters[cmd.ID], done)
		l.queue = append(l.queue, &cmd)
		signal(l.flush)
	})
	select {
	case o := <-done:
		return o.res, o.err
	case <-l.ctx.Done():
		return Result{}, errNotLeader
	case <-ctx.Done():
		return Result{}, ctx.Err()
	}
}

// read implements ReadIndex. The machine holds every acknowledged write once the leader has
// committed an entry of its own term, provided that no later leader exists. A lease proves
// that, and so do a majority's replies to heartbeats sent after the read arrived.
func (n *Node) read(ctx context.Context, l *leadership, key string) (res Result, err error) {
	var round uint64
	for {
		var wait chan struct{}
		if !n.whileLeading(l, func() {
			confirmed := n.Bug == readNoQuorum || n.holdsLease() ||
				round > 0 && n.majority(func(p *peer) bool { return p.round >= round })
			if confirmed && n.commit >= l.first {
				res.Value, res.OK = n.machine.Values[key]
				return
			}
			if round == 0 {
				l.round++
				round = l.round
				for _, p := range l.peers {
					signal(p.beat)
				}
			}
			wait = l.changed
		}) {
			return res, errNotLeader
		}
		if wait == nil {
			return res, nil
		}
		select {
		case <-wait:
		case <-l.ctx.Done():
		case <-ctx.Done():
			return res, ctx.Err()
		}
	}
}

func (n *Node) holdsLease() bool {
	now := n.leaseClock()
	return n.majority(func(p *peer) bool {
		return !p.leaseStart.IsZero() && now.Sub(p.leaseStart) < leaseDuration
	})
}

// leaseClock must be monotonic, and must keep running while the process is paused.
func (n *Node) leaseClock() time.Time {
	if n.Bug == leaseWallClock {
		return n.WallClock()
	}
	return time.Now()
}
