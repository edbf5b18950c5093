// Command mutation measures how many realistic bugs the default hunt finds. It edits copies of
// hashicorp/raft and etcd-io/raft in the user's cache directory and hunts each mutant.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/protocol"
)

const usage = `usage: go run . COMMAND [FLAGS] [MUTANT or LIBRARY...]

  list      describe the mutants
  scripts   show that each mutant is harmful, with a scripted schedule
  hunt      hunt each mutant, and print the number of seeds to its first finding
  control   hunt the unmutated libraries, with their known bugs fixed, and list the findings
  original  like control, but without those fixes

A finding counts only if the same trial passes without the mutant; others are "excluded".
Use "go run . hunt -h" to list the flags.`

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
	if len(args) == 0 || !slices.Contains([]string{"list", "scripts", "hunt", "control", "original"}, args[0]) {
		return errors.New(usage)
	}
	request, checks, names, err := parseFlags(args[0], args[1:])
	if err != nil {
		return err
	}
	chosen, err := choose(names)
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
	h, err := newHunter(ctx, request)
	if err != nil {
		return err
	}
	if args[0] == "hunt" {
		return h.huntMutants(ctx, out, chosen, checks)
	}
	return h.control(ctx, out, chosen, checks, args[0] == "original")
}

func parseFlags(command string, args []string) (request protocol.Request, checks []protocol.Checks, names []string, err error) {
	flags := flag.NewFlagSet(command, flag.ExitOnError)
	list := "trace,probe"
	if command != "hunt" {
		list = "trace"
	}
	flags.StringVar(&list, "checks", list, "hunt once with each of these: trace (all checks), probe (no replicated log), history (no probe either)")
	flags.IntVar(&request.Seeds, "seeds", 1000, "number of seeds for each hunt")
	flags.Uint64Var(&request.FirstSeed, "seed", 1, "first seed")
	flags.IntVar(&request.Parallel, "parallel", 0, "number of concurrent trials (default one per CPU)")
	flags.BoolVar(&request.KeepGoing, "keep-going", false, "run all seeds, and count those that fail")
	flags.StringVar(&request.Fixed, "fixed", "", `trial settings for every seed, such as {"nemesis":"kill","nodes":3}`)
	flags.StringVar(&request.Dir, "dir", "runs", "directory for failing runs")
	if err := flags.Parse(args); err != nil {
		return request, nil, nil, err
	}
	if request.Seeds < 1 || request.FirstSeed < 1 || request.FirstSeed > math.MaxInt64 {
		return request, nil, nil, errors.New("-seeds and -seed must be positive 63-bit numbers")
	}
	for name := range strings.SplitSeq(list, ",") {
		next := protocol.Checks(name)
		if !slices.Contains(protocol.AllChecks, next) || slices.Contains(checks, next) {
			return request, nil, nil, fmt.Errorf("invalid -checks %q: list each of %v at most once", list, protocol.AllChecks)
		}
		checks = append(checks, next)
	}
	return request, checks, flags.Args(), nil
}
