package marks

import "github.com/rashomon-io/rashomon/harness/history"

// Unconfirmed is the event of a node that may not have recovered. Only runs without defaults.ComesBack have it.
const Unconfirmed history.EventType = "unconfirmed"

// ClosedPort is the mode of such an event if an auxiliary node has not opened its port again in the time that it Took.
const ClosedPort = "port"
