package capability

import (
	"reflect"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Heartbeat has the operations with which one trial observes a workload at a steady pace. Its functions may be called concurrently. A slot is the index of a
// serving node.
type Heartbeat struct {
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

// heartbeats has a function for each type of workload that can be observed.
var heartbeats = map[reflect.Type]func(workload any) *Heartbeat{}

// AddHeartbeat declares the heartbeat of the workloads of type W. It must be called during initialization. A type that only
// embeds a W has none, because its checks may expect only its own operations.
func AddHeartbeat[W any](of func(W) *Heartbeat) {
	heartbeats[reflect.TypeFor[W]()] = func(workload any) *Heartbeat { return of(workload.(W)) }
}

// HeartbeatOf returns the heartbeat for one trial of the workload. It returns nil if the workload has none, or if its
// settings leave no harmless operations.
func HeartbeatOf(workload any) *Heartbeat {
	if of := heartbeats[reflect.TypeOf(workload)]; of != nil {
		return of(workload)
	}
	return nil
}
