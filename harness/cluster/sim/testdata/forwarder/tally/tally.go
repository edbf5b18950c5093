// Package tally is a counter that n1 stores. The other nodes forward their requests to n1, and repeat one that fails
// once, on a new connection. A request is a line with an ID and an increment, and the reply has the new value.
package tally

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

// A Dialer opens a connection.
type Dialer func(context.Context, string) (net.Conn, error)

// A Node serves the counter.
type Node struct {
	Store  string // the address of n1, or empty on n1
	Dial   Dialer
	Memory time.Duration // how long n1 recognizes a repeated request

	mu    sync.Mutex
	value int64
	seen  map[string]time.Time
}

// Serve returns when the listener fails.
func (n *Node) Serve(ctx context.Context, listener net.Listener) error {
	n.seen = map[string]time.Time{}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			var id string
			var delta int64
			if _, err := fmt.Fscanln(conn, &id, &delta); err != nil {
				return
			}
			if value, err := n.add(ctx, id, delta); err == nil {
				fmt.Fprintln(conn, value)
			}
		}()
	}
}

func (n *Node) add(ctx context.Context, id string, delta int64) (value int64, err error) {
	if n.Store != "" {
		const timeout = 50 * time.Millisecond
		if value, err = Call(ctx, n.Dial, n.Store, id, delta, timeout); err != nil {
			return Call(ctx, n.Dial, n.Store, id, delta, timeout)
		}
		return value, nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.seen[id]) >= n.Memory {
		n.value, n.seen[id] = n.value+delta, time.Now()
	}
	return n.value, nil
}

// Call sends one request on a new connection.
func Call(ctx context.Context, dial Dialer, address, id string, delta int64, timeout time.Duration) (value int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := dial(ctx, address)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return 0, err
	}
	if _, err := fmt.Fprintln(conn, id, delta); err != nil { // request
		return 0, err
	}
	_, err = fmt.Fscanln(conn, &value)
	return value, err
}
