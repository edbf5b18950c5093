package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/benchmarks/mutation/protocol"
)

// A hunter runs hunts in the worker binary.
type hunter struct {
	binary  string
	request protocol.Request // the settings that all hunts share
}

func newHunter(ctx context.Context, request protocol.Request) (hunter, error) {
	b, err := newBuilder(ctx)
	if err != nil {
		return hunter{}, err
	}
	binary, err := b.build(ctx, "worker", "build", "./worker")
	return hunter{binary, request}, err
}

// hunt hunts a library's target with the given value of mutant.Variable.
func (h hunter) hunt(ctx context.Context, library, name string, checks protocol.Checks) (response protocol.Response, err error) {
	request := h.request
	request.Library, request.Checks = library, checks
	request.Dir = filepath.Join(request.Dir, cmp.Or(name, library), string(checks))
	argument, err := json.Marshal(request)
	if err != nil {
		return response, err
	}
	command := exec.CommandContext(ctx, h.binary, string(argument))
	command.Env, command.Stderr = append(os.Environ(), mutant.Variable+"="+name), os.Stderr
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	output, err := command.Output()
	if err != nil {
		return response, fmt.Errorf("hunt %s: %w", cmp.Or(name, library), err)
	}
	return response, json.Unmarshal(output, &response)
}

// huntMutants prints a Markdown table with a row for each mutant and a column for each set of
// checks. Each row is printed as soon as it is known.
func (h hunter) huntMutants(ctx context.Context, out io.Writer, chosen []mutant.Library, columns []protocol.Checks) error {
	row := func(first string, cell func(protocol.Checks) string) {
		fmt.Fprintf(out, "| %-36s |", first)
		for _, checks := range columns {
			fmt.Fprintf(out, " %-36s |", cell(checks))
		}
		fmt.Fprintln(out)
	}
	row("Mutant", func(checks protocol.Checks) string { return "Seeds to find, with " + string(checks) })
	row("---", func(protocol.Checks) string { return "---" })
	total, found := 0, map[protocol.Checks]int{}
	for _, library := range chosen {
		for _, m := range library.Mutants {
			cells := map[protocol.Checks]string{}
			for _, checks := range columns {
				response, err := h.hunt(ctx, library.Name, m.Name, checks)
				if err != nil {
					return err
				}
				cells[checks] = describe(h.request, response)
				found[checks] += min(len(response.Findings), 1)
			}
			total++
			row(m.Name, func(checks protocol.Checks) string { return cells[checks] })
		}
	}
	row("Found", func(checks protocol.Checks) string {
		return fmt.Sprintf("%d of %d (%d %%)", found[checks], total, 100*found[checks]/max(total, 1))
	})
	return nil
}

// describe returns a cell of the table.
func describe(request protocol.Request, response protocol.Response) string {
	parts := []string{"missed"}
	if len(response.Findings) > 0 {
		first := response.Findings[0]
		parts[0] = fmt.Sprintf("%d: %s", first.Seed-request.FirstSeed+1, first.Anomaly)
		if request.KeepGoing { // the saved run need not be the first
			parts[0] = first.Anomaly
		}
	}
	if request.KeepGoing {
		parts = append(parts, fmt.Sprintf("%d of %d seeds fail", response.Violations, response.Trials))
	}
	if n := len(response.Excluded); n > 0 {
		parts = append(parts, fmt.Sprintf("%d excluded", n))
	}
	if response.Inconclusive > 0 {
		parts = append(parts, fmt.Sprintf("%d inconclusive", response.Inconclusive))
	}
	return strings.Join(parts, "; ")
}

// control runs all seeds on the unmutated libraries and lists the findings. It returns an error if
// there are any, or if a seed is inconclusive. Known bugs are fixed unless original is set.
func (h hunter) control(ctx context.Context, out io.Writer, chosen []mutant.Library, columns []protocol.Checks, original bool) error {
	h.request.KeepGoing = true
	variant := mutant.Baseline
	if original {
		variant = ""
	}
	var failures []error
	for _, library := range chosen {
		for _, checks := range columns {
			response, err := h.hunt(ctx, library.Name, variant, checks)
			if err != nil {
				return err
			}
			fmt.Fprintf(out, "%s, with %s\n%s", library.Name, checks, response.Summary)
			for _, f := range response.Findings {
				fmt.Fprintf(out, "seed %d: %s: %s\n  %s\n  %s\n", f.Seed, f.Anomaly, f.Explanation, f.Flags, f.Dir)
			}
			if response.Violations+response.Inconclusive > 0 {
				failures = append(failures, fmt.Errorf("%s, with %s: %d seeds failed and %d were inconclusive",
					library.Name, checks, response.Violations, response.Inconclusive))
			}
		}
	}
	return errors.Join(failures...)
}
