package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/command/internal/scaffold"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

var imageName = regexp.MustCompile(`^[A-Za-z0-9][\w.:/@-]*$`)

func (c Command) initCommand() *cobra.Command {
	var source, claim string
	var options scaffold.Options
	command := &cobra.Command{
		Use:   "init [DIR | COMPOSE_FILE]",
		Short: "Create a passing first test and a GitHub Actions workflow",
		Long: `Creates a test of a small placeholder store in DIR (default faulttest), which must be
new or empty. The parts to edit for your system are marked REPLACE. It also creates a
workflow at the repository root that runs the test and uploads its report. No existing
file is changed.

The test is a YAML target file or, with --go, a nested Go module that uses the same
dependency versions as the module around it. In a Go module with a server's main
package, it also gets server.yaml or server_test.go, which runs that package in the
deterministic simulation once you have filled in its arguments.

With --image, the Go test runs a cluster of that container image under partitions and
clock faults, and then compares two configurations. Edit it before you run it.

Given a Compose file (.yaml or .yml), it only creates faulttest.yaml beside it, and
prints which services it takes for the server, its workers, its dependencies and jobs.
That file does not run until each <REPLACE> in it has been edited.`,
		Example: c.example("  NAME init\n  NAME init --claim asynchronous-primary\n  NAME init --go\n  NAME init --go test/faults\n  NAME init --image example/store:1\n  NAME init compose.yaml"),
		Args:    operands(0, 1, "at most one directory or Compose file"),
		RunE: func(command *cobra.Command, args []string) (err error) {
			options.Dir, options.Progress = "faulttest", command.ErrOrStderr()
			if len(args) > 0 {
				options.Dir = args[0]
			}
			var known bool
			options.Claim, known = scaffold.ParseClaim(claim)
			if !known {
				return badFlag("claim", fmt.Sprintf("%q", claim), "must be one of %s", strings.Join(scaffold.ClaimNames(), ", "))
			}
			options.ClaimChosen = command.Flags().Changed("claim")
			if command.Flags().Changed("image") {
				options.Go = true
				if !imageName.MatchString(options.Image) {
					return badFlag("image", fmt.Sprintf("%q", options.Image), "must be the name of a container image, such as example/store:1")
				}
			}
			if info, err := os.Stat(options.Dir); fromfile.Names(options.Dir) && (err != nil || !info.IsDir()) {
				if options.Go || source != "" {
					return errors.New("--go, --image and --rashomon cannot be combined with a Compose file")
				}
				return c.initCompose(command, options.Dir, options)
			}
			source = cmp.Or(source, releaseVersion)
			if source == "" {
				options.Rashomon = scaffold.OwnSource(command.Context())
			} else if options.Rashomon, err = scaffold.ParseSource(source); err != nil {
				return fmt.Errorf("--rashomon: %w", err)
			}
			result, err := scaffold.Write(command.Context(), options)
			if err != nil {
				return failureError{fmt.Errorf("init: %w", err)}
			}
			c.printScaffold(command, options, result)
			return nil
		},
	}
	command.Flags().BoolVar(&options.Go, "go", false, "create a Go test module instead of a YAML target")
	command.Flags().StringVar(&options.Image, "image", "", "create a Go test of a cluster that runs this container `image` (implies --go)")
	command.Flags().StringVar(&source, "rashomon", "", "`version`, commit or checkout of Rashomon for the test to use (default: that of this binary)")
	command.Flags().StringVar(&claim, "claim", scaffold.ClaimNames()[0], "`kind` of system, which decides what it promises: "+strings.Join(scaffold.ClaimNames(), ", "))
	printsResult(command, "the created files")
	return command
}

func (c Command) initCompose(command *cobra.Command, compose string, options scaffold.Options) error {
	result, err := scaffold.WriteForCompose(command.Context(), compose, options)
	if err != nil {
		return failureError{fmt.Errorf("init: %w", err)}
	}
	advice, verb := "Check the guesses and edit any part marked REPLACE, then run the test", "run"
	if result.Suite {
		advice, verb = "This is an Antithesis suite. Check the list of nodes, then run it", "hunt"
	}
	printCreated(command, result, advice, []string{c.Name, verb, filepath.Join(filepath.Dir(compose), scaffold.ComposeTargetFile)})
	return nil
}

func (c Command) printScaffold(command *cobra.Command, options scaffold.Options, result scaffold.Result) {
	next := []string{"go", "test", "-C", options.Dir, "-v", "-artifacts"}
	if !options.Go {
		next = []string{c.Name, "run", filepath.Join(options.Dir, scaffold.TargetFile)}
		if _, err := exec.LookPath("python3"); err != nil {
			result.Notes = append(result.Notes, "The placeholder store needs python3, which is not in PATH.")
		}
	}
	advice := "Run the test, then edit the parts marked REPLACE"
	if options.Image != "" {
		advice = "Edit the parts marked REPLACE, then run the test"
	}
	printCreated(command, result, advice, next)
}

// printCreated prints the files, the notes, and the command to run next.
func printCreated(command *cobra.Command, result scaffold.Result, advice string, next []string) {
	out := command.OutOrStdout()
	cwd, _ := os.Getwd() // Without it, paths are printed in full.
	cwd, _ = filepath.EvalSymlinks(cwd)
	document := initDocument{Notes: orEmpty(result.Notes)}
	for _, file := range result.Files {
		if relative, err := filepath.Rel(cwd, file); err == nil {
			file = relative
		}
		fmt.Fprintln(out, "created", file)
		document.Files = append(document.Files, file)
	}
	for _, note := range result.Notes {
		fmt.Fprintf(out, "\n%s\n", note)
	}
	fmt.Fprintf(out, "\n%s:\n    %s\n", advice, shell(next))
	document.Command = shell(next)
	outputOf(command).document = document
}
