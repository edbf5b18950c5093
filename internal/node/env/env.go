// Package env has what a process is to a node that is written over a cluster.Env.
package env

import (
	"context"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// OfProcess is the environment that this process has.
func OfProcess(place cluster.Place) cluster.Env {
	return cluster.Env{
		Place:   place,
		Network: network{},
		Disk:    disk(place.Data),
		Now:     func() time.Time { return time.Now().Round(0) },
		Log:     os.Stderr,
	}
}

// Run runs a node as this process until standard input ends: a harness that dies, in
// whatever way, closes the pipe, and its nodes die with it. SIGTERM ends the
// context too, so that the node can shut down gracefully.
func Run(place cluster.Place, run func(context.Context, cluster.Env) error) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return runUntilEOF(ctx, place, run)
}

func runUntilEOF(ctx context.Context, place cluster.Place, run func(context.Context, cluster.Env) error) error {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	return run(ctx, OfProcess(place))
}

// RunProgram is like [Run], for the program's Main function or, if that is nil, its Run function.
// A Main function handles SIGTERM itself, or dies of it.
func RunProgram(place cluster.Place, program cluster.Program) error {
	if program.Main == nil {
		return Run(place, program.Run)
	}
	return runUntilEOF(context.Background(), place, func(ctx context.Context, _ cluster.Env) error {
		returned := make(chan error, 1)
		go func() { returned <- program.Main(place) }()
		select {
		case err := <-returned:
			return err
		case <-ctx.Done():
			return nil
		}
	})
}

type network struct{}

func (network) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

func (network) Dial(ctx context.Context, address string) (net.Conn, error) {
	return Dial(ctx, address)
}

// Dial connects this process to an address, by TCP.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// A disk is a directory.
type disk string

func (d disk) path(name string) string { return filepath.Join(string(d), name) }

func (d disk) Open(name string, flags int) (cluster.File, error) {
	return os.OpenFile(d.path(name), flags, 0o644)
}

func (d disk) Rename(from, to string) error { return os.Rename(d.path(from), d.path(to)) }
func (d disk) Remove(name string) error     { return os.Remove(d.path(name)) }

func (d disk) Sync() error {
	directory, err := os.Open(string(d))
	if err != nil {
		return err
	}
	defer directory.Close()
	return directory.Sync()
}
