package main

import (
	"github.com/rashomon-io/rashomon/harness"
	etcd "github.com/rashomon-io/rashomon/internal/mutation/etcdraft/target"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// targets maps a library's name to the system that is built on it.
var targets = map[string]harness.Target{
	"hashicorp": raft.Target(raft.Options{}),
	"etcd":      etcd.Target(),
}
