// Package rashomon builds the complete command line (run, compare, check, export and the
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
//
// See docs/your-own-system.md for what a target needs, and for how to test it from go test
// without a command line.
package rashomon

import "github.com/rashomon-io/rashomon/cmd/command"

// A Command is a command line for a set of targets, workloads and faults. All fields are
// optional; see [command.Command].
type Command = command.Command
