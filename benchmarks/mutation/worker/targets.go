package main

import (
	etcd "github.com/rashomon-io/rashomon/benchmarks/mutation/etcdraft/target"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// targets maps a library's name to the system that is built on it.
var targets = map[string]harness.Target{
	"hashicorp": hashicorpTarget(),
	"etcd":      etcd.Target(),
}

// hashicorpTarget returns the raft target without the fast path for heartbeats and without leadership transfer.
// They expose the library's issues 695 and 696, which would be mistaken for the mutants.
func hashicorpTarget() harness.Target {
	target := raft.Target(raft.Options{Heartbeats: raft.Queued})
	target.Maintenance.Transfer = nil
	return target
}
