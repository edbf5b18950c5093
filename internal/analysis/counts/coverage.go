package counts

// Coverage is one row of evidence for what a trial exercised: a fault family, or a reaction
// of the system such as leader changes.
type Coverage struct {
	// Name is the name of a fault family, or "leader changes".
	Name string `json:"name"`
	// Faults is the number of injected faults that the row covers.
	Faults int   `json:"faults"`
	Reach  Reach `json:"reach"`
	// Counts has the numbers behind Detail. Its keys are history.Counter values, "nodes" and
	// "leader_changes". It has no entry for what the world cannot observe.
	Counts map[string]int64 `json:"counts,omitempty"`
	// Detail describes the evidence in a few words.
	Detail string `json:"detail"`
	// Advice says what to change if Reach is Unreachable.
	Advice string `json:"advice,omitempty"`
}

// Reach says whether faults reached the system.
type Reach string

const (
	// Reached means that there is evidence of an effect.
	Reached Reach = "reached"
	// NoEffect means that an effect was possible, but none was observed in this run.
	NoEffect Reach = "no effect"
	// Unreachable means that the faults could not have had their effect.
	Unreachable Reach = "unreachable"
	// Unobservable means that the world cannot observe the effect.
	Unobservable Reach = "not observable"
	// NotInjected means that the family had no fault: none was scheduled, or all were skipped or failed.
	NotInjected Reach = "not injected"
)
