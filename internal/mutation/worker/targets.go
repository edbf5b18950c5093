package main

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// targets maps a library's name to the system that is built on it.
var targets = map[string]harness.Target{
	"hashicorp": raft.Target(raft.Options{}),
}
