package main

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/nats"
)

// natsTarget is the built-in target on three servers that sync every write.
func natsTarget(version string) harness.Target {
	target := nats.Target(nats.Options{AlwaysSync: true, Version: version})
	target.Defaults.Nodes = 3
	// NATS documents monotonic reads too, but a deposed leader also answers for a moment after a partition heals.
	target.Claim.Guarantees = []string{history.LinearizableWrites, history.MonotonicWrites}
	return target
}
