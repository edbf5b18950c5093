// Command mutation measures how many realistic bugs the default hunt finds. It edits copies of
// hashicorp/raft and etcd-io/raft in the user's cache directory and hunts each mutant.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
)

const usage = `usage: go run . COMMAND [FLAGS] [MUTANT or LIBRARY...]

  list      describe the mutants
  scripts   show that each mutant is harmful, with a scripted schedule`

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Stdout, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer, args []string) error {
	if len(args) == 0 {
		return errors.New(usage)
	}
	flags := flag.NewFlagSet(args[0], flag.ExitOnError)
	if err := flags.Parse(args[1:]); err != nil {
		return err
	}
	chosen, err := choose(flags.Args())
	if err != nil {
		return err
	}
	switch args[0] {
	case "list":
		for _, library := range chosen {
			for _, m := range library.Mutants {
				fmt.Fprintf(out, "%-42s %s\n", m.Name, m.Bug)
			}
		}
		return nil
	case "scripts":
		return runScripts(ctx, out, chosen)
	}
	return errors.New(usage)
}
