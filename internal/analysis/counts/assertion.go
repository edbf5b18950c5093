package counts

import "github.com/rashomon-io/rashomon/harness/history"

// An Assertion is the outcome of one always or sometimes assertion, over all nodes.
type Assertion struct {
	Kind history.AssertionKind `json:"kind"`
	Name string                `json:"name"`
	// Held and Failed count the log lines that report it as true and as false. A node need
	// not log every evaluation, so what matters is whether they are zero.
	Held   int `json:"held"`
	Failed int `json:"failed"`
}

// NeverHappened is the Reach of a sometimes assertion that was never true.
const NeverHappened Reach = "never happened"
