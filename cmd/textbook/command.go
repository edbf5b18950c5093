package textbook

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/cmd/command"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fileversion"
)

// flags are those of the command.
type flags struct {
	world, page string
	seed        uint64
	list        bool
}

// Command is the command textbook, of a command line that has these systems.
func Command(systems []harness.System) *cobra.Command {
	var f flags
	textbook := &cobra.Command{
		Use:   "textbook [CLAIM]…",
		Short: "Hold what textbooks and vendors claim against what happens",
		Long: `Carries out the experiments of these claims, or of all, and says of each sentence
whether it is confirmed (it can happen, and was seen), not refuted in so many trials (it
must never happen, and was not seen), refuted, or not shown, and why.

Exit codes: 0 if all that was shown is as the table of claims expects; 1 if something is
not; 2 if nothing was shown, or if interrupted, and then there is no --page.`,
		Example: "  rashomon textbook --list\n  rashomon textbook raft-majority zab-even",
		RunE: func(c *cobra.Command, names []string) error {
			claims, err := byName(names)
			if err == nil && f.list {
				writeList(c.OutOrStdout(), claims)
				return nil
			}
			if err != nil {
				return err
			}
			return f.run(c, systems, claims, names)
		},
	}
	set := textbook.Flags()
	set.StringVar(&f.world, "world", process.World().Name(), "where nodes run: process, docker or sim; some experiments need one of them in any case")
	set.Uint64Var(&f.seed, "seed", 1, "decides the operations and the faults; each repetition has the next one")
	set.BoolVar(&f.list, "list", false, "name the claims, and carry out nothing")
	set.StringVar(&f.page, "page", "", "also write the results to this file, as Markdown")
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
		return fmt.Errorf("--world %s (want process, docker or sim)", f.world)
	}
	if c.Flags().Changed("world") {
		p.command += " --world " + f.world
	}
	var err error
	if p.dir, err = history.CreateRunDir("runs", "textbook", time.Now()); err != nil {
		return err
	}
	book := Textbook{Version: fileversion.Textbook, Command: strings.Join(append([]string{p.command}, names...), " "), World: f.world, Seed: f.seed, Began: time.Now().UTC()}
	book.Claims = p.play(c.Context(), claims)
	book.Took = time.Since(book.Began)
	if err := book.publish(p.dir); err != nil {
		return err
	}
	book.text(c.OutOrStdout())
	fmt.Fprintf(c.OutOrStdout(), "\nreport         %s\ndata           %s\nrepeat with    %s\n",
		filepath.Join(p.dir, history.ReportFile), filepath.Join(p.dir, File), book.Command)
	if err := c.Context().Err(); err != nil {
		return fmt.Errorf("interrupted: %w", err)
	}
	if f.page != "" {
		if err := os.WriteFile(f.page, []byte(book.markdown()), 0o644); err != nil {
			return err
		}
	}
	return book.conclude()
}

// conclude returns nil if something was shown, and all of that is as the table expects.
func (b Textbook) conclude() error {
	err := command.ErrUndecided
	for _, claim := range b.Claims {
		for _, finding := range claim.Findings {
			switch {
			case !finding.asExpected():
				return command.ErrNotAsClaimed
			case finding.Verdict != NotShown:
				err = nil
			}
		}
	}
	return err
}

// byName returns the claims of these names, in the table's order; all if there are none.
func byName(names []string) ([]Claim, error) {
	var known []string
	for _, claim := range Claims {
		known = append(known, claim.Name)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no claim %q; there are %s", name, strings.Join(known, ", "))
		}
	}
	if len(names) == 0 {
		return Claims, nil
	}
	return slices.DeleteFunc(slices.Clone(Claims), func(c Claim) bool { return !slices.Contains(names, c.Name) }), nil
}
