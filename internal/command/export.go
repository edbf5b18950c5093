package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/formats/load"
)

func (c Command) exportCommand() *cobra.Command {
	var foreign jepsen.Options
	var output string
	var edn bool
	command := &cobra.Command{
		Use:   "export --edn DIR|FILE",
		Short: "Export a history in Jepsen's EDN format",
		Long: `Writes the history of a run directory or history file in the format of Jepsen's
history.edn, one operation per line. Faults become operations of the :nemesis process.
If the history has more than one key, values become [key value] tuples. The input may
be in any format that check reads, except Plume's; the path - is standard input.`,
		Example: c.example(`  NAME export --edn runs/latest -o history.edn
  NAME export --edn history.jsonl | grep :nemesis`),
		Args: operands(1, 1, "one run directory or history file, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error {
			if !edn {
				return fmt.Errorf("export needs an output format; run: %s --edn %s", command.CommandPath(), shell(args))
			}
			if err := checkForeign(foreign); err != nil {
				return err
			}
			loaded, err := loadHistory(command, args[0], load.Options{Jepsen: foreign})
			if err != nil {
				return failureError{err}
			}
			run := loaded.Run
			if run.History.SessionsOnly {
				return failureError{fmt.Errorf("%s has no real-time order, and the order of lines in EDN would imply one; check the file itself instead", inputName(args[0]))}
			}
			if output == "" {
				err = jepsen.Write(command.OutOrStdout(), run)
			} else {
				err = export(output, run)
			}
			if err != nil {
				return failureError{err}
			}
			return nil
		},
	}
	command.Flags().BoolVar(&edn, "edn", false, "use the format of Jepsen's history.edn (required)")
	command.Flags().StringVarP(&output, "output", "o", "", "write to this new `file` (default: standard output)")
	command.Flags().StringVar(&foreign.Model, "model", "", "`name` of the model of a Jepsen history (default: detected from the operations)")
	group(command.Flags(), outputFlags, "edn", "output")
	group(command.Flags(), jepsenFlags, "model")
	foreignFlags(command, &foreign)
	return command
}

// export writes a new file, and leaves none behind if it fails.
func export(path string, run *history.Run) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if errors.Is(err, fs.ErrExist) {
		return errors.New(path + " already exists; choose a new file name")
	}
	if err != nil {
		return err
	}
	if err = errors.Join(jepsen.Write(file, run), file.Close()); err != nil {
		os.Remove(path)
	}
	return err
}
