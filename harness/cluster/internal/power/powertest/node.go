package powertest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	role = "power-test-node"
	// noKeepAlive keeps idle connections idle, because the restarted node would answer a probe with a reset.
	noKeepAlive = -1
)

// Program runs Main as a node.
func Program(place cluster.Place) cluster.Program {
	args := []string{role, place.Listen}
	for name, address := range place.Peers {
		if name != place.Node {
			args = append(args, address)
		}
	}
	return cluster.Program{Args: args}
}

// Main serves and never returns if the process was started by Program.
func Main() {
	if len(os.Args) != 4 || os.Args[1] != role {
		return
	}
	n := &node{peer: os.Args[3]}
	fmt.Fprintln(os.Stderr, n.serve(os.Args[2]))
	os.Exit(1)
}

// A node answers one request on each connection, and keeps named connections to its only peer.
type node struct {
	peer string
	kept sync.Map
}

func (n *node) serve(address string) error {
	// A wildcard listener uses IPv6 sockets where it can, while the node's own dials use IPv4 sockets.
	if host, port, _ := net.SplitHostPort(address); host != "127.0.0.1" {
		address = ":" + port
	}
	listener, err := (&net.ListenConfig{KeepAlive: noKeepAlive}).Listen(context.Background(), "tcp", address)
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			go n.handle(conn)
		}
	}
	return err
}

func (n *node) handle(conn net.Conn) {
	var verb, name string
	var wait time.Duration
	if _, err := fmt.Fscanln(bufio.NewReader(conn), &verb, &name, &wait); err != nil {
		conn.Close()
		return
	}
	if verb == "keep" {
		n.kept.Store(name, conn)
		fmt.Fprintln(conn, "ok")
		return
	}
	fmt.Fprintln(conn, outcome(n.do(verb, name, wait)))
	conn.Close()
}

func (n *node) do(verb, name string, wait time.Duration) error {
	switch verb {
	case "ping":
		return nil
	case "dial": // The name is an address.
		conn, err := net.DialTimeout("tcp4", name, wait)
		if err != nil {
			return err
		}
		return conn.Close()
	case "connect":
		conn, err := (&net.Dialer{Timeout: wait, KeepAlive: noKeepAlive}).Dial("tcp4", n.peer)
		if err != nil {
			return err
		}
		n.kept.Store(name, conn)
		_, err = exchange(conn, "keep", name, wait, wait)
		return err
	}
	kept, ok := n.kept.Load(name)
	if !ok {
		return errors.New("no such connection")
	}
	conn := kept.(net.Conn)
	err := conn.SetDeadline(time.Now().Add(wait))
	if err != nil {
		return err
	}
	switch verb {
	case "send":
		_, err = conn.Write([]byte{0})
	case "flood": // more than TCP sends without an acknowledgement, so that a FIN has to wait behind it
		_, err = conn.Write(make([]byte, 1<<20))
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = nil
		}
	case "receive":
		_, err = conn.Read(make([]byte, 1))
	}
	return err
}

// exchange sends a request that may take the node as long as wait, and returns the reply.
func exchange(conn net.Conn, verb, name string, wait, timeout time.Duration) (string, error) {
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintln(conn, verb, name, int64(wait)); err != nil {
		return "", err
	}
	reply, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(reply), err
}

func outcome(err error) string {
	switch timeout, _ := errors.AsType[net.Error](err); {
	case err == nil:
		return "ok"
	case errors.Is(err, io.EOF):
		return "eof"
	case errors.Is(err, syscall.ECONNRESET):
		return "reset"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case timeout != nil && timeout.Timeout():
		return "timeout"
	}
	return err.Error()
}
