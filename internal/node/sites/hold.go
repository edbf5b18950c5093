package sites

import (
	"errors"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/node/portlinks"
)

// HoldFault is what a world must support for holds of any write.
const HoldFault cluster.Fault = "hold"

// The modes of latency and loss that act on one connection.
const (
	Stall = "stall"
	Cut   = marks.Cut
)

// ErrNoHolds is the error of a cluster that is not a [Holder].
var ErrNoHolds = errors.New("only the simulation can stall or cut a single connection")

// A Hold waits for a write on a TCP connection. It then stalls that direction of the connection, or loses the write and
// resets the connection. A write begins at most one hold.
type Hold struct {
	Links []cluster.Link // whose writes count
	Quiet time.Duration  // a write counts only if it is the first of its end for this long
	Skip  int            // how many of the writes that count are let through
	Cut   bool
	// Reply counts only the writes of the end that accepted the connection. Such a write is never delivered: if it is
	// stalled, the release resets its connection.
	Reply bool
	// Preferred are some of the Links. If a reply has crossed one of them [Recently], only they count.
	Preferred []cluster.Link
	// Port limits the hold to the connections to that port, as a schedule names it. Empty means all.
	Port string
	// Servers has the address at which each node listens on Port. The world sets it by [Hold.Resolve].
	Servers map[cluster.Node]string
	// Began receives the write. It must have room for it.
	Began chan<- HeldWrite
}

// Recently is how long a node counts as a caller after a reply. One that has called only during an election soon does not.
const Recently = 2 * time.Second

// Resolve returns the hold with its Servers. Listens returns the address of a node's port; the main one has no name.
func (h Hold) Resolve(listens func(node cluster.Node, port string) string) Hold {
	if h.Port == "" {
		return h
	}
	port := portlinks.InSpec(h.Port)
	h.Servers = map[cluster.Node]string{}
	for _, link := range h.Links {
		h.Servers[link.From] = listens(link.From, port)
		h.Servers[link.To] = listens(link.To, port)
	}
	return h
}

// Covers reports whether the hold applies to a connection on the link that was opened to the server's address.
func (h Hold) Covers(link cluster.Link, server string) bool {
	return h.Port == "" || server == h.Servers[link.From] || server == h.Servers[link.To]
}

// A HeldWrite is the write at which a [Hold] began.
type HeldWrite struct {
	Link    cluster.Link
	At      time.Time
	Bytes   int
	Skipped int   // the part of Hold.Skip that was on this link
	Err     error // if the hold could not be set
}

// A Holder is a cluster that can stall or cut single connections. Unless its world supports [HoldFault], it holds only
// replies, and ignores Quiet. It may choose one of the nodes that the links lead to.
type Holder interface {
	// Hold sets a hold. Release removes it, and delivers what it has stalled.
	Hold(Hold) (release func())
}
