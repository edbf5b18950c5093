package textbook

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// flags are those of the command.
type flags struct {
	world, page string
	seed        uint64
	list, json  bool
}

// Command is the command textbook, of a command line that has these systems.
func Command(systems []harness.System) *cobra.Command {
	var f flags
	textbook := &cobra.Command{
		Use:   "textbook [NAME]…",
		Short: "Test claims from textbooks, papers and vendors by experiment",
		Long: `Runs the named experiments, or all of them, which takes several minutes. Each experiment
tests a few claims about replicated systems and gives each claim a verdict:

  confirmed    the claim says that something can happen, and it was observed
  not refuted  the claim says that something never happens, and it was not observed
  refuted      the claim says that something never happens, but it was observed
  not shown    the trials gave no evidence either way

Some claims are common misconceptions and are expected to be refuted.

Exit codes: 0 if every verdict other than "not shown" is the expected one; 1 if a verdict
is unexpected; 2 if every verdict is "not shown", or the command was interrupted. An
interrupted command does not write --page.`,
		Example: "  rashomon textbook --list\n  rashomon textbook raft-majority zab-even",
		RunE: func(c *cobra.Command, names []string) error {
			claims, err := byName(names)
			switch {
			case err != nil:
				return err
			case f.list && f.json:
				return writeJSON(c.OutOrStdout(), listOf(claims))
			case f.list:
				writeList(c.OutOrStdout(), claims)
				return nil
			}
			return f.run(c, systems, claims, names)
		},
	}
	set := textbook.Flags()
	set.StringVar(&f.world, "world", process.World().Name(), "where nodes run: process, docker or sim (ignored by experiments that need a specific world)")
	set.Uint64Var(&f.seed, "seed", 1, "random seed for operations and faults; each repetition of a trial uses the next seed")
	set.BoolVar(&f.list, "list", false, "list the experiments and their claims without running them")
	set.BoolVar(&f.json, "json", false, "print the result as JSON (the content of "+File+") instead of a table")
	set.StringVar(&f.page, "page", "", "also write the results to this Markdown file")
	return textbook
}

// run holds the claims against their trials, and tells what came of it.
func (f flags) run(c *cobra.Command, systems []harness.System, claims []Claim, names []string) error {
	p := player{
		systems: systems, worlds: map[string]cluster.World{}, world: f.world, seed: f.seed,
		command: fmt.Sprintf("%s --seed %d", c.CommandPath(), f.seed), progress: c.ErrOrStderr(),
	}
	for _, world := range []cluster.World{process.World(), docker.World(), sim.World()} {
		p.worlds[world.Name()] = world
	}
	if p.worlds[f.world] == nil {
		return fmt.Errorf("unsupported --world %q (want process, docker or sim)", f.world)
	}
	if c.Flags().Changed("world") {
		p.command += " --world " + f.world
	}
	var err error
	if p.dir, err = runfiles.CreateDir("runs", "textbook", time.Now()); err != nil {
		return err
	}
	book := Textbook{Version: fileversion.Textbook, Command: strings.Join(append([]string{p.command}, names...), " "), World: f.world, Seed: f.seed, Began: time.Now().UTC()}
	book.Claims = p.play(c.Context(), claims)
	book.Took = time.Since(book.Began)
	if err := book.publish(p.dir); err != nil {
		return err
	}
	return f.print(c.Context(), c.OutOrStdout(), book, p.dir)
}

// print writes the results to out and to --page. Its error determines the exit code.
func (f flags) print(ctx context.Context, out io.Writer, book Textbook, dir string) error {
	if f.json {
		if err := writeJSON(out, book); err != nil {
			return err
		}
		out = io.Discard
	}
	book.text(out)
	fmt.Fprintf(out, "\nreport         %s\ndata           %s\nreproduce      %s\n",
		filepath.Join(dir, history.ReportFile), filepath.Join(dir, File), book.Command)
	line, result := book.conclude()
	if ctx.Err() != nil {
		line, result = "INCONCLUSIVE: interrupted", command.ErrUndecided
	} else if f.page != "" {
		if err := os.WriteFile(f.page, []byte(book.markdown()), 0o644); err != nil {
			return fmt.Errorf("cannot write --page: %w", err)
		}
	}
	fmt.Fprintf(out, "\n%s\n", line)
	return result
}

// conclude returns the last line of the output and the error that gives the matching exit code.
// The error is nil if at least one claim was shown and none has an unexpected verdict.
func (b Textbook) conclude() (line string, err error) {
	var total, notShown int
	var failed []string // the experiment of each unexpected verdict
	for _, claim := range b.Claims {
		for _, finding := range claim.Findings {
			total++
			switch {
			case !finding.asExpected():
				failed = append(failed, claim.Name)
			case finding.Verdict == NotShown:
				notShown++
			}
		}
	}
	switch {
	case len(failed) > 0:
		line = fmt.Sprintf("FAIL: %d of %s had an unexpected verdict, in ", len(failed), counted(total, "claim"))
		return line + strings.Join(slices.Compact(failed), ", "), command.ErrNotAsClaimed
	case notShown == total:
		return "INCONCLUSIVE: no trial gave evidence for or against a claim", command.ErrUndecided
	}
	line = fmt.Sprintf("PASS: %d of %s had the expected verdict", total-notShown, counted(total, "claim"))
	if notShown > 0 {
		line += fmt.Sprintf("; %d not shown", notShown)
	}
	return line, nil
}

// byName returns the claims of these names, in the table's order; all if there are none.
func byName(names []string) ([]Claim, error) {
	known := xslices.Map(Claims, func(claim Claim) string { return claim.Name })
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("unknown experiment %q; choose from %s", name, strings.Join(known, ", "))
		}
	}
	if len(names) == 0 {
		return Claims, nil
	}
	return slices.DeleteFunc(slices.Clone(Claims), func(c Claim) bool { return !slices.Contains(names, c.Name) }), nil
}
