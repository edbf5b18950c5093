// Command slimworker runs a simulated trial or a built-in node for the rashomon command. Build tags
// select its targets; see internal/build/slim.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// The other files set these.
var (
	systems    []harness.System
	target     = builtIn
	serveAgent = func() {}
)

func main() {
	serveAgent()
	harness.NodeMain(systems)
	if !worker.IsWorker() {
		fmt.Fprintln(os.Stderr, "only the rashomon command runs this program")
		os.Exit(2)
	}
	if err := serve(os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// serve runs one trial, and handles signals as the command does.
func serve(program string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	context.AfterFunc(ctx, func() { signal.Reset(os.Interrupt) })
	return worker.ServeCommand(ctx, spec.Catalog{Program: program, Target: target})
}

func builtIn(name string) (harness.Target, error) { return harness.ParseTarget(systems, name) }

// add adds a system that has options. Node may be nil.
func add[O any](name string, choices []string, parse func(string) (O, error), build func(O) harness.Target, node func([]string) error) {
	systems = append(systems, harness.System{Name: name, Options: choices, Node: node, Target: func(text string) (harness.Target, error) {
		options, err := parse(text)
		return build(options), err
	}})
}
