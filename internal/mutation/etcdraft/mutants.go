// Package etcdraft lists the mutants of etcd-io/raft.
package etcdraft

import "github.com/rashomon-io/rashomon/internal/mutation/mutant"

// Library is etcd-io/raft with its mutants.
var Library = mutant.Library{Name: "etcd", Module: "go.etcd.io/raft/v3"}
