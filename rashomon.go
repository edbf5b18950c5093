// Package rashomon is the root of a Jepsen-style test harness for replicated systems.
//
// To test a system from go test, start with [github.com/rashomon-io/rashomon/rashomontest].
// It starts a cluster, injects faults, and checks what the clients saw.
//
// # Which packages to use
//
// Most tests import only the first one or two of these:
//
//   - [github.com/rashomon-io/rashomon/rashomontest] runs trials, hunts and comparisons.
//   - [github.com/rashomon-io/rashomon/rashomontest/containers] runs the nodes in containers.
//   - [github.com/rashomon-io/rashomon/workloads] lists a client's methods for sets, queues, transactions and more.
//   - [github.com/rashomon-io/rashomon/harness] and [github.com/rashomon-io/rashomon/nemesis] add membership
//     changes, upgrades and custom faults.
//   - [github.com/rashomon-io/rashomon/checker] checks a history without a cluster.
//
// The other packages hold the types that these refer to, the built-in targets, and the parts of the command.
// The guide begins at https://github.com/rashomon-io/rashomon/blob/main/docs/tutorial.md.
//
// # A custom command
//
// This package builds the complete command line (run, compare, check, export and the
// other commands) for a custom system. This is a whole main.go:
//
//	package main
//
//	import (
//		"github.com/rashomon-io/rashomon"
//		"github.com/rashomon-io/rashomon/harness"
//
//		"example.com/mystore/trials"
//	)
//
//	func main() {
//		rashomon.Command{
//			Targets: []harness.System{{Name: "mystore", About: "a replicated store", Target: trials.Target}},
//		}.Main()
//	}
//
// trials.Target returns a harness.Target, which describes how to start a node and how to
// open a client. Then run:
//
//	go run . run mystore --nemesis kill:leader,partition
//	go run . check runs/latest
package rashomon

import "github.com/rashomon-io/rashomon/internal/command"

// A Command is a command line for a set of targets, workloads and faults. All fields are
// optional; see [command.Command].
type Command = command.Command
