// Package downtest has a node that goes down on request, and that runs in every world.
package downtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

const role = "down-test-node"

// A connection carries one request of one byte, which the node echoes.
const (
	Ping     byte = 'p'
	Crash    byte = 'c'
	Unlisten byte = 'u' // close the listener and keep running
)

// Program returns a node that serves or, unless listen is set, never finishes starting.
func Program(place cluster.Place, listen bool) cluster.Program {
	address := ""
	if listen {
		address = place.Listen
	}
	run := func(ctx context.Context, e cluster.Env) error { return run(ctx, e.Network, address) }
	return cluster.Program{Args: []string{role, address}, Run: run}
}

// Main never returns if the process was started by Program.
func Main() {
	if len(os.Args) == 3 && os.Args[1] == role {
		fmt.Fprintln(os.Stderr, run(context.Background(), env.OfProcess(cluster.Place{}).Network, os.Args[2]))
		os.Exit(1)
	}
}

func run(ctx context.Context, network cluster.Network, address string) error {
	if address != "" {
		listener, err := network.Listen(address)
		if err != nil {
			return err
		}
		if err := serve(listener); err != nil {
			return err
		}
	}
	concurrently.Sleep(ctx, time.Hour)
	return nil
}

func serve(listener net.Listener) error {
	defer listener.Close()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		request := make([]byte, 1)
		n, _ := conn.Read(request) // A probe sends nothing.
		_, _ = conn.Write(request[:n])
		_ = conn.Close()
		switch request[0] {
		case Crash:
			return errors.New("crashed on request")
		case Unlisten:
			return nil
		}
	}
}
