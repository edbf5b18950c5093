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
//   - [github.com/rashomon-io/rashomon/harness] and [github.com/rashomon-io/rashomon/nemesis] add hand-written
//     targets and custom faults.
//   - [github.com/rashomon-io/rashomon/checker] checks a history without a cluster.
//
// The other packages hold the types that these refer to, and the built-in targets.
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

import (
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A Command is a command line for a set of targets. The zero Command has the built-in
// workloads and faults, and no targets.
type Command struct {
	// Name is the program's name in help and messages. It defaults to the name that the
	// program was started with, such as ./mystore-trials.
	Name string
	// Targets are the systems that can be tested, in the order in which they are listed.
	// targets.All has the built-in ones.
	Targets []harness.System
	// Workloads returns custom workloads. It must return new values on every call, because
	// some workloads can be used for only one trial. It may be nil.
	Workloads func() []harness.Workload
	// Families are custom faults. Their names must differ from the built-in ones.
	Families []nemesis.Family
	// Commands are additional subcommands. An error from one exits with the usage code, 254,
	// unless it is [ErrNotAsClaimed] or [ErrUndecided].
	Commands []*cobra.Command
}

// One of [Command.Commands] returns these to exit with 1 for a violation, or with 2 for an inconclusive result.
var (
	ErrNotAsClaimed = command.ErrNotAsClaimed
	ErrUndecided    = command.ErrUndecided
)

// Main runs the command line and exits with one of the codes listed in --help. Call it first
// in main, because the harness starts this binary again to run nodes and helper processes.
func (c Command) Main() { command.Command(c).Main() }
