package cases

import (
	"errors"
	"time"
)

// MaxCount is the largest Count of a [Timing].
const MaxCount = 10_000

// ErrMeasured is returned by a nemesis that has finished measuring. The harness then ends the faults phase.
var ErrMeasured = errors.New("the measurement is complete")

// A Timing says how a schedule plays its cases. The zero value means that it has none.
type Timing struct {
	// Hold is the length of a case's fault, and Rest the time without faults after it.
	Hold, Rest time.Duration
	// Search is the time before each case in which nodes may be isolated to find an unnamed leader.
	Search time.Duration
	// Count is the number of cases, which repeat if necessary. Zero means each case once.
	Count int
	// Turns adds cases until every node has been hit, for a system whose leader cannot be found.
	Turns bool
	// Unaimed keeps the ordinary faults from aiming at the leader, because another system's leader is unknown.
	Unaimed bool
	// Measure makes Hold and Rest limits: a fault ends at the failover, and a rest when the system has recovered.
	// Events of the type history.Waited record both times. No ordinary faults follow.
	Measure bool
}
