package history

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/keyword"
)

// An Availability names the faults under which a system promises to keep serving.
// The zero value promises nothing.
type Availability string

const (
	// WithMajority promises service while any majority of the members is healthy and connected, and
	// each other member is healthy, down, paused, or cut off from them completely.
	WithMajority Availability = "majority"
	// WithPartialPartitions also promises service while any links of the other members are cut, in
	// one direction or both. Raft needs its PreVote and CheckQuorum extensions for this.
	WithPartialPartitions Availability = "partial-partitions"
	// OnEveryNode promises that every running node answers reads and updates, even if it reaches no other
	// node. Every trial checks this, whereas the other values need the liveness check.
	OnEveryNode Availability = "every-node"
)

func (a Availability) validate() error {
	known := []Availability{"", WithMajority, WithPartialPartitions, OnEveryNode}
	if !slices.Contains(known, keyword.Usual(a, known...)) {
		return fmt.Errorf("unknown availability %.40q (want %q, %q or %q)", a, WithMajority, WithPartialPartitions, OnEveryNode)
	}
	return nil
}

// Events of the liveness check.
const (
	// Quorum reports that the nemesis chose Nodes and begins to heal them. A fault that also affects
	// other nodes is recorded as healed, and what remains of it as a new fault.
	Quorum EventType = "quorum"
	// Liveness reports the end of the check, Took after the quorum of Nodes was healed. If the wait
	// reached its limit, Detail says what the quorum did not acknowledge. If Reason is set, the check
	// was skipped or is inconclusive.
	Liveness EventType = "liveness"
)
