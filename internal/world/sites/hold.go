package sites

import (
	"errors"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/record/marks"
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
	// Began receives the write. It must have room for it.
	Began chan<- HeldWrite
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
// replies, on links to one node, and ignores Quiet.
type Holder interface {
	// Hold sets a hold. Release removes it, and delivers what it has stalled.
	Hold(Hold) (release func())
}
