package marks

import "github.com/rashomon-io/rashomon/harness/history"

// Unconfirmed is the event of a node that may not have recovered, but may also behave so by design. It leads to a warning.
const Unconfirmed history.EventType = "unconfirmed"

// These are the modes of an Unconfirmed event.
const (
	// FailedLoad means that the load has failed at the node after the check. Detail is the failure, and Reason says why it is
	// unknown whether the load ever worked there.
	FailedLoad = "load"
	// ClosedPort means that an auxiliary node has not opened its port again in the time that the event Took. Only runs
	// without defaults.ComesBack have it.
	ClosedPort = "port"
)
