// Package heartbeat says with which operations a workload can be observed at a steady pace. Package workloads provides
// them and package harness issues them, so neither has to export anything for it.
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
	// CostlyReads means that a read returns all data, so the observers' reads should replace most of the workload's.
	CostlyReads bool
	// Completed, if not nil, receives every completed operation of the trial, and whether it was an observation.
	Completed func(o *history.Operation, observed bool)
}

// For returns the plan for a trial of the workload, or nil if that has no harmless operations. It is also nil for a user's
// workload, even one that embeds a built-in one, because its checks may expect only its own operations.
//
// Package workloads sets it when it is initialized.
var For = func(workload any) *Plan { return nil }
