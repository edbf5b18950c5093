package marks

import "github.com/rashomon-io/rashomon/harness/history"

// ReadRepair is the type of an event that says that the replicas still disagreed about an unread key after a wait of
// Took, and agreed once it had been read. Detail is the key.
const ReadRepair history.EventType = "read-repair"
