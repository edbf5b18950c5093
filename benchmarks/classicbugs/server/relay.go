package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"
)

// timeout limits one request to another node.
const timeout = 200 * time.Millisecond

// serveRelay executes the requests of other nodes. A request is a line, and so is its reply. The reply
// begins with "=" as soon as the request has been read, and ends with the value.
func serveRelay(listener net.Listener, local store) {
	for {
		conn := must(listener.Accept())
		go servePeer(&connection{conn, bufio.NewReader(conn)}, local)
	}
}

func servePeer(c *connection, local store) {
	for {
		request, err := c.lines.ReadString('\n')
		if err != nil {
			_ = c.Close() // the peer has gone
			return
		} else if request == "backup\n" {
			primary.attach(c)
			return
		}
		_, _ = io.WriteString(c, "=") // if writing fails, so does the next read
		_, _ = io.WriteString(c, execute(local, strings.TrimSuffix(request, "\n"))+"\n")
	}
}

// A peer is another node.
type peer struct {
	address string
	// idle has the connection to it while no request uses that. It may be nil.
	idle chan *connection
}

type connection struct {
	net.Conn
	lines *bufio.Reader
}

func newPeer(address string) *peer {
	p := &peer{address: address, idle: make(chan *connection, 1)}
	p.idle <- nil
	return p
}

// An unsentError is that of a request that has not taken effect and never will.
type unsentError struct{ error }

func isUnsent(err error) bool {
	_, unsent := errors.AsType[unsentError](err)
	return unsent || *bug == "reset-means-failed" && (errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.EOF))
}

// relay sends a request to the peer and returns the value in its reply.
func (p *peer) relay(ctx context.Context, request string) (string, error) {
	value, err := p.try(ctx, request)
	for tries := 0; *bug == "late-message" && errors.Is(err, os.ErrDeadlineExceeded) && tries < 50; tries++ {
		// The request may still arrive on the old connection, after this copy has been acknowledged.
		value, err = p.try(context.WithoutCancel(ctx), request)
		if isUnsent(err) {
			err = os.ErrDeadlineExceeded
		}
	}
	return value, err
}

func (p *peer) try(ctx context.Context, request string) (value string, err error) {
	var c *connection
	select {
	case c = <-p.idle:
	case <-ctx.Done():
		return "", unsentError{ctx.Err()}
	}
	defer func() { p.idle <- c }()
	if c == nil {
		conn, err := dial(p.address)
		if err != nil {
			return "", unsentError{err}
		}
		c = &connection{conn, bufio.NewReader(conn)}
	}
	value, err = c.exchange(request)
	if err != nil && (*bug != "reused-after-timeout" || !errors.Is(err, os.ErrDeadlineExceeded)) {
		_ = c.Close() // nothing more is expected of it
		c = nil
	}
	return value, err
}

func (c *connection) exchange(request string) (string, error) {
	check(c.SetDeadline(time.Now().Add(timeout)))
	if _, err := io.WriteString(c, request+"\n"); err != nil {
		return "", err
	}
	reply, err := c.lines.ReadString('\n')
	if *bug == "eof-ends-message" && err == io.EOF && reply != "" { // as with bufio.Scanner
		err = nil
	}
	return strings.Trim(reply, "=\n"), err
}
