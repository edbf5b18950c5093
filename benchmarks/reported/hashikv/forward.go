package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

const idleConnections = 4

// A reply answers the last command on its connection.
type reply struct {
	Result   kv.Result `json:"result"`
	Error    string    `json:"error,omitempty"`
	Rejected bool      `json:"rejected,omitempty"`
}

// A pool has the connections over which commands are forwarded to one peer.
type pool struct {
	address string
	idle    chan net.Conn
}

func newPool(address string) *pool {
	return &pool{address: address, idle: make(chan net.Conn, idleConnections)}
}

func (p *pool) forward(ctx context.Context, c kv.Command) (kv.Result, error) {
	conn, err := p.take(ctx)
	if err != nil {
		return kv.Result{}, fmt.Errorf("%w: %v", kv.ErrRejected, err)
	}
	deadline, _ := ctx.Deadline()
	if err := errors.Join(conn.SetDeadline(deadline), send(conn, c)); err != nil {
		conn.Close()
		return kv.Result{}, err
	}
	var r reply
	if err := receive(conn, &r); err != nil {
		conn.Close()
		return kv.Result{}, err
	}
	p.release(conn)
	switch {
	case r.Rejected:
		return kv.Result{}, fmt.Errorf("%w by %s", kv.ErrRejected, p.address)
	case r.Error != "":
		return kv.Result{}, errors.New(r.Error)
	}
	return r.Result, nil
}

func (p *pool) take(ctx context.Context) (net.Conn, error) {
	select {
	case conn := <-p.idle:
		return conn, nil
	default:
		return new(net.Dialer).DialContext(ctx, "tcp", p.address)
	}
}

func (p *pool) release(conn net.Conn) {
	select {
	case p.idle <- conn:
	default:
		conn.Close()
	}
}

func serveForwarded(listener net.Listener, run func(kv.Command) (kv.Result, error)) error {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go answer(conn, run)
	}
}

func answer(conn net.Conn, run func(kv.Command) (kv.Result, error)) {
	defer conn.Close()
	for {
		var c kv.Command
		if receive(conn, &c) != nil {
			return
		}
		result, err := run(c)
		r := reply{Result: result, Rejected: errors.Is(err, kv.ErrRejected)}
		if err != nil {
			r.Error = err.Error()
		}
		if send(conn, r) != nil {
			return
		}
	}
}

func send(conn net.Conn, message any) error {
	data, err := json.Marshal(message)
	if err != nil {
		return err
	}
	_, err = conn.Write(records.Append(nil, data))
	return err
}

func receive(conn net.Conn, message any) error {
	data, err := records.Read(conn)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, message)
}
