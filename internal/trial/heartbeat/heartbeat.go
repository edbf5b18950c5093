// Package heartbeat says with which operations a workload can be observed at a steady pace. Package workloads provides
// them, and package harness issues them.
package heartbeat

import "github.com/rashomon-io/rashomon/harness/history"

// A Plan has the observations of one trial. Its functions may be called concurrently. A slot is the index of a
// serving node.
type Plan struct {
	// Update returns an update of a slot's data, which lives for the whole trial. The value is unique in the trial.
	Update func(slot int, value int64) history.Operation
	// Read returns a read of that data through a node.
	Read func(slot int, node string) history.Operation
	// OwnKeys means that each slot has a key, which the workload's final reads may not cover.
	OwnKeys bool
	// Registers means that any key of the workload can be read and written again.
	Registers bool
	// Keys, if not nil, lets episodes read what a workload without registers has written.
	Keys *Keys
	// CostlyReads means that a read returns all data, so the observers' reads should replace most of the workload's.
	CostlyReads bool
	// Completed, if not nil, receives every completed operation of the trial, and whether it was an observation.
	Completed func(o *history.Operation, observed bool)
}

// Keys says how the operations of a workload use its keys.
type Keys struct {
	// Changes returns what an acknowledged operation may have changed.
	Changes func(*history.Operation) []Change
	// Read returns a read of one key.
	Read func(key string) history.Operation
}

// A Change is an update of one key.
type Change struct {
	Key     string
	Removes bool
}

// A Source is a built-in workload whose row has a heartbeat, or a user's type that embeds one.
type Source interface {
	// HeartbeatPlan returns the plan for one trial of the outer workload. It returns nil if the settings leave no harmless
	// operations, or if outer only embeds the receiver: its checks may then expect only its own operations.
	HeartbeatPlan(outer any) *Plan
}

// For returns the plan for a trial of the workload, or nil if it has none.
func For(workload any) *Plan {
	if source, ok := workload.(Source); ok {
		return source.HeartbeatPlan(workload)
	}
	return nil
}
