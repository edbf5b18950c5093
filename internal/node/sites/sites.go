// Package sites names the places in a simulated program at which a fault can be injected.
//
// A site is the file and line of a file, network, lock or channel operation. If the standard library performs the
// operation, the site is that of its caller. A sync also visits the lines of the calls that led to it.
package sites

import (
	"errors"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// Fault is what a world must support for its clusters to be a [Breaker].
const Fault cluster.Fault = "site"

// MaxBreakpoints is how many site triggers can wait at the same time.
const MaxBreakpoints = 16

// FailedCall is the shape of an eio fault that makes the call at a site fail, while the disk works for all others.
const FailedCall = "call"

// StalledGoroutine is the shape of a pause that stalls only the goroutine at a site.
const StalledGoroutine = marks.StalledGoroutine

// ErrUnsupported is the error of a cluster that cannot stop its nodes at sites.
var ErrUnsupported = errors.New("a site trigger needs nodes that are a Go package in simulation")

// A Kind is a class of operations.
type Kind string

// The kinds of operations.
const (
	Read    Kind = "file read"   // also opening a file
	Write   Kind = "file change" // of the contents or of a name
	Sync    Kind = "sync"
	Network Kind = "network call"
	Lock    Kind = "lock"
	Channel Kind = "channel operation"
)

// IsFile reports whether the operation is a call on a file.
func (k Kind) IsFile() bool { return k == Read || k == Write || k == Sync }

// A Site is one kind of operation at one line.
type Site struct {
	File string `json:"file"`
	Line int    `json:"line"`
	Kind Kind   `json:"kind"`
}

// An Outcome says how a process goes on from a breakpoint. The zero value changes nothing.
type Outcome struct {
	Fail   bool            // the call on a file fails with EIO
	Resume <-chan struct{} // if not nil, the goroutine waits until this is closed, while the others run
}

// A Breakpoint stops the first process that reaches its point. Each process counts its own visits, from when the
// breakpoint was set or the process started.
type Breakpoint struct {
	faulttext.Point
	Node cluster.Node // if not empty, other nodes do not stop
	// Reached is called once. The process stands still until it returns, and may be killed meanwhile.
	Reached func(cluster.Node, Site) Outcome
}

// A Breaker is a cluster whose nodes can be stopped at sites.
type Breaker interface {
	// Break sets a breakpoint, which stays until it is reached or cancel is called.
	Break(Breakpoint) (cancel func(), err error)
	// CountVisits turns the counting of visits on or off. The counts end up in [File].
	CountVisits(on bool)
}
