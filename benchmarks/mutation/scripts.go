package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
)

// runScripts runs each mutant's script with and without the mutant, and prints the harm.
func runScripts(ctx context.Context, out io.Writer, chosen []mutant.Library) error {
	b, err := newBuilder(ctx)
	if err != nil {
		return err
	}
	var failures []error
	for _, library := range chosen {
		binary, err := b.build(ctx, library.Name+".test", "test", "-c", "-vet=off", scriptPackages[library.Name])
		if err != nil {
			return err
		}
		for _, m := range library.Mutants {
			_, unmutated := runScript(ctx, binary, m.Name, mutant.Baseline)
			output, mutated := runScript(ctx, binary, m.Name, m.Name)
			_, harm, harmful := strings.Cut(output, mutant.HarmPrefix)
			harm, _, _ = strings.Cut(harm, "\n")
			if mutated == nil && !harmful {
				mutated = fmt.Errorf("no script ran for %s", m.Name)
			}
			if err := errors.Join(unmutated, mutated); err != nil {
				failures, harm = append(failures, err), "FAILED"
			}
			fmt.Fprintf(out, "%-42s %s\n", m.Name, harm)
		}
	}
	return errors.Join(failures...)
}

func runScript(ctx context.Context, binary, script, active string) (string, error) {
	command := exec.CommandContext(ctx, binary, "-test.v", "-test.timeout=10s", "-test.run=^TestScripts$/^"+script+"$")
	command.Env = append(append(os.Environ(), overlay.Environment...), mutant.Variable+"="+active)
	output, err := command.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("script %s with %s=%s: %w\n%s", script, mutant.Variable, active, err, output)
	}
	return string(output), nil
}
