package drivers

// OwnWrites says when the workers of a scenario write Rashomon's own keys, to see whether each node accepts writes.
type OwnWrites int

// The choices.
const (
	// WritesAfterSteps are made only if a step has written too, so the steps find the system untouched.
	WritesAfterSteps OwnWrites = iota
	// WritesAroundSteps are made before and after the steps.
	WritesAroundSteps
	// NoWrites is for a system that refuses those keys.
	NoWrites
)
