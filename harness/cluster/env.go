package cluster

import (
	"context"
	"io"
	"net"
	"time"
)

// An Env is the little that a node uses of the machine it runs on. A node that is written
// over an Env, and not over packages net and os, runs in every world: package env has the
// Env of a process, package sim makes one for each node. All that it holds may be used
// concurrently.
type Env struct {
	Place   Place
	Network Network
	Disk    Disk
	// Now is the wall clock: it may jump, run fast or slow, and differ from other
	// nodes'. Its times have no monotonic reading. Package time has timers, and
	// measures how long something took.
	Now func() time.Time
	// Log takes what the node has to say, whole lines in each Write.
	Log io.Writer
}

// IsFunction reports whether the node is given as a Go function, in Run or Main.
func (p Program) IsFunction() bool { return p.Run != nil || p.Main != nil }

// A Network carries streams of bytes between nodes, and to clients.
type Network interface {
	// Listen takes an address of the node's own: Place.Listen, or that of a Port.
	Listen(address string) (net.Listener, error)
	// Dial takes an address such as those of Place.Peers.
	Dial(ctx context.Context, address string) (net.Conn, error)
}

// A Disk is the node's own directory, Place.Data, without directories in it. What
// has been written but not synced survives the death of the node, and not that of
// the machine.
type Disk interface {
	// Open opens a file as os.OpenFile does, with flags such as os.O_RDWR|os.O_CREATE.
	Open(name string, flags int) (File, error)
	// Rename replaces a file that has the new name.
	Rename(from, to string) error
	Remove(name string) error
	// Sync makes durable which names there are, and which files they mean.
	Sync() error
}

// A File is an *os.File, or behaves as one.
type File interface {
	io.ReadWriteSeeker
	io.Closer
	Truncate(size int64) error
	// Sync returns when all that was written is durable. After an error nobody knows
	// what is.
	Sync() error
}
